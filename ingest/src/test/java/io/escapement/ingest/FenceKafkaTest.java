package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.read.RecordBuilder;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A record is decided once, even if two processes believe that they own its partition. */
@Order(1)
@Tag("long")
class FenceKafkaTest {

  private final IngestFixture fixture = new IngestFixture(2);

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aZombieDecidesNothingThatItsSuccessorHasDecided() throws Exception {
    fixture.produce(0, fixture.requests(0, 50));
    fixture.produce(1, fixture.requests(100, 50));
    ConsumerHooks.Frozen frozen = new ConsumerHooks.Frozen();
    IngestAssembly zombie = fixture.ingest(fixture.soonThrownOut(), frozen);
    frozen.polled.await();
    IngestAssembly successor = fixture.ingest();
    await().until(() -> successor.health().decided() == 100);
    frozen.release.countDown();
    await().until(() -> zombie.health().fences() > 0);
    fixture.produce(0, fixture.requests(50, 10));
    fixture.produce(1, fixture.requests(150, 10));
    fixture.awaitEachDecidedOnce(120);
    assertThat(fixture.intents()).isEqualTo(120);
  }

  @Test
  void withoutTheFenceTheSameZombieDecidesAgain() throws Exception {
    fixture.produce(0, fixture.requests(0, 50));
    ConsumerHooks.Frozen frozen = new ConsumerHooks.Frozen();
    try (UnfencedIngest zombie = unfenced(fixture.soonThrownOut(), frozen);
        UnfencedIngest successor = unfenced(fixture.kafka(), ConsumerHooks.NONE)) {
      zombie.start();
      frozen.polled.await();
      successor.start();
      await().until(() -> fixture.receipts().size() == 50);
      frozen.release.countDown();
      await().until(() -> fixture.receipts().size() == 100);
    }
    assertThat(fixture.decisionsByRecord())
        .hasSize(50)
        .allSatisfy((r, n) -> assertThat(n).isEqualTo(2));
  }

  @Test
  void partitionsThatMoveBetweenIngestsAreDecidedOnce() {
    IngestAssembly first = fixture.ingest();
    fixture.produce(0, fixture.requests(0, 1_000));
    IngestAssembly second = fixture.ingest();
    fixture.produce(1, fixture.requests(1_000, 1_000));
    await().until(() -> second.health().partitions() == 1 && first.health().partitions() == 1);
    fixture.produce(0, fixture.requests(2_000, 1_000));
    fixture.produce(1, fixture.requests(3_000, 1_000));
    first.close();
    fixture.produce(0, fixture.requests(4_000, 100));
    fixture.awaitEachDecidedOnce(4_100);
    await().until(() -> second.health().decided() + first.health().decided() == 4_100);
  }

  @Test
  void anIngestThatBreaksDownSaysSoAndLeavesItsPartitionsToOthers() {
    AtomicBoolean broken = new AtomicBoolean();
    ConsumerHooks hooks =
        new ConsumerHooks() {
          @Override
          public void beforePoll(Consumer<byte[], byte[]> consumer) {
            if (broken.get()) {
              throw new OutOfMemoryError("not really");
            }
          }
        };
    IngestAssembly first = fixture.ingest(fixture.kafka(), hooks);
    IngestAssembly second = fixture.ingest();
    await().until(() -> first.health().partitions() == 1 && second.health().partitions() == 1);
    broken.set(true);
    await().until(() -> second.health().partitions() == 2);
    assertThat(first.health().state()).isEqualTo(IngestHealth.State.FAILED);
    assertThat(first.health().lastError()).isEqualTo("OutOfMemoryError: not really");
    assertThat(second.health().state()).isEqualTo(IngestHealth.State.RUNNING);
  }

  @Test
  void aTopicThatIsCreatedAgainIsReadFromItsStart() {
    fixture.produce(0, fixture.requests(0, 10));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 10);
    fixture.createAgain(fixture.topic(), 2);
    // More than before: the old position would lie in the middle of the new records.
    fixture.produce(0, fixture.requests(10, 30));
    await().until(() -> ingest.health().decided() >= 40);
    assertThat(fixture.receipts().stream().skip(10).map(r -> r.offset()))
        .containsExactlyElementsOf(LongStream.range(0, 30).boxed().toList());
    assertThat(
            fixture
                .database()
                .column(
                    "select position from escapement.ingest_position where partition = 0 order by 1"))
        .containsExactly("10", "30");
  }

  @Test
  void aTopicThatIsCreatedAgainBetweenTwoPollsIsReadFromItsStart() throws Exception {
    CountDownLatch held = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    AtomicBoolean hold = new AtomicBoolean();
    ConsumerHooks hooks =
        new ConsumerHooks() {
          @Override
          public void beforePoll(Consumer<byte[], byte[]> consumer) throws InterruptedException {
            if (hold.get()) {
              held.countDown();
              release.await();
            }
          }
        };
    fixture.produce(0, fixture.requests(0, 10));
    IngestAssembly ingest = fixture.ingest(fixture.kafka(), hooks);
    await().until(() -> ingest.health().decided() == 10);
    hold.set(true);
    held.await();
    fixture.createAgain(fixture.topic(), 2);
    fixture.produce(0, fixture.requests(10, 30));
    release.countDown();
    // The consumer has never seen the topic gone: it stands at 10, in the middle of the new one.
    await().until(() -> fixture.receipts().size() >= 40);
    assertThat(fixture.receipts().stream().skip(10).map(r -> r.offset()))
        .containsExactlyElementsOf(LongStream.range(0, 30).boxed().toList());
    assertThat(fixture.intents()).isEqualTo(40);
  }

  @Test
  void aPositionOutsideItsPartitionStopsOnlyThatPartition() {
    fixture.produce(0, fixture.requests(0, 20));
    fixture.produce(1, fixture.requests(100, 20));
    String other = fixture.topic() + ".other";
    fixture.createTopic(other, 1);
    fixture.produce(
        0, RecordBuilder.binary().topic(other).without("ce_tenant").with("ce_id", "other"));
    fixture.setPosition(fixture.topic(), 0, 21);
    fixture.setPosition(fixture.topic(), 1, 3);
    fixture.deleteRecords(fixture.topic(), 1, 5);
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().stoppedPartitions().size() == 2);
    await().until(() -> ingest.health().decided() == 1);
    assertThat(ingest.health().state()).isEqualTo(IngestHealth.State.DEGRADED);
    assertThat(ingest.health().stoppedPartitions().get(fixture.topic() + "-0"))
        .contains("position 21")
        .contains("beyond the end 20");
    assertThat(ingest.health().stoppedPartitions().get(fixture.topic() + "-1"))
        .contains("position 3")
        .contains("first offset 5")
        .contains("2 undecided offsets");

    fixture.createAgain(fixture.topic(), 2);
    fixture.produce(0, fixture.requests(200, 5));
    await().until(() -> ingest.health().decided() == 6);
    assertThat(ingest.health().stoppedPartitions()).isEmpty();
  }

  @Test
  void aConsumerThatStraysIsBroughtBackToTheLedgersPosition() {
    AtomicBoolean stray = new AtomicBoolean();
    TopicPartition partition = new TopicPartition(fixture.topic(), 0);
    ConsumerHooks hooks =
        new ConsumerHooks() {
          @Override
          public void beforePoll(Consumer<byte[], byte[]> consumer) {
            if (stray.getAndSet(false)) {
              consumer.seek(partition, 10_000);
            }
          }
        };
    fixture.produce(0, fixture.requests(0, 10));
    IngestAssembly ingest = fixture.ingest(fixture.kafka(), hooks);
    await().until(() -> ingest.health().decided() == 10);
    stray.set(true);
    await().until(() -> ingest.health().failures() > 0);
    fixture.produce(0, fixture.requests(10, 10));
    await().until(() -> ingest.health().decided() >= 20);
    fixture.awaitEachDecidedOnce(20);
  }

  private UnfencedIngest unfenced(Map<String, Object> kafka, ConsumerHooks hooks) {
    return new UnfencedIngest(
        fixture.database().ingest(), kafka, fixture.topic(), fixture.group(), hooks);
  }
}
