package io.escapement.relay;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.Awaitility;

/** A ledger, its topics and its slot, for one test; relays and writers that are closed with it. */
final class RelayHarness implements AutoCloseable {

  static final String QUEUE = "work";
  static final int DISPATCH_PARTITIONS = 3;

  /** The leader's lease is long, so that a slow relay does not lose it. */
  private static final Duration SILENCE_LIMIT = Duration.ofMinutes(10);

  private static final AtomicInteger NEXT = new AtomicInteger();

  private final TestLedger ledger;
  private final String brokers;
  private final String name = "relay_test_" + NEXT.incrementAndGet();
  private final TopicNames topics = new TopicNames(name);
  private final List<AutoCloseable> open = new ArrayList<>();

  private RelayHarness(TestLedger ledger, String brokers) {
    this.ledger = ledger;
    this.brokers = brokers;
  }

  static RelayHarness create() {
    return create(TestLedger.create());
  }

  /** Uses this ledger, and closes it at the end. */
  static RelayHarness create(TestLedger ledger) {
    return create(ledger, TestBroker.bootstrapServers());
  }

  static RelayHarness create(TestLedger ledger, String brokers) {
    RelayHarness harness = new RelayHarness(ledger, brokers);
    TopicNames names = harness.topics;
    harness.createTopics(
        topic(names.receipts(), 2),
        topic(names.outcomes(), 2),
        topic(names.deadLetters(), 1),
        topic(names.budgets(), 1),
        topic(names.dispatch(QUEUE), DISPATCH_PARTITIONS),
        topic(names.relayPosition(), 1).configs(Map.of("cleanup.policy", "compact")));
    return harness;
  }

  TestLedger ledger() {
    return ledger;
  }

  TopicNames topics() {
    return topics;
  }

  String slot() {
    return name;
  }

  /** The default tuning with another grace time before relayed rows are deleted. */
  static RelayTuning pruning(Duration grace) {
    return tuning(RelayTuning.DEFAULT.answerTimeout(), grace, SILENCE_LIMIT);
  }

  /** Gives up waiting for Kafka after three seconds. */
  static RelayTuning impatient() {
    return tuning(Duration.ofSeconds(3), RelayTuning.DEFAULT.pruneGrace(), SILENCE_LIMIT);
  }

  /** Rows stay, and a leader that is silent for this long is replaced. */
  static RelayTuning replacedAfter(Duration silenceLimit) {
    return tuning(RelayTuning.DEFAULT.answerTimeout(), Duration.ofHours(1), silenceLimit);
  }

  private static RelayTuning tuning(
      Duration answerTimeout, Duration pruneGrace, Duration silenceLimit) {
    RelayTuning d = RelayTuning.DEFAULT;
    return new RelayTuning(
        // New data wakes the relay; an idle one should leave the CPU to other tests.
        Duration.ofMillis(100),
        d.queueRecords(),
        d.queueBytes(),
        d.transactionEvents(),
        d.transactionTimeout(),
        d.firstTimeout(),
        answerTimeout,
        d.watchInterval(),
        silenceLimit,
        d.heartbeatBytes(),
        pruneGrace,
        d.pruneRows(),
        d.minBackoff(),
        d.maxBackoff(),
        d.closeTimeout());
  }

  /** For tests that need no server. */
  static RelayConfig unconnected() {
    return new RelayConfig(
        LedgerConfig.of("jdbc:postgresql:unused", "me", ""),
        Map.of("bootstrap.servers", "unused"),
        TopicNames.standard(),
        "the_slot",
        RelayTuning.DEFAULT);
  }

  /** Rows stay, pauses are short. */
  RelayConfig config() {
    return config(ledger.config().url());
  }

  /** The same with other connection settings. */
  RelayConfig config(String url) {
    return config(url, pruning(Duration.ofHours(1)));
  }

  RelayConfig config(RelayTuning tuning) {
    return config(ledger.config().url(), tuning);
  }

  RelayConfig config(String url, RelayTuning tuning) {
    return new RelayConfig(
        ledger.config().withUrl(url), Map.of("bootstrap.servers", brokers), topics, slot(), tuning);
  }

  /** A relay that has been started; closed with the harness if not before. */
  Relay startRelay() {
    return startRelay(config());
  }

  Relay startRelay(RelayConfig config) {
    return start(new Relay(config, ledger.meters(), sink -> sink, System::nanoTime, false));
  }

  /** A relay that is not started and reports no budgets, so the outbox has only the test's rows. */
  static Relay relay(RelayConfig config) {
    return relay(config, sink -> sink);
  }

  static Relay relay(RelayConfig config, UnaryOperator<RelaySink> wrapper) {
    return new Relay(config, new SimpleMeterRegistry(), wrapper, System::nanoTime, false);
  }

  /** The same for one that was made by the test. */
  Relay start(Relay relay) {
    open.add(relay);
    relay.start();
    return relay;
  }

  OutboxWriter writer(String who) {
    OutboxWriter writer = new OutboxWriter(ledger, who);
    open.add(writer);
    return writer;
  }

  EventReader reader() {
    EventReader reader =
        new EventReader(
            brokers,
            List.of(
                topics.receipts(),
                topics.outcomes(),
                topics.deadLetters(),
                topics.dispatch(QUEUE)));
    open.add(reader);
    return reader;
  }

  void createTopic(String topic, int partitions, Map<String, String> settings) {
    createTopics(topic(topic, partitions).configs(settings));
  }

  private static NewTopic topic(String name, int partitions) {
    return new NewTopic(name, partitions, (short) 1);
  }

  private void createTopics(NewTopic... wanted) {
    try (Admin admin = admin()) {
      admin.createTopics(List.of(wanted)).all().get();
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", brokers));
  }

  /** A backend ends shortly after its client. */
  void awaitFreeSlot() {
    Awaitility.await()
        .until(
            () ->
                ledger.number(
                        "select count(*) from pg_replication_slots"
                            + " where active_pid is not null and slot_name = '"
                            + slot()
                            + "'")
                    == 0);
  }

  /** Terminates the slot's stream, and drops the slot before another one begins. */
  void dropSlot() {
    dropSlot(ledger, slot());
  }

  /** The same for any slot; does nothing if it does not exist. */
  static void dropSlot(TestLedger ledger, String slot) {
    ledger.execute(
        """
        do $$ begin
          for i in 1..1000 loop
            begin
              perform pg_terminate_backend(active_pid) from pg_replication_slots
              where slot_name = '%1$s' and active_pid is not null;
              perform pg_drop_replication_slot(slot_name) from pg_replication_slots
              where slot_name = '%1$s';
              return;
            exception when object_in_use then
              perform pg_sleep(0.01);
            end;
          end loop;
        end $$
        """
            .formatted(slot));
  }

  @Override
  public void close() {
    closeClients();
    dropSlot();
    ledger.close();
  }

  /** Enough if the ledger's server is gone. */
  void closeClients() {
    for (AutoCloseable one : open.reversed()) {
      try {
        one.close();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
