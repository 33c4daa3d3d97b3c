package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.TestClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A failure beside the consumer of requests is a trouble, and ingest stays ready. */
@Tag("long")
class BackgroundFailuresKafkaTest {

  @AutoClose private final CommandFixture commands = new CommandFixture();
  private final IngestFixture fixture = commands.servers();

  @Test
  void aJobThatThrowsAnErrorIsReportedAndGoesOn() {
    TestClock clock = TestClock.manual();
    AtomicBoolean thrown = new AtomicBoolean();
    LongSupplier failingOnce =
        () -> {
          if (Thread.currentThread().getName().endsWith("enqueued") && !thrown.getAndSet(true)) {
            throw new OutOfMemoryError("not really");
          }
          return clock.getAsLong();
        };
    IngestAssembly ingest = assemble(failingOnce);
    ingest.start();
    await()
        .until(
            () -> ingest.report().troubles(),
            List.of("escapement-enqueued: OutOfMemoryError: not really")::equals);
    assertThat(ingest.report().state()).isEqualTo("RUNNING");
    fixture.database().execute("select escapement.enqueue('/test', 'a', 'work', '{}', 'acme')");
    await().until(() -> fixture.intents() == 1);
    clock.advance(Duration.ofSeconds(10));
    await().until(() -> ingest.report().troubles().isEmpty());
  }

  @Test
  void aReportThatTheLedgerRefusesIsATrouble() {
    fixture
        .database()
        .execute("revoke execute on function escapement.report_process from escapement_ingest");
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> !ingest.report().troubles().isEmpty());
    assertThat(ingest.report().troubles())
        .singleElement()
        .asString()
        .startsWith("escapement-reporter: ")
        .contains("permission denied");
    assertThat(ingest.report().state()).isEqualTo("RUNNING");
  }

  @Test
  void troublesOfTheCommandsConsumerReachTheLedger() {
    ConsumerHooks failing =
        new ConsumerHooks() {
          @Override
          public void beforePoll(Consumer<byte[], byte[]> consumer) {
            throw new KafkaException("not really");
          }
        };
    IngestAssembly ingest = assemble(System::nanoTime);
    ingest.reportAlso(commands.commands(fixture.kafka(), failing));
    ingest.start();
    await()
        .until(
            () ->
                fixture
                    .database()
                    .column("select state || ' ' || unnest(troubles) from escapement.processes"),
            List.of("RUNNING commands: KafkaException: not really")::equals);
  }

  /** A server stops ingest first. Compose and Kubernetes kill it 30 seconds after SIGTERM. */
  @Test
  void aStopLeavesHandlersTheirDefaultDrainLimitEvenIfKafkaNeverAnswers() {
    List<Duration> waits = new CopyOnWriteArrayList<>();
    ConsumerHooks recording =
        new ConsumerHooks() {
          @Override
          public void closing(CloseOptions options) {
            waits.add(options.timeout().orElseThrow());
          }
        };
    commands.commands(fixture.kafka(), recording).close();
    fixture.ingest(fixture.kafka(), recording).close();
    assertThat(waits).hasSize(2);
    assertThat(waits.stream().reduce(Duration.ofSeconds(20), Duration::plus))
        .isLessThan(Duration.ofSeconds(30));
  }

  private IngestAssembly assemble(LongSupplier nanoClock) {
    return fixture.assemble(
        false, fixture.kafka(), fixture.config(), ConsumerHooks.NONE, nanoClock);
  }
}
