package io.escapement.e2e.production;

import static io.escapement.e2e.production.PostgresServer.DATABASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escapement.e2e.CloseAll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The one random crash run of the whole pipeline: two servers under load meet each fault at a
 * random moment, and all but the last in a random order. Exact crash points are tested with their
 * parts. A run without Kafka ends by adding it. The logs stay in {@code target/production}.
 */
@Tag("long")
@Order(1)
class RandomFaultsCrashTest {

  private enum Fault {
    KILL_THE_LEADER,
    KILL_BOTH_SERVERS,
    KILL_POSTGRES,
    FAIL_OVER,
    RESTART_THE_BROKER
  }

  enum Mode {
    KAFKA,
    NO_KAFKA,
    KAFKA_NO_WAKE_UPS,
    NO_KAFKA_NO_WAKE_UPS
  }

  private static final boolean CHAOS = Boolean.getBoolean("chaos");
  private static final int ROUNDS = CHAOS ? 8 : 1;

  private static final String LEFT_BEHIND =
      "select subject from escapement.problems() where detail like '%Kafka was added%'";

  private final long seed = Long.getLong("seed", new Random().nextLong());
  private final Random random = new Random(seed);

  private OpenBroker broker;
  private Installation installation;
  private Fleet fleet;
  private Trial trial;
  private RecordLoad records;

  /** {@code -Dmodes=…} names others. */
  static Stream<Mode> modes() {
    String named = System.getProperty("modes");
    if (named != null) {
      return Stream.of(named.split(",")).map(Mode::valueOf);
    }
    return CHAOS ? Stream.of(Mode.values()) : Stream.of(Mode.KAFKA, Mode.NO_KAFKA);
  }

  private void install(Mode mode, Path data) throws Exception {
    try {
      ServerPrograms.require();
    } catch (IllegalStateException missing) {
      assumeTrue(Boolean.parseBoolean(System.getenv("CI")), missing.getMessage());
      throw missing;
    }
    Path logs = Files.createDirectories(Path.of("target/production").toAbsolutePath());
    logs = Files.createTempDirectory(logs, "random-");
    System.out.printf("-Dmodes=%s -Dseed=%d; the logs are in %s%n", mode, seed, logs);
    // PostgreSQL may run as another user.
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx--x--x"));

    // TLS and SCRAM would take much of the CPU time, and the production tests have them.
    broker = new OpenBroker();
    boolean withKafka = mode == Mode.KAFKA || mode == Mode.KAFKA_NO_WAKE_UPS;
    if (withKafka) {
      broker.start();
    }
    installation = new Installation("random", broker, null, data, logs);
    installation.useRecordedClasses();
    installation.useKafka(withKafka);
    installation.setUp();
    if (mode == Mode.KAFKA_NO_WAKE_UPS || mode == Mode.NO_KAFKA_NO_WAKE_UPS) {
      installation.dropWakeUps();
    }
    trial = new Trial(installation, "random", seed);
    if (withKafka) {
      addRecords();
    }
    fleet = new Fleet(installation, "--without=views,console");
    fleet.startServers();
  }

  private void addRecords() throws Exception {
    records = new RecordLoad(broker.client("shop"), installation.topics(), seed);
    installation
        .database()
        .primary()
        .psql(
            DATABASE,
            "select escapement.define_kafka_channel('kafka', '{%s}')".formatted(RecordLoad.TARGET));
    trial.load().add(records::send);
  }

  @AfterEach
  void stop() throws Exception {
    CloseAll.of(trial, records, fleet, installation, broker);
  }

  @ParameterizedTest
  @MethodSource("modes")
  void eachRequestHasOneReceiptOneEffectAndOneOutcome(Mode mode, @TempDir Path data)
      throws Exception {
    install(mode, data);
    for (int round = 0; round < ROUNDS; round++) {
      List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
      faults.remove(Fault.RESTART_THE_BROKER);
      if (!installation.usesKafka() && !CHAOS) {
        // CI has little time, and adding Kafka kills a server too.
        faults.remove(Fault.KILL_THE_LEADER);
      }
      Collections.shuffle(faults, random);
      for (Fault fault : faults) {
        survive(fault);
      }
    }
    if (installation.usesKafka()) {
      restartTheBroker();
    } else {
      addKafka();
    }
    installation.assertAuditFindsNothing();
    fleet.stop();
    OrderTally tally = trial.tally();
    System.out.print(tally.table());
    Trial.assertNoViolation(tally);
    assertThatTheCountingFindsADoubleAndALoss();
  }

  private void restartTheBroker() throws Exception {
    assertThat(trial.tally().copies()).as("copies of events").isZero();
    awaitRecords();
    // The only broker can lose a transaction's marker. The relay then sends copies, marked as such.
    for (int round = 0; round < ROUNDS; round++) {
      survive(Fault.RESTART_THE_BROKER);
    }
    finishSomeWork();
    awaitRecords();
  }

  /** One command and a rolling restart, under load. */
  private void addKafka() throws Exception {
    PostgresServer primary = installation.database().primary();
    assertThat(primary.column("select id from escapement.outbox")).isEmpty();
    assertThat(primary.column("select slot_name from pg_replication_slots where plugin <> ''"))
        .isEmpty();
    broker.start();
    trial.load().start();
    installation.migrate("--kafka-enabled=true");
    trial.kafkaWasAdded();
    // It comes back with its old settings. Meanwhile, events are written that no slot has.
    fleet.killOne(random);
    fleet.startServers();
    assertThat(primary.column("select id from escapement.outbox")).isNotEmpty();
    assertThat(primary.column(LEFT_BEHIND)).isNotEmpty();

    installation.useKafka(true);
    installation.sendThroughKafka(trial.load());
    fleet.restartInTurn();
    trial.load().awaitRequestsOf(Duration.ofSeconds(1));
    trial.drain();
    assertThat(trial.tally().copies()).as("copies of events").isZero();
    await().untilAsserted(() -> assertThat(primary.column(LEFT_BEHIND)).isEmpty());
    trial.note("added Kafka");
  }

  /** The load pauses during each long wait. On a busy machine, its backlog would have no bound. */
  private void survive(Fault fault) throws Exception {
    finishSomeWork();
    if (fault == Fault.FAIL_OVER) {
      trial.load().start();
      if (installation.usesKafka()) {
        installation.database().addStandby(true);
      } else {
        installation.database().addStandbyWithoutSlot(true);
      }
      trial.drain();
    }
    trial.load().start();
    strike(fault);
    trial.load().stop();
    fleet.awaitReady();
    trial.drain();
    trial.note("recovered from " + fault);
  }

  private void awaitRecords() {
    await().pollInSameThread().untilAsserted(() -> assertThat(records.violations()).isEmpty());
  }

  private void finishSomeWork() throws InterruptedException {
    trial.load().start();
    trial.load().awaitRequestsOf(Duration.ofSeconds(1));
    trial.drain();
  }

  private void strike(Fault fault) throws Exception {
    FailoverPair database = installation.database();
    awaitARandomMoment();
    switch (fault) {
      case KILL_THE_LEADER -> {
        if (installation.usesKafka()) {
          fleet.killServerThatLeadsTheRelay();
        } else {
          fleet.killOne(random);
        }
        fleet.launchServers();
      }
      case KILL_BOTH_SERVERS -> {
        fleet.killAll();
        fleet.launchServers();
      }
      case KILL_POSTGRES -> {
        database.primary().kill();
        database.primary().start();
      }
      case RESTART_THE_BROKER -> broker.restart();
      case FAIL_OVER -> {
        // The primary's last commits wait for the standby, and must not be published.
        database.cutReplication();
        database.primary().awaitRow("select 1 from pg_stat_activity where wait_event = 'SyncRep'");
        if (installation.usesKafka()) {
          awaitARandomMoment();
        } else {
          // All requests are commits, so no further ones come.
          Thread.sleep(random.nextInt(750));
        }
        database.primary().kill();
        database.promote();
      }
    }
  }

  /** Soon after a group of requests, while they are on their way. */
  private void awaitARandomMoment() throws InterruptedException {
    trial.load().awaitRequestsOf(Duration.ofMillis(750));
    Thread.sleep(random.nextInt(100));
  }

  /** The negative control. {@link ProductionEndToEndTest} also forges deliveries and events. */
  private void assertThatTheCountingFindsADoubleAndALoss() throws Exception {
    PostgresServer primary = installation.database().primary();
    List<String> ids = primary.column("select id from shop.effect limit 2");
    primary.psql(
        DATABASE,
        "insert into shop.effect values ('%s'); delete from shop.effect where id = '%s';"
            .formatted(ids.get(0), ids.get(1)));

    assertThat(trial.tally().violations())
        .containsExactlyInAnyOrder(
            ids.get(0) + ": 2 effects instead of 1", ids.get(1) + ": 0 effects instead of 1");
    if (records != null) {
      assertThat(records.violations(records.forged())).hasSize(3);
    }
  }
}
