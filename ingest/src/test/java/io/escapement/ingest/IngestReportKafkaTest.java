package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ingest is WAITING, and so not ready, exactly while it makes no progress. */
@Tag("long")
class IngestReportKafkaTest {

  private final TestClock clock = TestClock.running();

  @Test
  void batchesThatFailOrHangAreNoProgressButAnIdleTopicIsFine() throws Exception {
    try (IngestFixture fixture = new IngestFixture(1);
        IngestAssembly ingest = start(fixture.database(), fixture.kafka(), fixture.topics())) {
      fixture.produce(0, fixture.request("first"));
      await().until(() -> ingest.health().decided() == 1);
      await().until(() -> !ingest.loop().monitor().isBusy());
      assertThat(ingest.report().state()).isEqualTo("RUNNING");
      clock.advance(Duration.ofSeconds(20));
      assertThat(ingest.report().state()).isEqualTo("RUNNING");

      String privilege = " execute on function escapement.admit ";
      fixture.database().execute("revoke" + privilege + "from escapement_ingest");
      fixture.produce(0, fixture.request("denied"));
      awaitWaiting(ingest, "permission denied for function admit");
      fixture.database().execute("grant" + privilege + "to escapement_ingest");
      awaitReport(ingest, report -> report.state().equals("RUNNING"));

      try (Connection other = fixture.database().connection();
          Statement statement = other.createStatement()) {
        other.setAutoCommit(false);
        statement.execute("select from escapement.budget for update");
        fixture.produce(0, fixture.request("blocked"));
        awaitWaiting(ingest, "has not decided a batch");
      }
      await().until(() -> ingest.health().decided() == 3);

      fixture
          .database()
          .execute("revoke execute on function escapement.decide_enqueued from escapement_ingest");
      fixture
          .database()
          .execute("select escapement.enqueue('/test', 'enqueued', 'work', '{}', 'acme')");
      awaitWaiting(ingest, "enqueued: ");
    }
  }

  /** Kafka's default for that topic is three replicas. */
  @Test
  void aBrokerThatCantCreateItsOffsetsTopicIsNamed(@TempDir Path directory) throws Exception {
    TopicNames topics = TopicNames.standard();
    try (TestLedger db = TestLedger.create();
        EmbeddedBroker broker =
            EmbeddedBroker.start(directory, 0, Map.of("offsets.topic.replication.factor", "3"));
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      admin.createTopics(List.of(new NewTopic(topics.requests(), 1, (short) 1))).all().get();
      await().until(() -> admin.listTopics().names().get().contains(topics.requests()));
      try (IngestAssembly ingest =
          start(db, IngestFixture.kafka(broker.bootstrapServers()), topics)) {
        awaitWaiting(ingest, "__consumer_offsets");
      }
    }
  }

  private IngestAssembly start(TestLedger db, Map<String, Object> kafka, TopicNames topics) {
    IngestAssembly ingest =
        new IngestAssembly(
            db.ingest(),
            kafka,
            topics,
            IngestFixture.config(topics),
            UnaryOperator.identity(),
            clock);
    ingest.start();
    return ingest;
  }

  private void awaitWaiting(IngestAssembly ingest, String cause) {
    awaitReport(
        ingest,
        report ->
            report.state().equals(ProcessReport.WAITING)
                && report.troubles().getFirst().contains(cause));
  }

  private void awaitReport(IngestAssembly ingest, Predicate<ProcessReport> expected) {
    await()
        .pollInterval(Duration.ofMillis(100))
        .until(
            () -> {
              clock.advance(Duration.ofSeconds(1));
              return ingest.report();
            },
            expected);
  }
}
