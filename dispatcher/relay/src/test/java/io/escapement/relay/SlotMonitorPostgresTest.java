package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.ledger.outbox.OutboxSnapshot;
import io.escapement.ledger.outbox.PrimaryFinder;
import io.escapement.ledger.outbox.RelayLedger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SlotMonitorPostgresTest {

  private static final String SLOT = "monitored";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final TestClock clock = TestClock.manual();
  private final RelayConfig config =
      new RelayConfig(
          db.config(),
          Map.of("bootstrap.servers", "unused"),
          new TopicNames("unused"),
          SLOT,
          RelayHarness.pruning(Duration.ofHours(1)));
  private final RelayCounters counters = new RelayCounters(config, new Refusals(clock), clock);
  private final RelayLedger session =
      new RelayLedger(new PrimaryFinder(db.config()), SLOT, config.tuning().silenceLimit());
  private RelayPosition position;

  @BeforeEach
  void createSlot() {
    try (OutboxSnapshot snapshot = session.createSlot()) {
      position =
          RelayPosition.startOfSlot(session.identity(), snapshot.consistentPoint())
              .withPublication(session.checkSource());
    }
  }

  @AfterEach
  void close() {
    session.close();
    RelayHarness.dropSlot(db, SLOT);
  }

  @Test
  void theLagGrowsUntilTheHeartbeatIsRelayed() {
    counters.setRole(RelayHealth.Role.LEADER);
    SlotMonitor monitor = monitor(false);
    monitor.runOnce();
    clock.advance(Duration.ofSeconds(42));
    monitor.runOnce();
    assertThat(counters.health().lagSeconds()).isEqualTo(42);
    assertThat(counters.health().lagBytes()).isPositive();
    position = position.at(session.heartbeat(), List.of());
    monitor.runOnce();
    assertThat(counters.health().lagSeconds()).isZero();
  }

  /** Nobody streams from the slot here, as after the server has given up a silent connection. */
  @Test
  void aStreamThatTheServerHasLostEndsTheTerm() {
    SlotMonitor monitor = monitor(false);
    monitor.runOnce();
    position = position.at(session.heartbeat(), List.of());
    session.heartbeat();
    clock.advance(Duration.ofSeconds(6));
    monitor.runOnce();
    clock.advance(config.tuning().answerTimeout().minusMillis(1));
    monitor.runOnce();
    clock.advance(Duration.ofMillis(1));
    assertThatThrownBy(monitor::runOnce).hasMessageContaining("has lost the connection");
  }

  @Test
  void budgetsAreReportedOnceASecondIfReportsAreOn() {
    monitor(false).runOnce();
    assertThat(db.events()).isEmpty();
    SlotMonitor monitor = monitor(true);
    monitor.runOnce();
    db.operator().setLimits(10, 1_000_000, "a change to report");
    clock.advance(Duration.ofMillis(999));
    monitor.runOnce();
    assertThat(db.events()).hasSize(1);
    clock.advance(Duration.ofMillis(1));
    monitor.runOnce();
    assertThat(db.events()).hasSize(2);
  }

  @Test
  void aQuietRelayLooksAtThePublicationInEverySixthTurnAndAfterARowAtOnce() {
    SlotMonitor monitor = monitor(false);
    Duration turn = config.tuning().watchInterval();
    monitor.runOnce();
    clock.advance(turn.multipliedBy(11));
    monitor.runOnce();
    db.execute("alter publication escapement_outbox set (publish = 'insert, delete')");
    clock.advance(turn.multipliedBy(5));
    monitor.runOnce();
    clock.advance(turn);
    assertThatThrownBy(monitor::runOnce).hasMessageContaining(SlotMonitor.PUBLICATION_CHANGED);
    monitor.runOnce();
    position = position.at(session.heartbeat(), List.of(new OutboxEntry(1, Instant.EPOCH, "")));
    assertThatThrownBy(monitor::runOnce).hasMessageContaining(SlotMonitor.PUBLICATION_CHANGED);
  }

  @Test
  void aQuietRelayLooksForOldRowsSixTimesInTheGraceTimeAndDeletesThemInItsNextTurn() {
    SlotMonitor monitor = monitor(false);
    monitor.runOnce();
    db.execute(
        "insert into escapement.outbox (created_at, events) values (now() - '2 h'::interval, '')");
    position = position.at(session.heartbeat(), List.of());
    clock.advance(Duration.ofMinutes(9));
    monitor.runOnce();
    position = position.at(session.heartbeat(), List.of());
    monitor.runOnce();
    assertThat(db.number("select count(*) from escapement.outbox")).isOne();

    session.heartbeat();
    clock.advance(Duration.ofMinutes(1));
    monitor.runOnce();
    assertThat(db.number("select count(*) from escapement.outbox")).as("not yet passed").isOne();
    position = position.at(session.heartbeat(), List.of());
    monitor.runOnce();
    assertThat(db.number("select count(*) from escapement.outbox")).isZero();
  }

  @Test
  void aFailureToPruneIsATroubleOfAWorkingLeader() {
    String privilege = " execute on function escapement.prunable_outbox ";
    counters.setRole(RelayHealth.Role.LEADER);
    SlotMonitor monitor = monitor(false);
    db.execute("revoke" + privilege + "from escapement_relay");
    monitor.runOnce();
    assertThat(counters.health().report(List.of()).state()).isEqualTo("LEADER");
    assertThat(counters.health().report(List.of()).troubles())
        .singleElement()
        .asString()
        .contains("could not be deleted", "permission denied");
    db.execute("grant" + privilege + "to escapement_relay");
    monitor.runOnce();
    assertThat(counters.health().report(List.of()).troubles()).isEmpty();
  }

  private SlotMonitor monitor(boolean reportsBudgets) {
    return new SlotMonitor(config, session, counters, () -> position, clock, reportsBudgets);
  }
}
