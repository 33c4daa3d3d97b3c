package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.Horizon;
import io.escapement.wheel.TimerWheel;
import io.escapement.wheel.WheelGeometry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds hints in a timing wheel until they are due. Each load from the ledger replaces the wheel,
 * and fills at most half of the new one. Times are those of the database. Not thread-safe.
 */
final class Timers {

  /** A load keeps the latest hints, because it may not see their tasks yet. */
  private static final int KEPT_HINTS = 1_000;

  /** A timer fires up to one tick late. */
  static final long TICK_NANOS = 100_000;

  private static final WheelGeometry GEOMETRY = new WheelGeometry(TICK_NANOS, 256, 4);

  /** After a load that was cut short, the next one comes no sooner. */
  private static final Duration SHORTEST_SPAN = Duration.ofSeconds(1);

  private final int limit;

  /**
   * The hints, indexed by the payloads of their timers. An entry is null once its timer has fired.
   */
  private List<@Nullable Hint> hints = new ArrayList<>();

  private TimerWheel wheel = new TimerWheel(GEOMETRY, 1, 0);
  private int loaded;
  private long wheelNanos;

  /** Each task that is due before this time has a timer. */
  private Instant completeUntil = Instant.EPOCH;

  private Instant until = Instant.EPOCH;
  private Instant nextLoad = Instant.EPOCH;

  Timers(int limit) {
    this.limit = Math.clamp(limit, 2, TimerWheel.MAX_TIMERS);
  }

  int size() {
    return wheel.size();
  }

  int loadLimit() {
    return limit / 2;
  }

  Instant nextLoad() {
    return nextLoad;
  }

  void loadSoon() {
    nextLoad = Instant.EPOCH;
  }

  boolean isCompleteAt(Instant time) {
    return time.isBefore(completeUntil);
  }

  /** Drops all timers. */
  void clear() {
    wheel.clear();
    hints = new ArrayList<>();
    loaded = 0;
    until = Instant.EPOCH;
    completeUntil = Instant.EPOCH;
    nextLoad = Instant.EPOCH;
  }

  /** Replaces the timers by those of the horizon from {@code now} to {@code end}. */
  void load(Horizon horizon, Instant now, Instant end) {
    int kept = Math.min(KEPT_HINTS, limit / 4);
    List<@Nullable Hint> latest =
        hints.subList(Math.max(loaded, hints.size() - kept), hints.size());
    Duration span = Duration.between(now, horizon.completeUntil());
    // More tasks are due at one instant than fit, and another load would end there again.
    boolean stuck = horizon.completeUntil().equals(completeUntil);
    Duration pause = stuck ? span : span.dividedBy(2);
    boolean tooShort = horizon.completeUntil().isBefore(end) && pause.compareTo(SHORTEST_SPAN) < 0;
    nextLoad = now.plus(tooShort ? SHORTEST_SPAN : pause);
    until = end;
    completeUntil = horizon.completeUntil();
    wheelNanos = LedgerClock.epochNanos(now);
    wheel = new TimerWheel(GEOMETRY, limit, wheelNanos);
    hints = new ArrayList<>();
    for (Horizon.Entry entry : horizon.entries()) {
      add(new Hint(entry), entry.wakeAt());
    }
    loaded = hints.size();
    for (Hint hint : latest) {
      if (hint != null) {
        add(hint, hint.dueAt());
      }
    }
  }

  /** Sets a timer, unless a later load will. */
  void add(Hint hint, Instant at) {
    if (at.isAfter(until)) {
      return;
    }
    if (hints.size() < limit && wheel.schedule(LedgerClock.epochNanos(at), hints.size()) > 0) {
      hints.add(hint);
    } else if (at.isBefore(completeUntil)) {
      completeUntil = at;
      nextLoad = Instant.EPOCH;
    }
  }

  void fire(Instant now, Consumer<Hint> due) {
    wheelNanos = Math.max(wheelNanos, LedgerClock.epochNanos(now));
    var _ =
        wheel.advance(
            wheelNanos,
            Integer.MAX_VALUE,
            (index, deadline, timer) -> {
              Hint hint = hints.set((int) index, null);
              if (hint != null) {
                due.accept(hint);
              }
            });
  }

  /** No timer fires within this time. */
  long idleNanos(Instant now) {
    long next = wheel.nextExpiryLowerBound();
    return next == TimerWheel.NEVER ? Long.MAX_VALUE : next - LedgerClock.epochNanos(now);
  }
}
