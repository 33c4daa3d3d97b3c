package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class MetersKafkaTest {

  @Test
  void twoDispatchersInOneJvmKeepTheirMetersApart(@TempDir Path directory) throws Exception {
    try (DispatcherFixture busy = new DispatcherFixture(directory, 1);
        DispatcherFixture idle = new DispatcherFixture(directory, 1);
        Dispatcher first = start(busy);
        Dispatcher second = start(idle)) {
      busy.submit(3, i -> request("a" + i));

      MeterRegistry meters = busy.db.meters();
      await()
          .untilAsserted(
              () -> {
                assertThat(
                        meters.find("escapement.attempts").tag("outcome", "completed").counters())
                    .extracting(counter -> counter.count())
                    .containsExactly(3.0);
                assertThat(meters.getMeters())
                    .anyMatch(meter -> meter.getId().getName().startsWith("kafka.consumer."));
              });
      assertThat(meters.find("escapement.ledger.call").tag("call", "observe").timers())
          .isNotEmpty();
      assertThat(
              meters
                  .find("hikaricp.connections")
                  .tag("pool", "ledger-escapement_dispatcher")
                  .gauges())
          .hasSize(1);

      assertThat(first.stats().done() + second.stats().done()).isEqualTo(3);
      assertThat(idle.db.meters().find("escapement.attempts").counters()).isEmpty();
      assertThat(idle.db.meters().find("escapement.ledger.call").tag("call", "observe").timers())
          .isEmpty();
    }
  }

  /** The fixture would give it a pool that has no meters. */
  private static Dispatcher start(DispatcherFixture fixture) {
    Handlers handlers = new Handlers(List.of(handler(task -> new byte[0])));
    return Dispatcher.start(
        fixture.config(), handlers, new Channels(List.of()), fixture.db.meters());
  }
}
