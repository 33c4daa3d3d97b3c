package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ingest.IngestChild.Kind;
import io.escapement.ingest.IngestChild.Pause;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a careless or hostile producer, a broken broker and a lost database do to ingest. */
@Tag("long")
class HostileTopicKafkaTest {

  private static final int BLANKS = IngestChild.HEAP_MEGABYTES * 3 / 2;

  private IngestFixture fixture;

  @BeforeEach
  void open() {
    fixture = new IngestFixture(1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** On a topic that takes compressed records: 120 MB come out of less than one. */
  @Test
  void recordsThatUnpackToMoreThanTheMemoryAreRefusedAndTheRestIsAdmitted() {
    byte[] blanks = new byte[1_000_000];
    Arrays.fill(blanks, (byte) ' ');
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                IngestFixture.bootstrap(),
                "compression.type",
                "gzip",
                "linger.ms",
                "200",
                "batch.size",
                "1000000",
                "buffer.memory",
                "200000000"),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (int i = 0; i < BLANKS; i++) {
        var _ = producer.send(new ProducerRecord<>(fixture.topic(), 0, null, blanks));
      }
    }
    fixture.produce(0, fixture.request("good"));
    JavaProcess small = fixture.child(Kind.REQUESTS, Pause.NEVER);
    await()
        .failFast("out of memory", () -> small.hasLine(line -> line.contains("OutOfMemoryError")))
        .until(() -> fixture.intents() == 1);
    assertThat(fixture.receipts()).hasSize(BLANKS + 1);
    assertThat(small.isAlive()).isTrue();
    assertThat(fixture.receipts().stream().filter(r -> r.decision() == Decision.OVERSIZE))
        .hasSize(BLANKS)
        .allMatch(receipt -> String.valueOf(receipt.reason()).contains("1000000 bytes"));
    assertThat(fixture.decisionsById()).containsEntry("good", Decision.ACCEPTED);
  }

  @Test
  void aPartitionThatStoppedStaysSoWhenTheLogHasGrownBackUntilAnOperatorMovesIt() {
    fixture.produce(0, fixture.requests(0, 20));
    fixture.setPosition(fixture.topic(), 0, 25);
    try (IngestAssembly first = fixture.ingest()) {
      await().until(() -> first.health().stoppedPartitions().size() == 1);
    }
    fixture.produce(0, fixture.requests(20, 10));
    IngestAssembly next = fixture.ingest();
    await().until(() -> next.health().stoppedPartitions().size() == 1);
    assertThat(next.health().stoppedPartitions().get(fixture.topic() + "-0"))
        .contains("beyond the end 20");
    fixture
        .database()
        .execute(
            "select escapement.move_position(topic_id, partition, position, 20)"
                + " from escapement.ingest_positions");
    fixture.awaitEachDecidedOnce(10);
    assertThat(next.health().stoppedPartitions()).isEmpty();
  }

  /** The log has grown past the position again, with records of another leader. */
  @Test
  void lostRecordsAreNoticedEvenIfTheLogHasGrownMeanwhile() {
    fixture.produce(0, fixture.requests(0, 20));
    fixture.setPosition(fixture.topic(), 0, 10);
    fixture.database().execute("update escapement.ingest_position set epoch = 1000");
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().stoppedPartitions().size() == 1);
    assertThat(ingest.health().stoppedPartitions().get(fixture.topic() + "-0"))
        .contains("lost decided records", "move_position");
    assertThat(fixture.receipts()).isEmpty();
  }

  @Test
  void aProcessThatLosesOnlyItsDatabaseLeavesItsPartitionsToOthersAndTakesThemBack() {
    fixture.createTopic(fixture.topic() + ".acme", 1);
    TestLedger database = fixture.database();
    database.execute("create role cut_ingest login superuser password 'cut'");
    LedgerConfig all = IngestFixture.impatient(database.config(), Duration.ofSeconds(1));
    LedgerConfig own =
        new LedgerConfig(
            all.url(),
            "cut_ingest",
            "cut",
            2,
            all.connectTimeout(),
            all.statementTimeout(),
            all.lockTimeout());
    IngestAssembly whole = fixture.ingest();
    try (IngestLedger ledger = new IngestLedger(own);
        IngestAssembly cut =
            new IngestAssembly(ledger, fixture.kafka(), fixture.topics(), fixture.config())) {
      cut.start();
      await().until(() -> cut.health().partitions() == 1 && whole.health().partitions() == 1);
      database.execute("alter role cut_ingest nologin");
      database.execute(
          "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'cut_ingest'");
      await().until(() -> whole.health().partitions() == 2);
      assertThat(cut.health().state()).isEqualTo(IngestHealth.State.WAITING);
      fixture.produce(0, fixture.requests(0, 20));
      fixture.awaitEachDecidedOnce(20);
      database.execute("alter role cut_ingest login");
      await().until(() -> cut.health().partitions() == 1);
    } finally {
      database.execute("drop owned by cut_ingest; drop role cut_ingest");
    }
  }
}
