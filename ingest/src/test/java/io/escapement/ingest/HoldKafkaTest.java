package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.admission.Decision;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Ingest waits for room, locks and operators inside the group, and goes on by itself. */
@Order(1)
@Tag("long")
class HoldKafkaTest {

  private final IngestFixture fixture = new IngestFixture(2);
  private TestOperator operator;

  @BeforeEach
  void open() {
    operator = fixture.database().operator();
  }

  @AfterEach
  void close() {
    assertThat(operator.audit()).isEmpty();
    fixture.close();
  }

  @Test
  void aTopicThatHoldsWaitsForRoomAcrossARestartAndRefusesNothing() throws Exception {
    operator.setLimits(10, 1_000_000, "test");
    fixture.produce(0, fixture.requests(0, 30));
    IngestAssembly first = fixture.ingest(fixture.holding());
    await().until(() -> !first.health().heldPartitions().isEmpty());
    assertThat(first.health().heldPartitions()).containsOnlyKeys(fixture.topic() + "-0");
    assertThat(first.health().state()).isEqualTo(IngestHealth.State.RUNNING);
    assertThat(fixture.receipts()).hasSize(10);
    assertThat(fixture.database().held())
        .containsExactly(fixture.topic() + "-0 at 10: global_full");
    first.close();

    IngestAssembly second = fixture.ingest(fixture.holding());
    await().until(() -> !second.health().heldPartitions().isEmpty());
    assertThat(second.health().partitions()).as("in the group all the while").isEqualTo(2);
    operator.setLimits(20, 1_000_000, "test");
    await().until(() -> fixture.receipts().size() == 20);
    operator.setLimits(100, 1_000_000, "test");
    await().until(() -> fixture.receipts().size() == 30);
    await().until(() -> second.health().heldPartitions().isEmpty());
    fixture.produce(0, fixture.requests(30, 1));
    await().until(() -> fixture.receipts().size() == 31);
    assertThat(decisions()).containsOnlyKeys(Decision.ACCEPTED);
    assertThat(fixture.decisionsByRecord()).hasSize(31).allSatisfy((r, n) -> assertThat(n).isOne());
    assertThat(fixture.database().held()).isEmpty();
  }

  @Test
  void aRecordThatWaitsIsTriedWhileOthersKeepTheLedgerBusy() {
    String busy = fixture.topic() + ".other";
    fixture.createTopic(busy, 1);
    operator.setLimits(1, 1_000_000, "test");
    fixture.produce(0, fixture.requests(0, 2));
    IngestAssembly ingest = fixture.ingest(fixture.holding().withBatchRecords(1));
    await().until(() -> !ingest.health().heldPartitions().isEmpty());
    RecordBuilder[] others = new RecordBuilder[5_000];
    for (int i = 0; i < others.length; i++) {
      // Invalid ones: they need no room, so that they can't take the record's.
      others[i] = fixture.request("o-" + i).topic(busy).with("ce_tenant", "not its tenant");
    }
    fixture.produce(0, others);
    await().until(() -> ingest.health().decided() > 100);
    operator.setLimits(2, 1_000_000, "test");
    await().until(() -> fixture.decisionsById().get("r-1") == Decision.ACCEPTED);
    assertThat(ingest.health().decided()).isLessThan(others.length);
  }

  @Test
  void aTopicThatDoesNotHoldRefuses() {
    operator.setLimits(10, 1_000_000, "test");
    fixture.produce(0, fixture.requests(0, 30));
    fixture.ingest();
    await().until(() -> fixture.receipts().size() == 30);
    assertThat(decisions()).isEqualTo(Map.of(Decision.ACCEPTED, 10L, Decision.GLOBAL_FULL, 20L));
  }

  @Test
  void anIngestThatWaitsForALockStaysInTheGroup() throws Exception {
    fixture.shortenLockTimeout();
    Map<String, Object> kafka = fixture.kafka();
    kafka.put("max.poll.interval.ms", 4_000);
    IngestAssembly ingest = fixture.ingest(kafka, ConsumerHooks.NONE);
    fixture.produce(0, fixture.requests(0, 10));
    await().until(() -> fixture.receipts().size() == 10);
    try (Connection connection = fixture.database().connection();
        Statement sql = connection.createStatement()) {
      connection.setAutoCommit(false);
      sql.execute("select from escapement.budget for update");
      fixture.produce(0, fixture.requests(10, 500));
      fixture.produce(1, fixture.requests(600, 500));
      // Together, five lock timeouts take longer than a consumer may go without polling.
      await()
          .until(
              () -> {
                assertThat(ingest.health().partitions()).as("in the group").isEqualTo(2);
                return ingest.health().failures() >= 5;
              });
      assertThat(fixture.receipts()).hasSize(10);
      connection.rollback();
    }
    fixture.awaitEachDecidedOnce(1_010);
    assertThat(ingest.health().fences()).as("nobody else came").isZero();
  }

  @Test
  void aBatchThatIsOpenWhenItsPartitionIsGivenUpIsDecidedBeforeTheNextOwnerBegins()
      throws Exception {
    IngestAssembly first = fixture.ingest();
    fixture.produce(0, fixture.requests(0, 10));
    fixture.produce(1, fixture.requests(20, 10));
    await().until(() -> fixture.receipts().size() == 20);
    IngestAssembly second;
    try (Connection connection = fixture.database().connection();
        Statement sql = connection.createStatement()) {
      connection.setAutoCommit(false);
      sql.execute("select from escapement.budget for update");
      fixture.produce(0, fixture.requests(100, 50));
      fixture.produce(1, fixture.requests(200, 50));
      await().until(() -> fixture.waitingForALock() > 0);
      second = fixture.ingest();
      connection.rollback();
    }
    await().until(() -> second.health().partitions() == 1 && first.health().partitions() == 1);
    fixture.awaitEachDecidedOnce(120);
    assertThat(first.health().fences() + second.health().fences())
        .as("nobody had to be fenced")
        .isZero();
  }

  @Test
  void aStoppedPartitionGoesOnWhereAnOperatorSays() throws Exception {
    fixture.produce(0, fixture.requests(0, 10));
    fixture.produce(1, fixture.requests(100, 1));
    IngestAssembly first = fixture.ingest();
    await().until(() -> fixture.receipts().size() == 11);
    first.close();
    fixture.produce(0, fixture.requests(10, 10));
    fixture.deleteRecords(fixture.topic(), 0, 15);
    IngestAssembly second = fixture.ingest();
    await().until(() -> !second.health().stoppedPartitions().isEmpty());
    String reason = second.health().stoppedPartitions().get(fixture.topic() + "-0");
    assertThat(second.health().state()).isEqualTo(IngestHealth.State.DEGRADED);
    assertThat(reason)
        .contains("position 10")
        .contains("first offset 15")
        .contains("escapement.move_position('");
    fixture.produce(1, fixture.requests(101, 5));
    await().until(() -> fixture.receipts().size() == 16);

    assertThat(
            operator.movePosition(
                new PartitionKey(fixture.topic(), fixture.topicId(fixture.topic()), 0),
                10,
                15,
                "they are lost"))
        .isEqualTo("MOVED");
    await().until(() -> fixture.receipts().size() == 21);
    await().until(() -> second.health().stoppedPartitions().isEmpty());
  }

  private Map<Decision, Long> decisions() {
    return fixture.receipts().stream()
        .collect(Collectors.groupingBy(r -> r.decision(), Collectors.counting()));
  }
}
