package io.escapement.relay;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.RelayLedger;
import io.escapement.ledger.outbox.ServerIdentity;
import io.escapement.ledger.outbox.SlotState;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's periodic work during streaming: checks the slot, writes heartbeats that move it past
 * the log of other tables, prunes relayed rows, and triggers budget reports. Its statements also
 * keep the session alive.
 *
 * <p>A slot is lost if it no longer holds everything that is not yet relayed. The relay confirms
 * only what it has committed to Kafka together with the position. So a slot that confirms more was
 * moved by hand, or created after the position was written (Debezium silently creates a missing
 * slot at the end of the log). The events in between are not in it.
 *
 * <p>Not thread-safe.
 */
final class SlotMonitor {

  /** With more retained log, a logged snapshot lets the server free the log before it. */
  private static final long SNAPSHOT_BYTES = 16L << 20;

  /** SQLSTATE class of connection failures. */
  private static final String CONNECTION_LOST = "08";

  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

  /** Pause between heartbeats that measure the lag while anything is written. */
  private static final Duration LAG_INTERVAL = Duration.ofSeconds(5);

  /** A heartbeat that takes longer may be waiting for a standby. */
  private static final Duration SLOW_HEARTBEAT = Duration.ofSeconds(2);

  private static final int TURNS_UNTIL_QUIET = 10;

  /** A quiet relay does the work that can wait only once in this many turns. */
  private static final int TURNS_WHILE_QUIET = 6;

  static final String PUBLICATION_CHANGED = "the publication has changed, so it may lack rows";

  private static final Logger LOG = LoggerFactory.getLogger(SlotMonitor.class);

  private final RelayConfig config;
  private final LongSupplier nanoClock;
  private final boolean reportsBudgets;
  private final RelayLedger session;
  private final RelayCounters counters;
  private final Supplier<RelayPosition> position;
  private final Pruner pruner;
  private @Nullable Lsn lastHeartbeat;
  private long lastHeartbeatNanos;
  private long nextReportNanos;
  private @Nullable String obstacle;
  private boolean hasStreamed;
  private @Nullable Lsn lastRow;
  private long lastRowNanos;
  private long fullTurnNanos;

  SlotMonitor(
      RelayConfig config,
      RelayLedger session,
      RelayCounters counters,
      Supplier<RelayPosition> position,
      LongSupplier nanoClock,
      boolean reportsBudgets) {
    this.nanoClock = nanoClock;
    this.reportsBudgets = reportsBudgets;
    this.nextReportNanos = nanoClock.getAsLong();
    this.config = config;
    this.session = session;
    this.counters = counters;
    this.position = position;
    this.pruner =
        new Pruner(session, config.tuning().pruneGrace(), config.tuning().pruneRows(), nanoClock);
  }

  /**
   * Does what is due.
   *
   * @throws RelayFailedException if the slot is lost
   */
  void runOnce() {
    Optional<SlotState> slot = session.slot();
    RelayPosition relayed = position.get();
    requireIntact(config, slot, relayed);
    boolean quiet = isQuiet(relayed);
    // After the position was read, so that no row is pruned that the stream has left out.
    if (!quiet && !session.checkSource().equals(relayed.publication())) {
      throw new RelayFailedException(
          "the replication slot '" + config.slot() + "' is lost: " + PUBLICATION_CHANGED);
    }
    checkProgress(relayed);
    slot.ifPresent(
        state -> counters.setLag(state.written().bytesSince(relayed.lsn()), lag(relayed)));
    if (!quiet) {
      prune(relayed);
      reportBudgets();
    }
    if (slot.isPresent() && needsHeartbeat(slot.get(), relayed)) {
      if (slot.get().retainedBytes() > SNAPSHOT_BYTES) {
        session.logSnapshot();
      }
      lastHeartbeat = session.heartbeat();
      lastHeartbeatNanos = nanoClock.getAsLong();
    }
  }

  /** Whether this turn may leave out what can wait, because no row was relayed lately. */
  private boolean isQuiet(RelayPosition relayed) {
    long now = nanoClock.getAsLong();
    if (!relayed.rowLsn().equals(lastRow)) {
      lastRow = relayed.rowLsn();
      lastRowNanos = now;
    }
    long interval = config.tuning().watchInterval().toNanos();
    if (!pruner.needsProgress()
        && now - lastRowNanos > TURNS_UNTIL_QUIET * interval
        && now - fullTurnNanos < TURNS_WHILE_QUIET * interval) {
      return true;
    }
    fullTurnNanos = now;
    return false;
  }

  private void reportBudgets() {
    long begunNanos = nanoClock.getAsLong();
    if (reportsBudgets && begunNanos - nextReportNanos >= 0) {
      session.reportBudgets();
      // The call is slow while an old transaction keeps vacuum from removing dead budget rows.
      long tookNanos = nanoClock.getAsLong() - begunNanos;
      nextReportNanos = begunNanos + Math.max(REPORT_INTERVAL.toNanos(), 20 * tookNanos);
    }
  }

  private void checkProgress(RelayPosition relayed) {
    Lsn heartbeat = lastHeartbeat;
    if (heartbeat == null || !isHeartbeatPending(relayed)) {
      hasStreamed = heartbeat != null;
      obstacle = null;
      counters.progressed();
    } else if (hasStreamed
        && lag(relayed).compareTo(config.tuning().answerTimeout()) >= 0
        && !session.isSlotActive()) {
      // The network has silently dropped the stream's connection, but not the session's.
      throw new LedgerException("PostgreSQL has lost the connection that streams the slot");
    } else if (lag(relayed).compareTo(SLOW_HEARTBEAT) >= 0) {
      String found = session.awaitedStandby(heartbeat).map(SlotMonitor::heldBack).orElse(null);
      if (found != null && !found.equals(obstacle)) {
        LOG.warn("{}", found);
      }
      obstacle = found;
      counters.setObstacle(found);
    }
  }

  private static String heldBack(String standby) {
    return "PostgreSQL holds events back, because synchronized_standby_slots names the slot "
        + standby
        + "; bring that standby up to date, or remove the slot from the setting";
  }

  /** A failure to prune does not stop the relay. */
  private void prune(RelayPosition relayed) {
    try {
      pruner.runOnce(relayed);
      counters.setPruneFailure(null);
    } catch (LedgerException e) {
      if (String.valueOf(e.sqlState()).startsWith(CONNECTION_LOST)) {
        throw e;
      }
      String message = "relayed rows could not be deleted from the outbox: " + Texts.oneLine(e);
      LOG.warn("{}", message);
      counters.setPruneFailure(message);
    }
  }

  private boolean needsHeartbeat(SlotState slot, RelayPosition relayed) {
    if (lastHeartbeat == null) {
      // The first heartbeat of a term shows at once whether everything works.
      return true;
    }
    if (isHeartbeatPending(relayed)) {
      return false;
    }
    long unread = slot.written().bytesSince(relayed.lsn());
    boolean due = nanoClock.getAsLong() - lastHeartbeatNanos > LAG_INTERVAL.toNanos();
    return pruner.needsProgress()
        || unread > config.tuning().heartbeatBytes()
        || (due && unread > 0);
  }

  private boolean isHeartbeatPending(RelayPosition relayed) {
    return lastHeartbeat != null && lastHeartbeat.compareTo(relayed.lsn()) > 0;
  }

  /**
   * Transactions are relayed in commit order, so the oldest event has waited at least this long.
   */
  private Duration lag(RelayPosition relayed) {
    return isHeartbeatPending(relayed)
        ? Duration.ofNanos(nanoClock.getAsLong() - lastHeartbeatNanos)
        : Duration.ZERO;
  }

  /** Throws if the slot is lost. */
  static void requireIntact(RelayConfig config, Optional<SlotState> slot, RelayPosition relayed) {
    Optional<String> lost = whyLost(slot, relayed);
    if (lost.isPresent()) {
      throw new RelayFailedException(
          "the replication slot '" + config.slot() + "' is lost: " + lost.get());
    }
  }

  /**
   * Why the stream can't continue from this slot; empty if it can.
   *
   * @param slot read before the position, which may have advanced since
   */
  private static Optional<String> whyLost(Optional<SlotState> slot, RelayPosition position) {
    if (slot.isEmpty()) {
      return Optional.of("it does not exist");
    }
    String unusable = slot.get().unusable();
    if (unusable != null) {
      return Optional.of(unusable);
    }
    if (slot.get().confirmed().compareTo(position.lsn()) > 0) {
      return Optional.of(
          "it starts at "
              + slot.get().confirmed()
              + ", after the relayed position "
              + position.lsn());
    }
    return Optional.empty();
  }

  /**
   * The same at the start of a term, when the server may be a different one, or may have been
   * restored from an older copy.
   *
   * @param known whether the outbox still has the position's row
   */
  static Optional<String> whyLost(
      Optional<SlotState> slot, RelayPosition position, ServerIdentity server, boolean known) {
    if (!position.server().systemId().equals(server.systemId())) {
      return Optional.of("the position belongs to another database server");
    }
    if (position.server().timeline() != server.timeline()) {
      return Optional.of(
          "the server is on timeline "
              + server.timeline()
              + ", the position on "
              + position.server().timeline());
    }
    if (!known || slot.filter(state -> isOlder(state, position)).isPresent()) {
      return Optional.of("the database is an older copy, which lacks events that were relayed");
    }
    return whyLost(slot, position);
  }

  private static boolean isOlder(SlotState slot, RelayPosition position) {
    // Until the first row, rowLsn is where the slot was created. Positions of format 1, which have
    // no publication, don't keep that.
    boolean predecessor =
        position.row() == null
            && position.publication() != null
            && slot.confirmed().compareTo(position.rowLsn()) < 0;
    return predecessor || slot.written().compareTo(position.lsn()) < 0;
  }
}
