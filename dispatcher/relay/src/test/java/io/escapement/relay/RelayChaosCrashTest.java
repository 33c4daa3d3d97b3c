package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Invariant I12 under faults. Several relay processes share a slot, and something is killed every
 * few seconds while events are written. A reader of committed records must get each event once, and
 * each key's events in commit order.
 *
 * <p>{@code -Pchaos} raises the number of events to 200,000.
 */
@Tag("long")
@Order(1)
class RelayChaosCrashTest {

  private static final Logger LOG = LoggerFactory.getLogger(RelayChaosCrashTest.class);
  private static final boolean LONG = Boolean.getBoolean("chaos");
  private static final int WRITERS = 4;
  private static final int EVENTS = LONG ? 200_000 : 3_000;
  private static final int FAULTS = LONG ? 30 : 4;
  private static final int FAULTS_OF_CONTROL = 3;
  private static final int RELAYS = LONG ? 3 : 2;
  private static final int LEAST_PAUSE_MILLIS = 1_500;
  private static final int MORE_PAUSE_MILLIS = LONG ? 4_000 : 1_500;
  private static final TopicNames TOPICS = new TopicNames("chaos");
  private static final String SLOT = "chaos_slot";

  @TempDir Path directory;

  private long seed = Long.getLong("chaos.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<JavaProcess> relays = new ArrayList<>();
  private final ExecutorService load = Executors.newFixedThreadPool(WRITERS);
  private EmbeddedDatabase database;
  private EmbeddedBroker broker;
  private ChaosReader reading;
  private RelayConfig config;
  private boolean careless;
  private int started;

  /** An injected fault. */
  private interface Fault {
    void strike() throws IOException;
  }

  @AfterEach
  void close() throws IOException {
    load.shutdownNow();
    relays.forEach(JavaProcess::close);
    reading.close();
    broker.close();
    database.close();
  }

  @Test
  @EnabledIfSystemProperty(named = "chaos", matches = "true", disabledReason = "runs with -Pchaos")
  void relaysAreKilledAgainAndAgain() throws Exception {
    assertThat(faultsAfter(this::killRelay)).isEmpty();
  }

  @Test
  void relaysAreKilledTheBrokerRestartsAndPostgresCrashes() throws Exception {
    assertThat(
            faultsAfter(
                this::killLeader, this::restartBroker, this::killRelay, this::crashDatabase))
        .isEmpty();
  }

  /** Negative control: the position is committed after the events, on its own. */
  @Test
  void positionsOutsideTheEventsTransactionAreFoundOut() throws Exception {
    careless = true;
    seed = 1;
    random.setSeed(seed);
    assertThat(faultsAfter(this::killLeader))
        .isNotEmpty()
        .allMatch(fault -> fault.endsWith("came again"));
  }

  private List<String> faultsAfter(Fault... faults) throws Exception {
    LOG.info("repeat with -Dchaos.seed={}", seed);
    AtomicBoolean struckEnough = new AtomicBoolean();
    for (int i = 0; i < (careless ? 1 : RELAYS); i++) {
      startRelay();
    }
    List<ChaosWriter> writers = new ArrayList<>();
    List<Future<List<String>>> writing = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      writers.add(
          new ChaosWriter(
              config.ledger(),
              "w" + i,
              EVENTS / WRITERS,
              struckEnough::get,
              () -> reading.distinct() / WRITERS));
    }
    writers.forEach(writer -> writing.add(load.submit(writer)));
    Awaitility.await().until(() -> poll() > 0);
    int wanted = careless ? FAULTS_OF_CONTROL : FAULTS;
    int struck = 0;
    while (struck < wanted || (LONG && reading.distinct() < EVENTS)) {
      // Sleeps so that the fault occurs at a random moment.
      readFor(LEAST_PAUSE_MILLIS + random.nextInt(MORE_PAUSE_MILLIS));
      faults[struck++ % faults.length].strike();
    }
    struckEnough.set(true);
    // The writers stay only a little ahead of the reader.
    Awaitility.await().until(() -> poll() >= 0 && writing.stream().allMatch(Future::isDone));
    int written = total(writing);
    LOG.info("{} events written, {} faults", written, struck);
    Awaitility.await().until(() -> poll() >= written && reading.distinct() >= written);
    Awaitility.await().until(reading::atEnd);
    assertThat(reading.repeated()).as("the slot lived").isZero();
    List<String> found = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      found.addAll(reading.faults(writers.get(i).key(), writing.get(i).get()));
    }
    return found;
  }

  private static int total(List<Future<List<String>>> writing)
      throws ExecutionException, InterruptedException {
    int total = 0;
    for (Future<List<String>> one : writing) {
      total += one.get().size();
    }
    return total;
  }

  private void readFor(int millis) {
    long end = System.nanoTime() + Duration.ofMillis(millis).toNanos();
    while (System.nanoTime() < end) {
      poll();
    }
  }

  /**
   * Continues reading, and restarts relays that exited because no broker or database was available
   * at their start. A relay that has started never exits by itself.
   */
  private int poll() {
    for (JavaProcess ended : relays.stream().filter(relay -> !relay.isAlive()).toList()) {
      assertThat(ended.output())
          .contains("Exception in thread \"main\" " + RelayFailedException.class.getName());
      LOG.info("{} refused to start", ended.name());
      relays.remove(ended);
      startRelay();
    }
    return reading.poll();
  }

  @BeforeEach
  void startServers() throws Exception {
    database = startDatabase(0);

    broker = EmbeddedBroker.start(directory.resolve("kafka"), 0);
    config =
        new RelayConfig(
            MigratedServer.config(database),
            Map.of("bootstrap.servers", broker.bootstrapServers()),
            TOPICS,
            SLOT,
            RelayHarness.pruning(Duration.ofHours(1)));

    try (Admin admin = Admin.create(Map.copyOf(config.kafka()))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(TOPICS.receipts(), 1, (short) 1),
                  new NewTopic(TOPICS.outcomes(), 3, (short) 1),
                  new NewTopic(TOPICS.deadLetters(), 1, (short) 1),
                  new NewTopic(TOPICS.budgets(), 1, (short) 1),
                  new NewTopic(TOPICS.relayPosition(), 1, (short) 1)
                      .configs(Map.of("cleanup.policy", "compact"))))
          .all()
          .get();
    }
    reading = new ChaosReader(config.bootstrapServers(), TOPICS.outcomes());
  }

  private EmbeddedDatabase startDatabase(int port) {

    return MigratedServer.start(
        directory.resolve("postgres"), port, Map.of("max_slot_wal_keep_size", "-1"));
  }

  private void startRelay() {
    relays.add(RelayMain.start("chaos-" + started++, config, careless));
  }

  private void killRelay() {
    kill(relays.get(random.nextInt(relays.size())));
  }

  /** The relay that holds the advisory lock and streams. */
  private void killLeader() {
    Awaitility.await().until(() -> poll() >= 0 && leaders("count(*)") == 1);
    // A careless leader has now committed these events, but not their position.
    int before = poll();
    Awaitility.await().pollInterval(Duration.ofMillis(1)).until(() -> poll() > before);
    String name = "chaos-" + leaders("max(substr(l.application_name, 7)::bigint)");
    kill(relays.stream().filter(relay -> relay.name().equals(name)).findFirst().orElseThrow());
  }

  private long leaders(String what) {
    return database.number(
        "ledger",
        "select "
            + what
            + " from pg_stat_activity l join pg_locks using (pid), pg_replication_slots"
            + " where locktype = 'advisory' and granted and active_pid is not null"
            + " and l.datname = current_database()");
  }

  private void kill(JavaProcess relay) {
    relay.kill();
    relays.remove(relay);
    startRelay();
  }

  private void restartBroker() {
    int port = broker.port();
    broker.close();
    broker = EmbeddedBroker.start(directory.resolve("kafka"), port);
  }

  private void crashDatabase() throws IOException {
    int port = database.port();
    MigratedServer.kill(database, directory.resolve("postgres"));
    database = startDatabase(port);
  }
}
