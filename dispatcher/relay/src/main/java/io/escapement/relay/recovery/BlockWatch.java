package io.escapement.relay.recovery;

import io.escapement.relay.recovery.OpenTransactions.Found;
import io.escapement.relay.recovery.OpenTransactions.Open;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds partitions in which readers of committed records have not advanced since the last call.
 * While no partition is blocked, it queries only offsets. Not thread-safe.
 */
final class BlockWatch {

  /**
   * What one call has found.
   *
   * @param hanging the caller's own transactions
   * @param others why partitions have been blocked for longer than the limit, sorted; the answer
   *     holds only if nothing is {@code hanging}
   */
  record Result(List<Open> hanging, List<String> others) {}

  private record Blocked(long offset, long sinceNanos) {}

  /** A transaction in it blocks only its own consumer group. */
  static final String GROUP_OFFSETS = "__consumer_offsets";

  private final OpenTransactions transactions;
  private final Map<String, String> kafka;
  private final Duration limit;
  private Map<TopicPartition, Blocked> blocked = Map.of();

  BlockWatch(OpenTransactions transactions, Map<String, String> kafka, Duration limit) {
    this.transactions = transactions;
    this.kafka = kafka;
    this.limit = limit;
  }

  /** For {@code owner}, see {@link OpenTransactions#find}. */
  Result runOnce(Collection<String> topics, LongFunction<Optional<String>> owner, long nowNanos) {
    Map<TopicPartition, Blocked> current = new HashMap<>();
    Map<TopicPartition, Blocked> unchanged = new HashMap<>();
    transactions
        .ends(topics)
        .forEach(
            (partition, end) -> {
              Blocked before = blocked.get(partition);
              if (end.isBlocked() && before != null && before.offset() == end.stable()) {
                unchanged.put(partition, before);
              } else if (end.isBlocked()) {
                current.put(partition, new Blocked(end.stable(), nowNanos));
              }
            });
    current.putAll(unchanged);
    blocked = current;
    Found found = transactions.find(unchanged.keySet(), owner);
    List<String> others =
        unchanged.entrySet().stream()
            .filter(one -> nowNanos - one.getValue().sinceNanos() >= limit.toNanos())
            .filter(one -> !one.getKey().topic().equals(GROUP_OFFSETS))
            .filter(one -> !found.running().contains(one.getKey()))
            .map(one -> new BlockedPartition(one.getKey(), one.getValue().offset(), kafka))
            .map(
                one ->
                    found.unreadable().contains(one.partition().topic())
                        ? one.withoutRightToRead()
                        : one.byAnotherProducer())
            .sorted()
            .toList();
    return new Result(found.hanging(), others);
  }
}
