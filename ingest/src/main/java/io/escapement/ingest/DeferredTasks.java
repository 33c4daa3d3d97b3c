package io.escapement.ingest;

import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.admission.CatchUpCalls;
import io.escapement.ledger.admission.CatchUpCalls.PartitionBehind;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Releases the delayed tasks that were admitted late, when no cancellation for them can be waiting
 * in Kafka any more.
 *
 * <p>It notes the database's time, and then a partition's end offset. When the position has reached
 * that offset, everything that the partition received before that time is decided. Timestamps of
 * records can't show this, because producers set them. Every process does this for all partitions:
 * those of a deleted topic have no owner.
 */
final class DeferredTasks implements Loop.Body {

  private static final Duration SHORT_PAUSE = Duration.ofMillis(100);

  /** A broker that has just started may not know a topic yet. */
  static final Duration MISSING_LIMIT = Duration.ofSeconds(30);

  private static final int MAX_RELEASED = 1_000;

  /** For each partition. With fewer samples, tasks are released in larger steps. */
  private static final int MAX_SAMPLES = 1_000;

  private final CatchUpCalls ledger;
  private final TopicLookup topics;
  private final LongSupplier nanoClock;

  /** The latest time at which a partition had each end offset. */
  private final Map<PartitionKey, NavigableMap<Long, Instant>> samples = new HashMap<>();

  private final Map<PartitionKey, Long> missingSinceNanos = new HashMap<>();

  DeferredTasks(CatchUpCalls ledger, TopicLookup topics, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.topics = topics;
    this.nanoClock = nanoClock;
  }

  @Override
  public Duration runOnce() {
    List<PartitionBehind> behind =
        ledger.partitionsBehind().stream().filter(PartitionBehind::defers).toList();
    Set<PartitionKey> keys = behind.stream().map(PartitionBehind::key).collect(Collectors.toSet());
    samples.keySet().retainAll(keys);
    if (behind.isEmpty()) {
      missingSinceNanos.clear();
      return JobWatch.SLEEP;
    }
    TopicLookup.Ends ends = topics.ends(keys);
    missingSinceNanos.keySet().retainAll(ends.missing());
    long now = nanoClock.getAsLong();
    boolean more = false;
    for (PartitionBehind partition : behind) {
      PartitionKey key = partition.key();
      Long end = ends.offsets().get(key);
      if (end != null) {
        more |= release(partition, end);
      } else if (ends.missing().contains(key)
          && now - missingSinceNanos.computeIfAbsent(key, k -> now) >= MISSING_LIMIT.toNanos()) {
        more |= release(partition, partition.readTo());
      }
    }
    return more ? Duration.ZERO : SHORT_PAUSE;
  }

  /** Returns whether more tasks may be ready. */
  private boolean release(PartitionBehind partition, long end) {
    NavigableMap<Long, Instant> ends =
        samples.computeIfAbsent(partition.key(), k -> new TreeMap<>());
    // Drop samples with higher offsets, because Kafka has lost those records.
    ends.tailMap(end).clear();
    if (ends.size() == MAX_SAMPLES) {
      ends.pollLastEntry();
    }
    ends.put(end, partition.clock());
    Map.Entry<Long, Instant> reached = ends.floorEntry(partition.readTo());
    if (reached == null) {
      return false;
    }
    ends.headMap(reached.getKey()).clear();
    return ledger.release(partition.key(), reached.getKey(), reached.getValue(), MAX_RELEASED)
        == MAX_RELEASED;
  }
}
