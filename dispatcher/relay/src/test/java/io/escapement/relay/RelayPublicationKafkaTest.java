package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ProcessReport;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** PostgreSQL leaves rows out of the stream that were written while they were not published. */
@Tag("long")
class RelayPublicationKafkaTest {

  private static final String DROP = "drop publication escapement_outbox";
  private static final String CREATE =
      "create publication escapement_outbox for table escapement.outbox with (publish = 'insert')";

  @Test
  void rowsThatWereWrittenWithoutThePublicationAreSentOnceItIsBack() {
    try (RelayHarness harness = RelayHarness.create()) {
      RelayConfig config = harness.config(RelayHarness.pruning(Duration.ZERO));
      OutboxWriter writer = harness.writer("w");
      EventReader reader = harness.reader();
      try (Relay first = harness.startRelay(config)) {
        Awaitility.await().until(() -> first.health().position() != null);
      }
      harness.ledger().execute(DROP);
      writer.write(2);
      harness.ledger().execute(CREATE);
      Relay relay = harness.startRelay(config);
      reader.awaitAll(writer.committed());

      harness.ledger().execute(DROP);
      writer.write(2);
      Awaitility.await()
          .untilAsserted(
              () -> {
                ProcessReport report = relay.report();
                assertThat(report.state()).isEqualTo(ProcessReport.WAITING);
                assertThat(report.troubles().getFirst())
                    .contains("publication escapement_outbox is missing", "escapement migrate");
              });
      harness.ledger().execute(CREATE);
      reader.awaitAll(writer.committed());
      Awaitility.await().until(() -> relay.report().state().equals("LEADER"));
    }
  }
}
