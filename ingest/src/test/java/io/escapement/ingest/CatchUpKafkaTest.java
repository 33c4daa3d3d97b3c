package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Requests;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cancellation that is in Kafka before the due time wins, however late ingest is. */
class CatchUpKafkaTest {
  @AutoClose private final IngestFixture fixture = new IngestFixture(1);
  @AutoClose private final OwnerSession sql = new OwnerSession(fixture.database());
  private final List<String> started = new ArrayList<>();

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit()")).isEmpty();
  }

  @Test
  void overdueTasksWaitForTheirCancellationsAndImmediateOnesDoNot() {
    assertThat(startedAfterABacklog()).containsExactly("immediate", "kept");
  }

  @Tag("long")
  @Test
  void withoutDeferringTheCancelledTasksStart() {
    sql.run(
        "create or replace function is_late(issued bigint, due bigint, now bigint) returns boolean return false");
    assertThat(startedAfterABacklog()).hasSize(42);
  }

  private List<String> startedAfterABacklog() {
    fixture.produce(
        0, IntStream.range(0, 40).mapToObj(n -> overdue("r" + n)).toArray(RecordBuilder[]::new));
    fixture.produce(0, overdue("kept"), fixture.request("immediate"));
    fixture.produce(
        0, IntStream.range(0, 40).mapToObj(n -> cancel("r" + n)).toArray(RecordBuilder[]::new));
    IngestAssembly ingest;
    try (OwnerSession holder = new OwnerSession(fixture.database())) {
      // Stalls commands, and not admissions.
      holder.run("begin; lock table operator_action");
      ingest = fixture.ingest();
      await().until(() -> claim().contains("immediate"));
    }
    await().until(() -> claim().contains("kept") && ingest.health().decided() == 82);
    return claim();
  }

  @Test
  void onAHeldTopicCommandsDoNotWaitForRoom() {
    sql.run("select set_limits(2)");
    fixture.produce(
        0,
        overdue("a"),
        overdue("b"),
        overdue("c"),
        overdue("d"),
        overdue("e"),
        cancel("c"),
        cancel("a"));
    IngestAssembly first = fixture.ingest(fixture.holding());
    await().until(() -> claim().size() >= 2);
    assertThat(started).containsExactlyInAnyOrder("b", "d");
    first.close();

    sql.run("select set_limits(3)");
    fixture.ingest(fixture.holding());
    await()
        .until(
            () -> claim().contains("e") && sql.number("select position from ingest_position") == 7);
    assertThat(fixture.database().events())
        .filteredOn(OutboxEvent.CommandReceipt.class::isInstance)
        .hasSize(2)
        .allMatch(receipt -> receipt.toString().contains("CANCELLED_UNSTARTED"));
  }

  @Tag("long")
  @Test
  void aPartitionThatEndsWithAbortedRecordsReleasesItsTasks() {
    fixture.produce(0, overdue("kept"));
    Map<String, Object> settings = new HashMap<>(fixture.kafka());
    settings.put("transactional.id", fixture.topic());
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      IngestFixture.get(producer.send(cancel("kept").toProduce(0))::get);
      fixture.ingest();
      await().until(() -> fixture.intents() == 1);
      assertThat(claim()).isEmpty();
      producer.abortTransaction();
    }
    await().until(() -> claim().contains("kept"));
  }

  @Test
  void theTasksOfADeletedTopicAreReleasedAfterHalfAMinute() {
    IngestLedger ledger = fixture.database().ingest();
    Instant now = Instant.now();
    ledger.admit(
        new AdmissionBatch(
            List.of(
                new PositionAdvance(
                    new PartitionKey(fixture.topic(), UUID.randomUUID(), 0), null, 1)),
            List.of(Requests.request("a").issuedAt(now.minusSeconds(9)).dueAt(now).build())),
        true);
    TestClock clock = TestClock.manual();
    DeferredTasks tasks =
        new DeferredTasks(
            ledger.catchUp(), new TopicLookup(fixture.admin(), Duration.ofMinutes(1)), clock);
    tasks.runOnce();
    assertThat(claim()).isEmpty();
    clock.advance(Duration.ofSeconds(30));
    tasks.runOnce();
    assertThat(claim()).containsExactly("a");
  }

  private RecordBuilder overdue(String id) {
    return fixture
        .request(id)
        .with("ce_time", Instant.now().minusSeconds(18).toString())
        .with("ce_delayms", "10000");
  }

  private RecordBuilder cancel(String id) {
    return fixture
        .request("cancel " + id)
        .with("ce_type", "escapement.cancel")
        .value(RecordBuilder.bytes("{\"event_id\":\"" + id + "\"}"));
  }

  /** Claims what is due, and returns all that has started. */
  private List<String> claim() {
    started.addAll(sql.run("select event_id from claim_next(random()::text, 'default', 100)"));
    return started;
  }
}
