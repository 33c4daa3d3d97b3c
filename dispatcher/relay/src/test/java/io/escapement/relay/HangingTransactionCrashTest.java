package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.DamagedBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.relay.EventReader.Event;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The broker has lost the marker of the relay's last transaction in some partitions. Each test has
 * its own ledger and topics; they share the restarts of the broker.
 */
@Tag("long")
@Order(1)
class HangingTransactionCrashTest {

  /** The partition of the key that all events of these tests have. */
  private static final int EVENTS = Utils.toPositive(Utils.murmur2("w|key".getBytes(UTF_8))) % 2;

  private enum Damage {
    FORMER_PRODUCER("receipts", "relay-position"),
    FORMER_PRODUCER_DENIED("receipts"),
    POSITION("relay-position"),
    RECEIPTS("receipts"),
    RECEIPTS_ABORTED("receipts"),
    RECEIPTS_ABORTED_AFTER_HEARTBEAT("receipts"),
    POSITION_ABORTED("relay-position"),
    ALL_ABORTED("receipts", "outcomes", "relay-position"),
    ABORT_MARKER("receipts"),
    KILLED("receipts", "outcomes", "relay-position"),
    UNREADABLE("receipts"),
    FOREIGN("receipts"),
    RUNNING("receipts");

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> topics;

    Damage(String... topics) {
      this.topics = List.of(topics);
    }
  }

  @TempDir private static Path data;
  private static DamagedBroker broker;
  private static final Map<Damage, Scene> SCENES = new LinkedHashMap<>();

  @BeforeAll
  static void loseMarkers() throws Exception {
    broker = new DamagedBroker(data);
    prepare(Damage.FORMER_PRODUCER).relayOnce(false);
    prepare(Damage.FORMER_PRODUCER_DENIED).relayOnce(false);
    // The relay gets a new producer id when its transactional id expires, as it does after 32,767
    // transactions. With these settings, a relay on a busy machine would never commit.
    broker.restart(
        Map.of(
            "transactional.id.expiration.ms", "2000",
            "transaction.remove.expired.transaction.cleanup.interval.ms", "200"));
    SCENES.values().forEach(Scene::awaitExpiredId);
    broker.restartWithoutLastMarkers(List.of());
    for (Damage damage : Damage.values()) {
      switch (damage) {
        case FORMER_PRODUCER, FORMER_PRODUCER_DENIED -> {}
        case RECEIPTS_ABORTED_AFTER_HEARTBEAT -> prepare(damage).relayOnce(true);
        case ABORT_MARKER -> prepare(damage).relayAndAbort();
        case FOREIGN -> prepare(damage).relayOnce(false).writeAs("another", "receipts", true);
        case RUNNING -> prepare(damage).keepRelaying();
        default -> prepare(damage).relayOnce(false);
      }
    }
    List<TopicPartition> cut = new ArrayList<>();
    SCENES.forEach((damage, scene) -> damage.topics.forEach(t -> cut.add(scene.partition(t))));
    broker.restartWithoutLastMarkers(cut);
  }

  private static Scene prepare(Damage damage) {
    Scene scene = new Scene();
    SCENES.put(damage, scene);
    return scene;
  }

  private static Scene scene(Damage damage) {
    return SCENES.get(damage);
  }

  @AfterAll
  static void stop() {
    SCENES.values().forEach(scene -> scene.harness.close());
    broker.close();
  }

  @Test
  void aHangingPositionDoesNotStopTheRelay() throws Exception {
    Scene scene = scene(Damage.POSITION);
    assertThat(scene.open("relay-position")).hasSize(1);
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void hangingReceiptsArriveEvenIfTheirRowsAreDeleted() {
    Scene scene = scene(Damage.RECEIPTS).pruned();
    assertThat(scene.missing()).hasSize(2);
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void receiptsThatALaterAbortTookAlongAreSentAgain() throws Exception {
    for (Damage damage :
        List.of(Damage.RECEIPTS_ABORTED, Damage.RECEIPTS_ABORTED_AFTER_HEARTBEAT)) {
      Scene scene = scene(damage).pruned();
      scene.writeAs(scene.harness.config().transactionalId(), "receipts", false);
      assertThat(scene.open("receipts")).isEmpty();
      assertThat(scene.missing()).hasSize(2);
      scene.requireRecovery(scene.harness.startRelay());
    }
  }

  @Test
  void eventsWhosePositionALaterAbortTookAlongAreMarkedAsRepeated() throws Exception {
    Scene scene = scene(Damage.POSITION_ABORTED);
    scene.writeAs(scene.harness.config().transactionalId(), "relay-position", false);
    assertThat(scene.missing()).isEmpty();
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void aWholeTransactionThatALaterAbortTookAlongIsSentAgain() throws Exception {
    Scene scene = scene(Damage.ALL_ABORTED).pruned();
    String id = scene.harness.config().transactionalId();
    scene.writeAs(id, "receipts", false);
    scene.writeAs(id, "outcomes", false);
    // The next position lists the row's two receipts as committed.
    ProducerRecord<byte[], byte[]> position =
        new ProducerRecord<>(
            scene.partition("relay-position").topic(),
            0,
            scene.harness.slot().getBytes(UTF_8),
            new byte[1]);
    position
        .headers()
        .add(
            "escapement_written",
            "{\"producers\":[],\"topics\":{\"%s\":{\"next\":[2,2],\"records\":0}}}"
                .formatted(scene.harness.topics().receipts())
                .getBytes(UTF_8));
    scene.writeAs(id, position, false);
    assertThat(scene.missing()).hasSize(3);
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void eventsOfAnAbortedTransactionThatHangsAreMarkedAsRepeated() throws Exception {
    Scene scene = scene(Damage.ABORT_MARKER);
    assertThat(scene.open("receipts")).hasSize(1);
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void aRelayThatKeepsRunningNoticesTheLostMarker() {
    Scene scene = scene(Damage.RUNNING);
    scene.requireRecovery(scene.running.getFirst());
  }

  @Test
  void aTransactionOfTheRelaysFormerProducerIdIsAborted() {
    Scene scene = scene(Damage.FORMER_PRODUCER).pruned();
    scene.requireRecovery(scene.harness.startRelay());
  }

  @Test
  void aRecoveryThatIsInterruptedAtEachStepLosesNothing() throws Exception {
    Scene scene = scene(Damage.KILLED).pruned();
    // Before it has stored what to send again.
    Runnable allow = scene.denyWrites("relay-position", () -> {});
    try (Relay relay = scene.harness.startRelay()) {
      await().until(() -> relay.health().lastError() != null);
    }
    allow.run();
    // Killed while it copies. The next relay aborts the copies, and the originals with them.
    CountDownLatch copying = new CountDownLatch(1);
    allow = scene.denyWrites("outcomes", copying::countDown);
    try (JavaProcess relay = RelayMain.start("recovering", scene.harness.config())) {
      await().until(() -> copying.getCount() == 0);
      relay.kill();
    }
    allow.run();
    scene.writeAs(scene.harness.config().transactionalId(), "receipts", false);
    assertThat(scene.missing()).hasSize(3);
    // After the copies, before the new position.
    AtomicInteger commits = new AtomicInteger();
    Runnable failOnce =
        () -> {
          if (commits.getAndIncrement() == 0) {
            throw new IllegalStateException("interrupted");
          }
        };
    scene.requireRecovery(
        scene.harness.start(
            RelayHarness.relay(
                scene.harness.config(), sink -> new AlteredSink(sink, failOnce, false))));
  }

  @Test
  void withoutTheRightToAbortTheRelayNamesTheCommandAndLosesNothing() throws Exception {
    Scene scene = scene(Damage.FORMER_PRODUCER_DENIED).pruned();
    broker.deny(
        (request, action) ->
            DamagedBroker.is(request, ApiKeys.WRITE_TXN_MARKERS)
                && "may-not-abort".equals(request.clientId()));
    Relay relay = scene.harness.startRelay(scene.config("may-not-abort"));
    TopicPartition receipts = scene.partition("receipts");
    String command =
        "; to fix it: kafka-transactions.sh --bootstrap-server %s abort --topic %s --partition %d --start-offset 0"
            .formatted(broker.bootstrapServers(), receipts.topic(), EVENTS);
    awaitError(relay, error -> error.endsWith(command));

    ProducerState hanging = scene.open("receipts").getFirst();
    try (Admin admin = scene.harness.admin()) {
      admin
          .abortTransaction(
              new AbortTransactionSpec(
                  receipts, hanging.producerId(), (short) hanging.producerEpoch(), 0))
          .all()
          .get();
    }
    scene.requireRecovery(relay);
  }

  @Test
  void withoutTheRightToReadTheRelayWorksAndNamesTheCommand() {
    Scene scene = scene(Damage.UNREADABLE).pruned();
    String receipts = scene.harness.topics().receipts();
    Runnable allow =
        broker.deny(
            (request, action) ->
                action.operation() == AclOperation.READ
                    && action.resourcePattern().name().equals(receipts)
                    && "may-not-read".equals(request.clientId()));
    Relay relay = scene.harness.startRelay(scene.config("may-not-read"));
    awaitError(
        relay,
        error ->
            error.contains("; to fix it: kafka-acls.sh ")
                && error.endsWith("--operation Read --topic " + receipts));
    scene.writer.write(1);
    scene.harness.reader().awaitAll(List.of(scene.writer.committed().getLast()));
    allow.run();
    scene.requireRecovery(relay);
  }

  @Test
  void anotherProducersHangingTransactionIsReportedAndNotEnded() throws Exception {
    Scene scene = scene(Damage.FOREIGN);
    List<ProducerState> before = scene.open("receipts");
    assertThat(before).hasSize(1);
    Relay relay = scene.harness.startRelay(scene.config("reports"));
    awaitError(
        relay,
        error ->
            error.contains("another producer")
                && error.endsWith(
                    "find-hanging --topic %s --partition %d"
                        .formatted(scene.harness.topics().receipts(), EVENTS)));
    scene.writer.write(1);
    EventReader reader = scene.harness.reader();
    reader.awaitAll(scene.writer.committed());
    assertThat(reader.events()).noneMatch(Event::repeated);
    assertThat(scene.open("receipts")).isEqualTo(before);
  }

  private static void awaitError(Relay relay, Predicate<String> expected) {
    await()
        .untilAsserted(
            () ->
                assertThat(relay.health().lastError())
                    .startsWith("an open Kafka transaction blocks ")
                    .matches(expected));
  }

  /** A ledger with one row of two receipts and an outcome. */
  private static final class Scene {
    final RelayHarness harness =
        RelayHarness.create(TestLedger.create(), broker.bootstrapServers());
    final OutboxWriter writer = harness.writer("w");
    final List<Relay> running = new ArrayList<>();

    /** Writes the row when the relay streams, so that it is not in the slot's first transaction. */
    private Relay relayRow(Relay relay) {
      harness.start(relay);
      await().until(() -> relay.health().position() != null);
      write();
      return relay;
    }

    private void write() {
      writer.insert(
          "R\taccepted\te.requests\t0\t0\tt\tkind\tw\tkey\t\\N\t1:SCHEDULED\n".repeat(2)
              + "O\tdone\t1\tw\tkey\tt\twork\tlocal\t1\tCOMPLETED\t\\N\n",
          3);
      writer.commit();
    }

    void keepRelaying() {
      running.add(relayRow(RelayHarness.relay(harness.config())));
      harness.reader().awaitAll(writer.committed());
    }

    /** The row's transaction is the relay's last one, or only heartbeats follow. */
    Scene relayOnce(boolean heartbeat) {
      AtomicBoolean appended = new AtomicBoolean();
      AtomicInteger commits = new AtomicInteger();
      Relay relay =
          RelayHarness.relay(
              harness.config(),
              kafka ->
                  new ForwardingSink(kafka) {
                    @Override
                    public int append(OutboxEntry row, boolean repeated) {
                      appended.set(true);
                      return super.append(row, repeated);
                    }

                    @Override
                    public void commit(RelayPosition relayed) {
                      if (commits.get() > 0 && !heartbeat) {
                        throw new IllegalStateException("no further transaction");
                      }
                      super.commit(relayed);
                      commits.addAndGet(appended.get() ? 1 : 0);
                    }
                  });
      try (Relay started = relayRow(relay)) {
        await().until(() -> commits.get() > 0 && started.health().events() > 0);
        if (heartbeat) {
          harness.ledger().number("select pg_logical_emit_message(true, 'escapement', '') - '0/0'");
          await().until(() -> commits.get() > 1);
        }
      }
      return awaitMarkers();
    }

    /** The row's first receipt is in an aborted transaction. */
    void relayAndAbort() throws Exception {
      try (Relay relay = harness.startRelay()) {
        await().until(() -> relay.health().position() != null);
      }
      write();
      String source =
          "/escapement/"
              + harness.ledger().column("select ledger_id from escapement.settings").getFirst();
      ProducerRecord<byte[], byte[]> receipt = record("receipts");
      receipt.headers().add("ce_id", writer.committed().getFirst().getBytes(UTF_8));
      receipt.headers().add("ce_source", source.getBytes(UTF_8));
      writeAs(harness.config().transactionalId(), receipt, false);
    }

    void writeAs(String transactionalId, String topic, boolean commit) throws Exception {
      writeAs(transactionalId, record(topic), commit);
    }

    private ProducerRecord<byte[], byte[]> record(String topic) {
      TopicPartition at = partition(topic);
      return new ProducerRecord<>(at.topic(), at.partition(), "x".getBytes(UTF_8), new byte[1]);
    }

    private void writeAs(String id, ProducerRecord<byte[], byte[]> record, boolean commit)
        throws Exception {
      try (KafkaProducer<byte[], byte[]> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", broker.bootstrapServers(), "transactional.id", id),
              new ByteArraySerializer(),
              new ByteArraySerializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(record).get();
        if (commit) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
      await().until(() -> open(new TopicPartition(record.topic(), record.partition())).isEmpty());
    }

    void awaitExpiredId() {
      List<String> id = List.of(harness.config().transactionalId());
      try (Admin admin = harness.admin()) {
        await()
            .untilAsserted(
                () ->
                    assertThatThrownBy(() -> admin.describeTransactions(id).all().get())
                        .hasCauseInstanceOf(TransactionalIdNotFoundException.class));
      }
    }

    Scene awaitMarkers() {
      for (String topic : List.of("receipts", "outcomes", "relay-position")) {
        await().until(() -> open(topic).isEmpty());
      }
      return this;
    }

    /** As the relay does a minute later. */
    Scene pruned() {
      harness
          .ledger()
          .number("select escapement.prune_outbox(array_agg(id), max(id)) from escapement.outbox");
      return this;
    }

    RelayConfig config(String clientId) {
      return new RelayConfig(
          harness.ledger().config(),
          Map.of("bootstrap.servers", broker.bootstrapServers(), "client.id", clientId),
          harness.topics(),
          harness.slot(),
          RelayHarness.impatient());
    }

    Runnable denyWrites(String topic, Runnable onDenial) {
      String name = partition(topic).topic();
      return broker.deny(
          (request, action) -> {
            boolean denied =
                DamagedBroker.is(request, ApiKeys.PRODUCE)
                    && action.resourcePattern().name().equals(name);
            if (denied) {
              onDenial.run();
            }
            return denied;
          });
    }

    TopicPartition partition(String topic) {
      return new TopicPartition(
          harness.topics().prefix() + "." + topic, topic.equals("relay-position") ? 0 : EVENTS);
    }

    List<ProducerState> open(String topic) throws Exception {
      return open(partition(topic));
    }

    private List<ProducerState> open(TopicPartition partition) throws Exception {
      try (Admin admin = harness.admin()) {
        var state = admin.describeProducers(List.of(partition)).partitionResult(partition).get();
        return state.activeProducers().stream()
            .filter(producer -> producer.currentTransactionStartOffset().isPresent())
            .toList();
      }
    }

    List<String> missing() {
      EventReader reader = harness.reader();
      reader.readToEnd();
      return reader.faults(writer).stream().filter(fault -> fault.endsWith("missing")).toList();
    }

    /** All events arrive, later ones too, and each further copy of one is marked. */
    void requireRecovery(Relay relay) {
      EventReader reader = harness.reader();
      reader.awaitAll(writer.committed());
      write();
      reader.awaitAll(writer.committed());
      await().until(() -> relay.health().lastError() == null);
      relay.close();
      awaitMarkers();
      reader.readToEnd();
      assertThat(reader.events()).extracting(Event::id).isSubsetOf(writer.committed());
      assertThat(reader.events())
          .filteredOn(event -> !event.repeated())
          .extracting(Event::id)
          .doesNotHaveDuplicates();
    }
  }
}
