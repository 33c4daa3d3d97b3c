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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The one random crash run of the whole pipeline: two servers under load meet each fault at a
 * random moment, and all but the last in a random order. Exact crash points are tested with their
 * parts. The logs stay in {@code target/production}.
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

  private static final int ROUNDS = Boolean.getBoolean("chaos") ? 8 : 1;

  private final long seed = Long.getLong("seed", new Random().nextLong());
  private final Random random = new Random(seed);

  private OpenBroker broker;
  private Installation installation;
  private Fleet fleet;
  private Trial trial;
  private RecordLoad records;

  @BeforeEach
  void install(@TempDir Path data) throws Exception {
    try {
      ServerPrograms.require();
    } catch (IllegalStateException missing) {
      assumeTrue(Boolean.parseBoolean(System.getenv("CI")), missing.getMessage());
      throw missing;
    }
    Path logs = Files.createDirectories(Path.of("target/production").toAbsolutePath());
    logs = Files.createTempDirectory(logs, "random-");
    System.out.printf("-Dseed=%d; the logs are in %s%n", seed, logs);
    // PostgreSQL may run as another user.
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx--x--x"));

    // TLS and SCRAM would take much of the CPU time, and the production tests have them.
    broker = new OpenBroker();
    installation = new Installation("random", broker, null, data, logs);
    installation.useRecordedClasses();
    installation.setUp();
    records = new RecordLoad(broker.client("shop"), installation.topics(), seed);
    installation
        .database()
        .primary()
        .psql(
            DATABASE,
            "select escapement.define_kafka_channel('kafka', '{%s}')".formatted(RecordLoad.TARGET));
    fleet = new Fleet(installation, "--without=views,console");
    fleet.startServers();
    trial = new Trial(installation, "random", seed);
    trial.load().add(records::send);
  }

  @AfterEach
  void stop() throws Exception {
    CloseAll.of(trial, records, fleet, installation, broker);
  }

  @Test
  void eachRequestHasOneReceiptOneEffectAndOneOutcome() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
      faults.remove(Fault.RESTART_THE_BROKER);
      Collections.shuffle(faults, random);
      for (Fault fault : faults) {
        survive(fault);
      }
    }
    assertThat(trial.tally().copies()).as("copies of events").isZero();
    awaitRecords();
    // The only broker can lose a transaction's marker. The relay then sends copies, marked as such.
    for (int round = 0; round < ROUNDS; round++) {
      survive(Fault.RESTART_THE_BROKER);
    }
    finishSomeWork();
    awaitRecords();
    installation.assertAuditFindsNothing();
    fleet.stop();
    OrderTally tally = trial.tally();
    System.out.print(tally.table());
    Trial.assertNoViolation(tally);
    assertThatTheCountingFindsADoubleAndALoss();
  }

  /** The load pauses during each long wait. On a busy machine, its backlog would have no bound. */
  private void survive(Fault fault) throws Exception {
    finishSomeWork();
    if (fault == Fault.FAIL_OVER) {
      trial.load().start();
      installation.database().addStandby(true);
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
        fleet.killServerThatLeadsTheRelay();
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
        awaitARandomMoment();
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
    assertThat(records.violations(records.forged())).hasSize(3);
  }
}
