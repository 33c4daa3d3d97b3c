package io.escapement.relay.recovery;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import io.escapement.relay.recovery.OpenTransactions.Ends;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/**
 * Compares the ends of the event topics with the last committed position. It finds committed events
 * that an abort has discarded, which leave no open transaction behind.
 *
 * <p>Every abort ends a term, so such events are the relay's last committed ones in their partition
 * when the next term begins. Reads the last transaction, and one older record of each partition.
 */
final class TailCheck {

  /** The relay's records at the end of a partition, as one kind of reader sees them. */
  private static final class Tail {
    /** Whether it includes the last record that was committed before the position's transaction. */
    boolean hasEarlier;

    long records;
    long next;
  }

  private final LogReader log;
  private final Predicate<ConsumerRecord<byte[], byte[]>> own;
  private final Written written;
  private final Map<TopicPartition, Ends> ends;
  private final Map<TopicPartition, OffsetRange> tails = new HashMap<>();
  private final Map<TopicPartition, Tail> visible;
  private final Map<TopicPartition, Tail> stored = new HashMap<>();

  TailCheck(
      LogReader log,
      Predicate<ConsumerRecord<byte[], byte[]>> own,
      Written written,
      Map<TopicPartition, Ends> ends) {
    this.log = log;
    this.own = own;
    this.written = written;
    this.ends = ends;
    ends.forEach(
        (partition, end) -> {
          // A topic that was created again is shorter.
          if (written.topics().containsKey(partition.topic()) && next(partition) <= end.log()) {
            tails.put(partition, new OffsetRange(Math.max(0, next(partition) - 1), end.stable()));
          }
        });
    this.visible = read(READ_COMMITTED);
  }

  /** Where the relay's committed records end, for the positions of the new term. */
  long nextAfterCheck(TopicPartition partition, Ends end) {
    return tails.containsKey(partition) && !end.isBlocked()
        ? Math.max(next(partition), tail(visible, partition).next)
        : end.log();
  }

  /** Whether readers don't get an event that the position covers. */
  boolean lacksEvents() {
    for (TopicPartition partition : tails.keySet()) {
      boolean lacksEarlier = next(partition) > 0 && !tail(visible, partition).hasEarlier;
      if (lacksEarlier && tail(stored(), partition).hasEarlier) {
        return true;
      }
      // Retention and compaction also make records disappear, but for all readers.
      if (surplus(partition.topic()) < 0 && !isBlocked(partition.topic()) && hides(partition)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether readers don't get an event that an aborted position lists as committed. An abort has
   * then discarded a whole transaction, together with its position.
   */
  boolean lacksEventsBefore(Written aborted) {
    for (TopicPartition partition : tails.keySet()) {
      Written.Topic topic = aborted.topics().get(partition.topic());
      if (topic != null
          && topic.nextOf(partition.partition())
              > Math.max(next(partition), tail(visible, partition).next)
          && !isBlocked(partition.topic())
          && hides(partition)) {
        return true;
      }
    }
    return false;
  }

  /** Whether readers get events that the position does not cover. */
  boolean hasUncoveredEvents() {
    return written.topics().keySet().stream().anyMatch(topic -> surplus(topic) > 0);
  }

  /** For each partition that has aborted records of the relay at its end: where they may begin. */
  Map<TopicPartition, Long> firstAborted() {
    Map<TopicPartition, Long> first = new HashMap<>();
    for (TopicPartition partition : tails.keySet()) {
      if (tail(stored(), partition).hasEarlier && !tail(visible, partition).hasEarlier) {
        first.put(
            partition,
            log.last(partition, new OffsetRange(0, next(partition)), READ_COMMITTED, own)
                .map(record -> record.offset() + 1)
                .orElse(0L));
      } else if (hides(partition)) {
        first.put(partition, next(partition));
      }
    }
    return first;
  }

  private boolean hides(TopicPartition partition) {
    return tail(stored(), partition).records > tail(visible, partition).records;
  }

  private long surplus(String topic) {
    long seen =
        visible.entrySet().stream()
            .filter(one -> one.getKey().topic().equals(topic))
            .mapToLong(one -> one.getValue().records)
            .sum();
    Written.Topic expected = written.topics().get(topic);
    return expected == null ? 0 : seen - expected.records();
  }

  private boolean isBlocked(String topic) {
    return ends.entrySet().stream()
        .anyMatch(one -> one.getKey().topic().equals(topic) && one.getValue().isBlocked());
  }

  private long next(TopicPartition partition) {
    Written.Topic topic = written.topics().get(partition.topic());
    return topic == null ? 0 : topic.nextOf(partition.partition());
  }

  /** Including aborted records; read only if it is needed. */
  private Map<TopicPartition, Tail> stored() {
    if (stored.isEmpty()) {
      stored.putAll(read(READ_UNCOMMITTED));
    }
    return stored;
  }

  private Map<TopicPartition, Tail> read(IsolationLevel isolation) {
    Map<TopicPartition, Tail> found = new HashMap<>();
    tails.keySet().forEach(partition -> found.put(partition, new Tail()));
    log.read(
        tails,
        isolation,
        record -> {
          if (own.test(record)) {
            TopicPartition partition = LogReader.partitionOf(record);
            Tail tail = tail(found, partition);
            tail.next = record.offset() + 1;
            if (record.offset() < next(partition)) {
              tail.hasEarlier = true;
            } else {
              tail.records++;
            }
          }
        });
    return found;
  }

  private static Tail tail(Map<TopicPartition, Tail> all, TopicPartition partition) {
    return all.computeIfAbsent(partition, unknown -> new Tail());
  }
}
