package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Invariant I12: every committed outbox event is in Kafka, once while the slot lives. */
@Execution(ExecutionMode.CONCURRENT) // each has its own ledger and topics, and waits a lot
@Tag("long")
class RelayKafkaTest {

  /** Two hints. */
  private static final String HINT =
      "insert into escapement.outbox (events) values"
          + " (E'D\\t%s\\t1\\tacme\\t7\\t0\\nD\\t%s\\t2\\tacme\\t8\\t0')";

  private static final String EMPTY_ENVELOPE =
      Base64.getEncoder().encodeToString(RecordEnvelope.EMPTY.encode());

  private static final int ONE_LOAD_ROWS = 1_500;
  private static final long ONE_LOAD_BYTES = 900L * ONE_LOAD_ROWS;
  private static final boolean LONG = Boolean.getBoolean("chaos");

  /** With {@code -Pchaos}, other tables write a gigabyte of log. */
  private static final int NOISE_ROUNDS = LONG ? 520 : 40;

  private RelayHarness harness;
  private EmbeddedDatabase ownServer;

  @BeforeEach
  void open() {
    harness = RelayHarness.create();
  }

  @AfterEach
  void close() throws Exception {
    harness.close();
    if (ownServer != null) {
      ownServer.close();
    }
  }

  /** All databases of a server share its log, and their transactions hold back its vacuum. */
  private void useOwnServer() {
    harness.close();
    ownServer = MigratedServer.start();
    harness = RelayHarness.create(TestLedger.createOn(ownServer));
  }

  @Test
  void everyEventIsReadOnceAcrossStopsAndStarts() {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    writer.write(3); // before there is a slot
    for (int run = 0; run < 2; run++) {
      try (Relay relay = harness.startRelay()) {
        for (int i = 0; i < 50; i++) {
          writer.write(1 + i % 7);
        }
        reader.awaitAll(writer.committed());
        assertThat(relay.health().lastError()).isNull();
      }
      writer.write(2); // while none runs
    }
    Relay relay = harness.startRelay();
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.faults(writer)).isEmpty();
    assertThat(reader.events()).noneMatch(EventReader.Event::repeated);
    assertThat(relay.health().role()).isEqualTo(RelayHealth.Role.LEADER);
    assertThat(harness.ledger().meters().get("escapement.relay.leader").gauge().value()).isOne();
  }

  @Test
  void whatCommitsLastIsRelayedThoughItTookItsIdFirst() {
    OutboxWriter early = harness.writer("early");
    OutboxWriter late = harness.writer("late");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay();
    awaitStream(late, reader);
    long first = early.insert(1);
    long second = late.write(1);
    reader.awaitAll(late.committed());
    relay.close();
    early.commit();
    assertThat(first).as("a position by id would be beyond it").isLessThan(second);
    harness.startRelay();
    reader.awaitAll(early.committed());
    late.write(1);
    reader.awaitAll(late.committed());
    reader.readToEnd();
    assertThat(reader.faults(early, late)).isEmpty();
  }

  @Test
  void aPositionOutsideTheEventsTransactionIsFoundOut() {
    AtomicInteger crashes = new AtomicInteger(2);
    RelayConfig config = harness.config();
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    try (Relay careless =
        RelayHarness.relay(
            config,
            sink ->
                new CarelessSink(
                    sink,
                    () -> {
                      if (crashes.getAndDecrement() > 0) {
                        throw new IllegalStateException("a crash between events and position");
                      }
                    }))) {
      careless.start();
      Awaitility.await()
          .until(
              () -> {
                writer.write(2);
                reader.poll();
                return crashes.get() <= 0;
              });
      reader.awaitAll(writer.committed());
    }
    reader.readToEnd();
    assertThat(reader.faults(writer)).isNotEmpty().allMatch(fault -> fault.endsWith(" times"));
  }

  /** Nobody has created the topic of a new queue yet. */
  @Test
  void aTaskOfANewQueueStopsNobodyAndItsDispatchersAreToldLater() throws Exception {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    try (Relay relay = harness.startRelay()) {
      awaitStream(writer, reader);
      String topic = harness.topics().dispatch("reports");
      harness.ledger().execute(HINT.formatted("reports", "reports"));
      writer.write(3);
      reader.awaitAll(writer.committed());
      assertThat(relay.health().skippedHints()).isEqualTo(2);
      assertThat(relay.health().lastError()).isNull();
      harness.createTopic(topic, 2, Map.of());
      try (EventReader told = new EventReader(TestBroker.bootstrapServers(), List.of(topic))) {
        Awaitility.await()
            .pollInterval(Duration.ofMillis(200))
            .until(
                () -> {
                  harness.ledger().execute(HINT.formatted("reports", "reports"));
                  told.poll();
                  return told.records().stream()
                          .filter(record -> record.value().length == 2)
                          .map(ConsumerRecord::partition)
                          .distinct()
                          .count()
                      == 2;
                });
      }
    }
  }

  /** Kafka has two limits for a topic, and another error for each. */
  @ParameterizedTest
  @ValueSource(strings = {"max.message.bytes", "segment.bytes"})
  void aDeadLetterThatIsTooLargeLosesItsValueAndNobodyElsesEvents(String limit) throws Exception {
    setTopic(harness.topics().deadLetters(), "max.message.bytes", "4000000");
    setTopic(harness.topics().deadLetters(), limit, "1048576");
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    byte[] large = new byte[2_000_000];
    new Random(1).nextBytes(large); // so that it can't be compressed
    String value = Base64.getEncoder().encodeToString(large);
    try (Relay relay = harness.startRelay()) {
      awaitStream(writer, reader);
      harness
          .ledger()
          .execute(
              "insert into escapement.outbox (events) values ('"
                  + String.join(
                      "\t",
                      List.of(
                          "X", "requests", "0", "7", "too large", EMPTY_ENVELOPE, value, "whole"))
                  + "')");
      writer.write(3);
      reader.awaitAll(writer.committed());
      Awaitility.await()
          .until(
              () -> {
                reader.poll();
                return reader.records().stream()
                    .filter(record -> record.topic().equals(harness.topics().deadLetters()))
                    .anyMatch(
                        record ->
                            EventReader.header(record, "escapement_withheld").equals("true")
                                && EventReader.header(record, "escapement_offset").equals("7"));
              });
      awaitRecovery(relay);
    }
  }

  @Test
  void anErrorEndsOneTermAndNotTheRelay() {
    AtomicInteger errors = new AtomicInteger(1);
    RelayConfig config = harness.config();
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    try (Relay relay =
        RelayHarness.relay(
            config,
            sink -> {
              if (errors.getAndDecrement() > 0) {
                sink.close();
                throw new StackOverflowError("for the test");
              }
              return sink;
            })) {
      relay.start();
      writer.write(3);
      reader.awaitAll(writer.committed());
    }
    assertThat(errors.get()).isNegative();
  }

  @Test
  void aSlotDroppedWhileNoRelayRunsLosesNothingAndWhatIsRepeatedIsMarked() {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    try (Relay relay = harness.startRelay()) {
      writer.write(3);
      reader.awaitAll(writer.committed());
      Awaitility.await().until(() -> relay.health().events() >= 3);
    }
    List<String> before = writer.committed();
    writer.write(2); // only in the slot's log, and in the table
    harness.dropSlot();
    writer.write(2); // after it
    harness.startRelay();
    reader.awaitAll(writer.committed());
    writer.write(1);
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    List<String> repeated =
        reader.events().stream()
            .filter(EventReader.Event::repeated)
            .map(EventReader.Event::id)
            .toList();
    assertThat(repeated).containsExactlyElementsOf(writer.committed().subList(0, 7));
    assertThat(reader.events().stream().filter(e -> !e.repeated()).map(EventReader.Event::id))
        .containsAll(before)
        .doesNotHaveDuplicates()
        .hasSize(before.size() + 1);
  }

  @Test
  void aSlotDroppedUnderARunningRelayIsNoticedAndLosesNothing() {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay();
    awaitStream(writer, reader);
    harness.dropSlot();
    writer.write(3);
    reader.awaitAll(writer.committed());
    Awaitility.await().until(() -> relay.health().takeOvers() >= 2);
    writer.write(1);
    reader.awaitAll(writer.committed());
    assertThat(reader.events().getLast().repeated()).isFalse();
  }

  @Test
  void aSlotThatSomebodyMovedIsNotTrusted() {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    try (Relay relay = harness.startRelay()) {
      awaitStream(writer, reader);
      assertThat(relay.health().position()).isNotNull();
    }
    writer.write(2);
    harness.awaitFreeSlot();
    harness
        .ledger()
        .column(
            "select pg_replication_slot_advance('" + harness.slot() + "', pg_current_wal_lsn())");
    harness.startRelay();
    reader.awaitAll(writer.committed());
  }

  @Test
  void relayedRowsAreDeletedAndNoOthers() {
    OutboxWriter early = harness.writer("early");
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay(harness.config(RelayHarness.pruning(Duration.ZERO)));
    awaitStream(writer, reader);
    early.insert(1); // takes its id, and stays open
    for (int i = 0; i < 20; i++) {
      writer.write(1);
    }
    awaitEmptyOutbox();
    relay.close();
    early.commit();
    assertThat(harness.ledger().number("select count(*) from escapement.outbox")).isEqualTo(1);
    harness.startRelay(harness.config(RelayHarness.pruning(Duration.ZERO)));
    awaitEmptyOutbox();
    reader.awaitAll(writer.committed());
    reader.awaitAll(early.committed());
    reader.readToEnd();
    assertThat(reader.faults(early, writer)).isEmpty();
  }

  /** Vacuum can't free rows that an old snapshot may see, but pruning continues. */
  @Test
  void relayedRowsAreDeletedWhileALongTransactionHoldsBackVacuumAndTheirSpaceIsUsedAgain()
      throws Exception {
    useOwnServer();
    OutboxWriter writer = harness.writer("w");
    harness.startRelay(harness.config(RelayHarness.pruning(Duration.ZERO)));
    try (Connection old = harness.ledger().connection()) {
      old.setAutoCommit(false);
      old.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      old.createStatement().executeQuery("select count(*) from escapement.outbox").close();
      writeMany(writer);
      awaitEmptyOutbox();
      harness.ledger().execute("vacuum escapement.outbox");
      assertThat(outboxBytes()).as("nothing is given back yet").isGreaterThan(ONE_LOAD_BYTES);
      old.rollback();
    }
    removeDeadRows("vacuum escapement.outbox");
    assertThat(outboxBytes()).as("given back").isLessThan(ONE_LOAD_BYTES / 4);
    for (int load = 0; load < 4; load++) {
      writeMany(writer);
      awaitEmptyOutbox();
      // What autovacuum does when a fiftieth of the rows are dead, within its minute.
      removeDeadRows("vacuum (truncate false) escapement.outbox");
    }
    assertThat(outboxBytes()).as("used again").isLessThan(2 * ONE_LOAD_BYTES);
  }

  /** A vacuum keeps the rows that a running query may see, such as the relay's for its metrics. */
  private void removeDeadRows(String vacuum) {
    String deadRows = "select pg_stat_get_dead_tuples('escapement.outbox'::regclass)";
    Awaitility.await()
        .until(
            () -> {
              harness.ledger().execute(vacuum);
              return harness.ledger().number(deadRows) == 0;
            });
  }

  private void writeMany(OutboxWriter writer) {
    String packed = "O\tdone\t1\tw\tkey\tt\twork\tlocal\t1\tCOMPLETED\t" + noise(900) + "\n";
    for (int i = 0; i < ONE_LOAD_ROWS; i++) {
      writer.insert(packed, 1);
      if (i % 50 == 0) {
        writer.commit();
      }
    }
    writer.commit();
  }

  private long outboxBytes() {
    return harness.ledger().number("select pg_total_relation_size('escapement.outbox')");
  }

  @Test
  void itSaysWhatItHasDoneAndHowFarItIs() throws Exception {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay();
    awaitStream(writer, reader);
    writer.write(3);
    reader.awaitAll(writer.committed());
    Awaitility.await().until(() -> relay.health().events() == 5);
    RelayHealth health = relay.health();
    assertThat(health.role()).isEqualTo(RelayHealth.Role.LEADER);
    assertThat(health.takeOvers()).isEqualTo(1);
    assertThat(health.position()).contains("/");
    assertThat(health.lastError()).isNull();
    Awaitility.await()
        .until(() -> relay.health().lagSeconds() == 0 && relay.health().lagBytes() < 1 << 20);
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(
                        harness
                            .ledger()
                            .column("select state from escapement.processes where part = 'relay'"))
                    .containsExactly("LEADER"));
    relay.close();
    assertThat(harness.ledger().column("select state from escapement.processes")).isEmpty();
  }

  /** The largest batch that ingest makes: sixteen megabytes, all of it the largest dead letters. */
  @Test
  void theLargestBatchThatCanBeAdmittedIsRelayed() throws Exception {
    int letters = 32;
    byte[] value = noise(262_144).getBytes(StandardCharsets.US_ASCII);
    byte[] header = noise(261_000).getBytes(StandardCharsets.US_ASCII);
    RecordEnvelope envelope =
        new RecordEnvelope(new byte[] {1}, List.of(new RecordEnvelope.Header("large", header)));
    List<Submission> batch = new ArrayList<>();
    for (int i = 0; i < letters; i++) {
      batch.add(
          new Submission.Refused(
              0, i, Decision.INVALID, "no event", null, null, null, null, value, envelope));
    }
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay();
    awaitStream(writer, reader);
    try (IngestLedger ingest = new IngestLedger(harness.config().ledger())) {
      PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
      ingest.admit(
          new AdmissionBatch(List.of(new PositionAdvance(partition, null, letters)), batch));
    }
    // A receipt and a dead letter each, and the two before.
    reader.awaitCount(2 * letters + 2);
    assertThat(reader.records().stream())
        .filteredOn(record -> record.topic().equals(harness.topics().deadLetters()))
        .hasSize(letters)
        .allMatch(record -> Arrays.equals(value, record.value()))
        .allMatch(record -> Arrays.equals(header, record.headers().lastHeader("large").value()));
    assertThat(relay.health().lastError()).isNull();
    assertThat(relay.health().takeOvers()).isEqualTo(1);
  }

  @Test
  void anOutcomeThatIsTooLargeLosesItsResultAndOthersKeepTheirs() throws Exception {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    setTopic(harness.topics().outcomes(), "max.message.bytes", "2000");
    Relay relay = harness.startRelay();
    awaitStream(writer, reader);
    harness.ledger().execute("select escapement.define_kind('open', p_publish_result => true)");
    for (String result : List.of(noise(9_000), "[42]")) {
      harness
          .ledger()
          .execute(
              """
              select escapement.submit('/s', gen_random_uuid()::text, 'acme', 'open', '{}');
              select public.complete_tasks(array[task_id], array[attempt], array[$r$%s$r$::bytea])
              from public.claim_next('me', 'default', 1)"""
                  .formatted(result));
    }
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(reader.poll().records())
                    .map(record -> new String(record.value(), StandardCharsets.UTF_8))
                    .anyMatch(value -> value.endsWith(",\"resultWithheld\":true}"))
                    .anyMatch(value -> value.endsWith(",\"result\":[42]}")));
    awaitRecovery(relay);
  }

  @Test
  void aRecordThatKafkaRefusesStopsTheRelayUntilTheCauseIsGone() throws Exception {
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    Relay relay = harness.startRelay();
    writer.write(1);
    reader.awaitAll(writer.committed());
    setTopic(harness.topics().outcomes(), "max.message.bytes", "2000");
    long large =
        writer.insert("O\tdone\t1\tw\tkey\tt\twork\tlocal\t1\tCOMPLETED\t" + noise(9_000), 1);
    writer.commit();
    writer.write(1);
    awaitError(relay, "event " + large + "-0", "too large", harness.topics().outcomes());
    assertThat(reader.poll().events()).hasSize(1);
    setTopic(harness.topics().outcomes(), "max.message.bytes", "1000000");
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.faults(writer)).isEmpty();
    awaitRecovery(relay);
  }

  @Test
  void anIdleOutboxDoesNotHoldBackTheLogThatOthersWrite() {
    useOwnServer();
    Relay relay = harness.startRelay();
    harness.ledger().execute("create table noise (t text)");
    Awaitility.await().until(() -> relay.health().position() != null);
    long before = harness.ledger().number("select pg_current_wal_lsn() - '0/0'");
    for (int i = 0; i < NOISE_ROUNDS; i++) {
      harness
          .ledger()
          .execute("insert into noise select repeat('x', 1000) from generate_series(1, 2000)");
      // Others may write faster than the relay looks, so wait for it.
      Awaitility.await("the slot lets go of the log")
          .until(
              () ->
                  harness.ledger().number("select max(retained_bytes) from escapement.relay_lag")
                      < 32L << 20);
    }
    assertThat(harness.ledger().number("select pg_current_wal_lsn() - '0/0'") - before)
        .as("log that others wrote")
        .isGreaterThan(LONG ? 1L << 30 : 64L << 20);
    long written = harness.ledger().number("select pg_current_wal_lsn() - '0/0'");
    Awaitility.await()
        .until(
            () ->
                harness
                        .ledger()
                        .number(
                            "select coalesce(max(confirmed_flush_lsn - '0/0'), 0) from pg_replication_slots"
                                + " where slot_name = '"
                                + harness.slot()
                                + "'")
                    > written - RelayTuning.DEFAULT.heartbeatBytes());
    // Health is only as recent as the relay's last check.
    Awaitility.await()
        .until(() -> relay.health().lagBytes() < 8 * RelayTuning.DEFAULT.heartbeatBytes());
  }

  /** The first rows may come from the table; later ones come from the stream. */
  private static void awaitStream(OutboxWriter writer, EventReader reader) {
    for (int i = 0; i < 2; i++) {
      writer.write(1);
      reader.awaitAll(writer.committed());
    }
  }

  @Test
  void aRowThatIsNoneStopsTheRelayInsteadOfBeingLeftOut() {
    OutboxWriter writer = harness.writer("w");
    Relay relay = harness.startRelay();
    long id = writer.insert("?\tnonsense", 1);
    writer.commit();
    awaitError(relay, "outbox row " + id + " can't be read");
  }

  private void awaitEmptyOutbox() {
    Awaitility.await()
        .until(() -> harness.ledger().number("select count(*) from escapement.outbox") == 0);
  }

  private static void awaitRecovery(Relay relay) {
    Awaitility.await().until(() -> relay.health().lastError() == null);
  }

  private static void awaitError(Relay relay, String... words) {
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(Optional.ofNullable(relay.health().lastError()).orElse(""))
                    .contains(words));
  }

  private void setTopic(String topic, String name, String value) throws Exception {
    try (var admin = harness.admin()) {
      admin
          .incrementalAlterConfigs(
              Map.of(
                  new ConfigResource(ConfigResource.Type.TOPIC, topic),
                  List.of(
                      new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET))))
          .all()
          .get();
    }
  }

  /** Text that does not compress to nothing. */
  private static String noise(int length) {
    StringBuilder text = new StringBuilder(length);
    long state = 42;
    while (text.length() < length) {
      state = state * 6364136223846793005L + 1442695040888963407L;
      text.append((char) ('!' + ((state >>> 33) % 90 + 90) % 90));
    }
    return text.toString().replace('\\', '/');
  }
}
