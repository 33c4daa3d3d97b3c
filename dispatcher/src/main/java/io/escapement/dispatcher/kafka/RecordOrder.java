package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.RecordAddress.KeyPosition;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.RecordCalls;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Keeps the records of a key in order. One that is claimed out of turn is postponed, and its key is
 * watched until the ledger has no due record of it. If that memory is lost, the postponement ends
 * by itself. Thread-safe.
 */
final class RecordOrder implements Loop.Body {
  /** {@code version} shows whether another check was requested while this one was running. */
  private record Check(long atNanos, long pauseNanos, long version) {}

  private static final int MAX_PUBLISHED = 20_000;
  private static final int MAX_WATCHED_KEYS = 20_000;
  private static final int KEYS_PER_CALL = 200;
  private static final int RECORDS_PER_CALL = 2_000;
  private static final Duration FIRST_CHECK = Duration.ofMillis(10);
  private static final Duration RAREST_CHECK = Duration.ofSeconds(10);
  private static final long SHORTEST_POSTPONEMENT_SECONDS = 10;
  private static final long LONGEST_POSTPONEMENT_SECONDS = 300;

  /**
   * Tasks that this process has published. A claim can name one as its predecessor if the ledger
   * did not have the result yet.
   */
  private final SequencedSet<Long> published = new LinkedHashSet<>();

  private final Map<Long, Check> watched = new ConcurrentHashMap<>();
  private final Semaphore changed = new Semaphore(0);
  private final RecordCalls ledger;
  private final BiConsumer<String, List<Horizon.Entry>> onDue;
  private final LongSupplier nanoClock;

  /** {@code onDue} gets a queue and its tasks that are due again. */
  RecordOrder(
      RecordCalls ledger, BiConsumer<String, List<Horizon.Entry>> onDue, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.onDue = onDue;
    this.nanoClock = nanoClock;
  }

  /**
   * Returns whether the record may be sent, and postpones it otherwise. Its predecessor must be
   * published, or be among the tasks {@code before} it in its transaction.
   */
  synchronized boolean takeTurn(OutgoingRecord record, Set<Long> before) {
    KeyPosition position = record.position;
    Long predecessor = position == null ? null : position.predecessor();
    if (position == null
        || predecessor == null
        || before.contains(predecessor)
        || published.contains(predecessor)) {
      return true;
    }
    Instant since = Collections.max(List.of(position.due(), record.claimed.acceptedAt()));
    long waited = Duration.between(since, record.claimed.claimedAt()).toSeconds();
    record.postpone(
        "waits for task " + predecessor + ", an earlier record with its key",
        Duration.ofSeconds(
            Math.clamp(waited, SHORTEST_POSTPONEMENT_SECONDS, LONGEST_POSTPONEMENT_SECONDS)));
    checkSoon(position.key());
    return false;
  }

  synchronized void published(OutgoingRecord record) {
    KeyPosition position = record.position;
    if (position != null) {
      published.add(record.claimed.task());
      if (published.size() > MAX_PUBLISHED) {
        published.removeFirst();
      }
      // If this record was delayed, another process may have postponed later records of its key.
      if (record.claimed.attempt() > 1 || watched.containsKey(position.key())) {
        checkSoon(position.key());
      }
    }
  }

  private void checkSoon(long key) {
    if (watched.size() >= MAX_WATCHED_KEYS && !watched.containsKey(key)) {
      return;
    }
    long pause = FIRST_CHECK.toNanos();
    long at = nanoClock.getAsLong() + pause;
    // Keep the earlier time, so that the check of a busy key is not postponed again and again.
    watched.merge(
        key,
        new Check(at, pause, 0),
        (old, next) ->
            new Check(old.atNanos() - at < 0 ? old.atNanos() : at, pause, old.version() + 1));
    changed.release();
  }

  /** Resumes the records whose turn has come, or waits for the next check. */
  @Override
  public Duration runOnce() throws InterruptedException {
    changed.drainPermits();
    long now = nanoClock.getAsLong();
    Map<Long, Check> due =
        watched.entrySet().stream()
            .filter(one -> one.getValue().atNanos() - now <= 0)
            .sorted(Comparator.comparingLong(one -> one.getValue().atNanos() - now))
            .limit(KEYS_PER_CALL)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    if (due.isEmpty()) {
      long wait =
          watched.values().stream()
              .mapToLong(one -> one.atNanos() - now)
              .min()
              .orElse(Long.MAX_VALUE);
      return changed.tryAcquire(wait, TimeUnit.NANOSECONDS) ? FIRST_CHECK : Duration.ZERO;
    }
    Set<Long> unfinished = new HashSet<>();
    Map<String, List<Horizon.Entry>> byQueue = new HashMap<>();
    for (RecordCalls.Resumed row : ledger.resume(due.keySet(), RECORDS_PER_CALL / due.size())) {
      unfinished.add(row.key());
      if (row.task() != null) {
        byQueue.computeIfAbsent(row.queue(), queue -> new ArrayList<>()).add(row.task());
      }
    }
    byQueue.forEach(onDue);
    due.forEach(
        (key, check) -> {
          if (unfinished.contains(key)) {
            long pause = Math.min(check.pauseNanos() * 3 / 2, RAREST_CHECK.toNanos());
            watched.replace(key, check, new Check(now + pause, pause, 0));
          } else {
            watched.remove(key, check);
          }
        });
    return FIRST_CHECK;
  }
}
