package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.admission.Decision;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The loop's intervals, with a manual clock. */
@Tag("long")
class IngestLoopKafkaTest {

  @AutoClose private final IngestFixture fixture = new IngestFixture(1);
  private final TestClock clock = TestClock.manual();

  @Test
  void offsetsAreCommittedToKafkaOnceASecond() {
    AtomicInteger commits = new AtomicInteger();
    ConsumerHooks counting =
        new ConsumerHooks() {
          @Override
          public void committing() {
            commits.incrementAndGet();
          }
        };
    fixture.produce(0, fixture.requests(0, 2));
    fixture.database().operator().setLimits(1, 1_000_000, "test");
    IngestLoop loop = fixture.loop(fixture.holding(), counting, clock);
    // The held partition shows that the loop has applied the ledger's answer.
    runUntil(loop, () -> !loop.monitor().health().heldPartitions().isEmpty());
    clock.advance(Duration.ofMillis(999));
    loop.runOnce();
    assertThat(commits).hasValue(0);
    clock.advance(Duration.ofMillis(1));
    loop.runOnce();
    assertThat(commits).hasValue(1);
  }

  /** A record of two megabytes is no small batch. */
  @ParameterizedTest
  @CsvSource({"10, 2", "2000000, 1"})
  void aSmallBatchPollsAgainOnlyWhileTheLedgerIsBusy(int valueBytes, int pollsWhileBusy) {
    fixture.database().execute("update escapement.ledger set max_payload_bytes = 2000000");
    AtomicInteger polls = new AtomicInteger();
    AtomicInteger records = new AtomicInteger();
    ConsumerHooks counting =
        new ConsumerHooks() {
          @Override
          public void beforePoll(Consumer<byte[], byte[]> consumer) {
            polls.incrementAndGet();
          }

          @Override
          public void polled(ConsumerRecords<?, ?> polled) {
            records.addAndGet(polled.count());
          }
        };
    IngestLoop loop = fixture.loop(fixture.config(), counting, clock);
    IntUnaryOperator pollsOfRecord =
        number -> {
          fixture.produceCompressed(0, fixture.request("r" + number).value(new byte[valueBytes]));
          while (records.get() < number) {
            polls.set(0);
            loop.runOnce();
          }
          return polls.get();
        };
    var _ = pollsOfRecord.applyAsInt(1);
    fixture.awaitEachDecidedOnce(1);
    loop.runOnce(); // its poll outlasts the first batch's thread

    try (OwnerSession other = new OwnerSession(fixture.database())) {
      other.run("begin; select from budget for update");
      assertThat(pollsOfRecord.applyAsInt(2)).as("an idle ledger").isOne();
      assertThat(pollsOfRecord.applyAsInt(3)).as("a busy one").isEqualTo(pollsWhileBusy);
      other.run("rollback");
    }
    fixture.awaitEachDecidedOnce(3);
  }

  @Test
  void aChangedPayloadLimitIsReadAfterTenSeconds() {
    fixture.database().execute("update escapement.ledger set max_payload_bytes = 1024");
    IngestLoop loop = fixture.loop(fixture.config(), ConsumerHooks.NONE, clock);
    assertThat(decideLarge(loop, 1)).isEqualTo(Decision.OVERSIZE);
    fixture.database().execute("update escapement.ledger set max_payload_bytes = 4096");
    clock.advance(Duration.ofSeconds(9));
    // The limit is read beside the next record, and applies to the one after it.
    decideLarge(loop, 2);
    assertThat(decideLarge(loop, 3)).isEqualTo(Decision.OVERSIZE);
    clock.advance(Duration.ofSeconds(1));
    decideLarge(loop, 4);
    assertThat(decideLarge(loop, 5)).isEqualTo(Decision.ACCEPTED);
  }

  /** No further record arrives, whose batch the ledger would reject. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void decisionsThatAFailoverHasLostAreMadeAgainOnAnIdlePartition(boolean positionToo) {
    fixture.produce(0, fixture.requests(0, 3));
    IngestLoop loop = fixture.loop(fixture.config(), ConsumerHooks.NONE, clock);
    runUntil(loop, () -> fixture.intents() == 3);
    fixture
        .database()
        .execute(
            """
            delete from escapement.task; delete from escapement.intent;
            update escapement.budget set used_tasks = 0, used_bytes = 0;"""
                + (positionToo
                    ? "delete from escapement.ingest_position"
                    : "update escapement.ingest_position set position = 0, epoch = null"));
    clock.advance(Duration.ofSeconds(10));
    runUntil(loop, () -> fixture.intents() == 3);
    assertThat(fixture.receipts()).hasSize(6);
  }

  @Test
  void aDelayedRecordWaitsInKafkaUntilAChannelIsDefinedAndIsNeverACommand() {
    String delayed = fixture.topics().delayed();
    fixture.createTopic(delayed, 1);
    fixture.produce(
        0,
        fixture
            .request("early")
            .topic(delayed)
            .with("ce_type", "escapement.cancel")
            .header("escapement-topic", "orders")
            .header("escapement-delay-ms", "0"));
    IngestLoop loop = fixture.loop(fixture.config(), ConsumerHooks.NONE, clock);
    fixture.produce(0, fixture.request("plain"));
    runUntil(loop, () -> fixture.intents() == 1);
    assertThat(fixture.receipts()).hasSize(1);

    fixture.database().execute("select escapement.define_kafka_channel('kafka', '{orders}')");
    clock.advance(Duration.ofSeconds(10));
    runUntil(
        loop,
        () ->
            fixture.database().number("select sum(position) from escapement.ingest_position") == 2);
    assertThat(fixture.intents()).isEqualTo(2);
  }

  private Decision decideLarge(IngestLoop loop, int number) {
    fixture.produce(0, fixture.request("r" + number).value(new byte[2_000]));
    runUntil(loop, () -> fixture.receipts().size() == number);
    return fixture.receipts().getLast().decision();
  }

  private static void runUntil(IngestLoop loop, Callable<Boolean> done) {
    await()
        .pollInSameThread()
        .until(
            () -> {
              loop.runOnce();
              return done.call();
            });
  }
}
