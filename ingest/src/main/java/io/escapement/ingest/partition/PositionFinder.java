package io.escapement.ingest.partition;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.StoredPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the offsets at which to continue. Only the positions in the ledger count, because they are
 * committed together with the decisions. Offsets that were committed to Kafka are ignored.
 */
public final class PositionFinder {

  private PositionFinder() {}

  /**
   * Returns {@link PartitionState.Consumed} or {@link PartitionState.Stopped} for each partition
   * that Kafka has. Makes three requests to Kafka and one to the ledger. A stopped partition is
   * stored as such: the log may grow back to the position, and records would be skipped silently.
   *
   * @param diverged for each partition that has lost records, the offset at which its log diverges;
   *     -1 if that is unknown
   */
  public static Map<TopicPartition, PartitionState> find(
      Set<TopicPartition> partitions,
      Map<TopicPartition, Long> diverged,
      TopicLookup topics,
      Ledger ledger) {
    Map<TopicPartition, PartitionKey> keys = topics.keys(partitions);
    // Read the positions before the offsets: if another process moved a position in between, it
    // would seem to be beyond the end.
    Map<PartitionKey, StoredPosition> positions = ledger.positions(keys.values());
    Map<TopicPartition, TopicLookup.Range> ranges = topics.ranges(keys.keySet());
    Map<TopicPartition, PartitionState> found = new HashMap<>();
    keys.forEach(
        (partition, key) -> {
          TopicLookup.Range range = ranges.get(partition);
          if (range != null) {
            Long lostFrom = diverged.get(partition);
            PartitionState state = state(key, positions.get(key), range, lostFrom);
            found.put(partition, state);
            StoredPosition stored = positions.get(key);
            if (state instanceof PartitionState.Stopped stopped
                && stored != null
                && stored.stopped() == null) {
              ledger.stopPosition(key, stored.offset(), stopped.reason());
            }
          }
        });
    return found;
  }

  private static PartitionState state(
      PartitionKey key,
      @Nullable StoredPosition stored,
      TopicLookup.Range range,
      @Nullable Long lostFrom) {
    if (stored == null) {
      return new PartitionState.Consumed(key, null, range.start(), null);
    }
    if (stored.stopped() != null) {
      return new PartitionState.Stopped(key, stored.stopped());
    }
    long position = stored.offset();
    String what = key.topic() + "-" + key.partition() + " (topic id " + key.topicId() + ")";
    if (position < range.start()) {
      return stopped(
          key,
          "position %d of %s is before the first offset %d: retention has deleted %d undecided offsets"
              .formatted(position, what, range.start(), range.start() - position),
          position,
          range.start());
    }
    if (position > range.end()) {
      return stopped(
          key,
          "position %d of %s is beyond the end %d: Kafka has lost decided records"
              .formatted(position, what, range.end()),
          position,
          range.end());
    }
    if (lostFrom != null) {
      return stopped(
          key,
          "Kafka has lost decided records before position %d of %s, and has new ones in their place"
              .formatted(position, what),
          position,
          lostFrom < 0 ? range.start() : lostFrom);
    }
    return new PartitionState.Consumed(key, position, position, stored.epoch());
  }

  private static PartitionState stopped(
      PartitionKey key, String problem, long position, long target) {
    return new PartitionState.Stopped(
        key,
        "%s; to continue there: select escapement.move_position('%s', %d, %d, %d, 'why')"
            .formatted(problem, key.topicId(), key.partition(), position, target));
  }
}
