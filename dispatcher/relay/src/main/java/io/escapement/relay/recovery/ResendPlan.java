package io.escapement.relay.recovery;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The ranges of the event topics that a recovery copies. */
record ResendPlan(List<Part> parts) {

  record Part(String topic, int partition, OffsetRange range) {}

  static final ResendPlan EMPTY = new ResendPlan(List.of());

  Map<TopicPartition, OffsetRange> ranges() {
    Map<TopicPartition, OffsetRange> ranges = new HashMap<>();
    parts.forEach(part -> ranges.put(new TopicPartition(part.topic, part.partition), part.range));
    return ranges;
  }

  /**
   * Adds ranges. A range that overlaps one of an earlier attempt keeps the earlier end. Only copies
   * follow that end, and each attempt would double them.
   */
  ResendPlan with(Map<TopicPartition, OffsetRange> more) {
    Map<TopicPartition, OffsetRange> ranges = ranges();
    more.forEach((partition, range) -> ranges.merge(partition, range, ResendPlan::merge));
    return new ResendPlan(
        ranges.entrySet().stream()
            .map(one -> new Part(one.getKey().topic(), one.getKey().partition(), one.getValue()))
            .toList());
  }

  private static OffsetRange merge(OffsetRange earlier, OffsetRange later) {
    return new OffsetRange(
        Math.min(earlier.from(), later.from()),
        later.from() < earlier.to() ? earlier.to() : later.to());
  }
}
