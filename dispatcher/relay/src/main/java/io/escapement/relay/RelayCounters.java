package io.escapement.relay;

import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.outbox.Lsn;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The source of {@link RelayHealth}. Thread-safe. */
final class RelayCounters {

  private static final Logger LOG = LoggerFactory.getLogger(RelayCounters.class);

  /** A failure or a wait that ends within this time does not affect readiness. */
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final RelayConfig config;
  private final LongSupplier nanoClock;
  private final Refusals refusals;
  private final AtomicLong takeOvers = new AtomicLong();
  private final AtomicLong events = new AtomicLong();
  private volatile RelayHealth.Role role = RelayHealth.Role.STOPPED;
  private volatile long lagBytes;
  private volatile Duration lag = Duration.ZERO;
  private volatile @Nullable RelayPosition position;
  private volatile @Nullable String lastError;
  private volatile boolean errorHidden;
  private volatile @Nullable String blocked;
  private volatile @Nullable String pruneFailure;
  private volatile @Nullable String kafkaFailure;
  private volatile @Nullable String obstacle;
  private volatile long progressNanos;
  private volatile long failingSinceNanos;
  private int failures;
  private Lsn streamed = Lsn.ZERO;
  private Lsn streamedByEarlierTerms = Lsn.ZERO;

  RelayCounters(RelayConfig config, Refusals refusals, LongSupplier nanoClock) {
    this.config = config;
    this.nanoClock = nanoClock;
    this.refusals = refusals;
  }

  void setRole(RelayHealth.Role other) {
    if (other == RelayHealth.Role.LEADER) {
      takeOvers.incrementAndGet();
      progressed();
    }
    role = other;
    blocked = null;
    pruneFailure = null;
  }

  /** Why readers of a partition wait although the relay sends; null if none does. */
  void setBlocked(@Nullable String message) {
    if (message != null && !message.equals(blocked)) {
      LOG.error("{}", message);
    }
    blocked = message;
  }

  /** Why relayed rows stay in the outbox; null if they are deleted. */
  void setPruneFailure(@Nullable String message) {
    pruneFailure = message;
  }

  /** Why no broker can be reached; null if one can. */
  void setKafkaFailure(@Nullable String message) {
    kafkaFailure = message;
  }

  /** What the leader waits for until its next progress; null if that is not known. */
  void setObstacle(@Nullable String message) {
    obstacle = message;
  }

  /** The leader has sent something, or has nothing to send. */
  void progressed() {
    progressNanos = nanoClock.getAsLong();
    obstacle = null;
  }

  void committed(long moreEvents) {
    progressed();
    events.addAndGet(moreEvents);
  }

  void setPosition(RelayPosition reached) {
    position = reached;
  }

  void setLag(long bytes, Duration behind) {
    lag = behind;
    lagBytes = Math.max(0, bytes);
  }

  /** Returns the number of failures since the relay last recovered, including this one. */
  synchronized int failed(String message) {
    if (lastError == null || errorHidden) {
      failingSinceNanos = nanoClock.getAsLong();
    }
    lastError = message;
    errorHidden = false;
    return ++failures;
  }

  /** Hides the error, because the relay that leads now may not have it. */
  void standBy() {
    errorHidden = true;
  }

  /**
   * Sets the log position that a new term must pass before the relay counts as recovered.
   *
   * @param start everything up to here is in Kafka
   * @param endOfLog limits that position, because a failover or a restore can shorten the log
   */
  synchronized void beginStream(Lsn start, Lsn endOfLog) {
    if (endOfLog.compareTo(streamed) < 0) {
      streamed = endOfLog;
    }
    streamedByEarlierTerms = streamed;
    if (start.compareTo(streamed) < 0) {
      // No relay has sent everything that this one had read when it failed.
      errorHidden = false;
    }
  }

  synchronized void streamed(Lsn commit) {
    if (commit.compareTo(streamed) > 0) {
      streamed = commit;
    }
  }

  /**
   * The relay has recovered once it is past everything that earlier terms streamed. Until then, the
   * transaction that caused the failure may still be unsent. An idle relay recovers with its first
   * heartbeat.
   */
  synchronized void relayed(Lsn commit) {
    if (commit.compareTo(streamedByEarlierTerms) > 0) {
      failures = 0;
      lastError = null;
    }
  }

  void register(Meters meters) {
    meters.gauge(
        "relay.leader", "1 if it sends events", () -> role == RelayHealth.Role.LEADER ? 1 : 0);
    meters.count("relay.takeovers", "Number of times this relay became the leader", takeOvers::get);
    meters.count("relay.events", "Events sent to Kafka", events::get);
    meters.count("relay.hints.skipped", "Hints left out", refusals::skippedHints);
    meters.gauge("relay.lag.seconds", "How long an event has waited", () -> health().lagSeconds());
    meters.gauge(
        "relay.lag.bytes", "WAL bytes after the last relayed event", () -> health().lagBytes());
  }

  RelayHealth health() {
    RelayPosition reached = position;
    boolean leads = role == RelayHealth.Role.LEADER;
    String error = leads ? blocked : null;
    if (error == null && !errorHidden) {
      error = lastError;
    }
    return new RelayHealth(
        role,
        takeOvers.get(),
        events.get(),
        refusals.skippedHints(),
        leads ? lagBytes : 0,
        leads ? lag.toMillis() / 1_000.0 : 0,
        reached == null ? null : reached.toString(),
        error == null && leads ? pruneFailure : error,
        role == RelayHealth.Role.STOPPED ? null : waiting(leads),
        config.slot());
  }

  /** Reports a cause in preference to its consequences. */
  private @Nullable String waiting(boolean leads) {
    String kafka = kafkaFailure;
    if (kafka != null) {
      return kafka;
    }
    long nowNanos = nanoClock.getAsLong();
    long stalledNanos = leads ? nowNanos - progressNanos : 0;
    String known = obstacle;
    if (known != null && stalledNanos >= GRACE.toNanos()) {
      return known;
    }
    String error = errorHidden ? null : lastError;
    if (error != null && nowNanos - failingSinceNanos >= GRACE.toNanos()) {
      return error;
    }
    return stalledNanos >= config.tuning().answerTimeout().toNanos() ? stall() : null;
  }

  private synchronized String stall() {
    RelayPosition reached = position;
    return reached == null || streamed.compareTo(reached.lsn()) > 0
        ? "the relay waits for Kafka to complete a transaction"
        : "PostgreSQL streams nothing from the slot '%s', although there are new commits"
            .formatted(config.slot());
  }
}
