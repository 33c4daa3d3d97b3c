package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.Observation.Seen;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Remembers how the last attempts of each kind ended. Thread-safe. */
final class RecentFailures {

  /**
   * The last attempts of a kind.
   *
   * @param failed a bit for each attempt, the latest lowest
   */
  private record Window(int failed, int attempts, long latestNanos) {}

  private static final int REMEMBERED = 20;
  private static final int LEAST = 5;
  private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Set<Seen> SUCCESSES =
      Set.of(Seen.COMPLETED, Seen.ACCEPTED, Seen.ACCEPTED_REPLAY, Seen.QUERY_FOUND);

  /** They say nothing about the handler or the provider. */
  private static final Set<Seen> IGNORED = Set.of(Seen.RELEASED, Seen.QUERY_NOT_FOUND);

  private final Map<String, Window> kinds = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;

  RecentFailures(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  void add(String kind, Seen seen) {
    if (IGNORED.contains(seen)) {
      return;
    }
    int latest = SUCCESSES.contains(seen) ? 0 : 1;
    kinds.compute(
        kind,
        (name, old) ->
            new Window(
                ((old == null ? 0 : old.failed()) << 1 | latest) & (1 << REMEMBERED) - 1,
                Math.min(REMEMBERED, old == null ? 1 : old.attempts() + 1),
                nanoClock.getAsLong()));
  }

  /** The kinds of which more than half of the last attempts failed. */
  List<String> kinds() {
    long now = nanoClock.getAsLong();
    return kinds.entrySet().stream()
        .filter(
            kind -> {
              Window last = kind.getValue();
              return last.attempts() >= LEAST
                  && 2 * Integer.bitCount(last.failed()) > last.attempts()
                  && now - last.latestNanos() < FORGOTTEN_NANOS;
            })
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }
}
