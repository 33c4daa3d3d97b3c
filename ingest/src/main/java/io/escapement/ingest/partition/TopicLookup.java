package io.escapement.ingest.partition;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.PartitionKey;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Reads topic ids and offsets from Kafka. Missing topics and partitions are absent from the
 * results; other failures are a {@link KafkaException}, within the time limit.
 */
public final class TopicLookup {

  private final Admin admin;
  private final int limitMillis;

  public TopicLookup(Admin admin, Duration limit) {
    this.admin = admin;
    this.limitMillis = Math.toIntExact(limit.toMillis());
  }

  /** {@code end} is exclusive. */
  record Range(long start, long end) {}

  public Map<TopicPartition, PartitionKey> keys(Collection<TopicPartition> partitions) {
    Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Map<String, KafkaFuture<TopicDescription>> answers =
        admin
            .describeTopics(topics, new DescribeTopicsOptions().timeoutMs(limitMillis))
            .topicNameValues();
    Map<String, UUID> ids = new HashMap<>();
    answers.forEach(
        (topic, answer) -> {
          TopicDescription description = get(answer);
          if (description != null) {
            ids.put(topic, idOf(description));
          }
        });
    Map<TopicPartition, PartitionKey> keys = new HashMap<>();
    for (TopicPartition partition : partitions) {
      UUID id = ids.get(partition.topic());
      if (id != null) {
        keys.put(partition, new PartitionKey(partition.topic(), id, partition.partition()));
      }
    }
    return keys;
  }

  /**
   * The end offsets of partitions, with uncommitted records.
   *
   * @param missing the partitions of topics that were deleted, and perhaps created again
   */
  public record Ends(Map<PartitionKey, Long> offsets, Set<PartitionKey> missing) {}

  /** Leaves out partitions that can't be read now, and fails only if none can. */
  public Ends ends(Set<PartitionKey> keys) {
    Map<String, KafkaFuture<TopicDescription>> topics =
        admin
            .describeTopics(
                keys.stream().map(PartitionKey::topic).collect(Collectors.toSet()),
                new DescribeTopicsOptions().timeoutMs(limitMillis))
            .topicNameValues();
    Ends ends = new Ends(new HashMap<>(), new HashSet<>());
    Map<TopicPartition, PartitionKey> present = new HashMap<>();
    KafkaException failure = null;
    for (PartitionKey key : keys) {
      try {
        TopicDescription topic = get(Objects.requireNonNull(topics.get(key.topic())));
        if (topic == null || !idOf(topic).equals(key.topicId())) {
          ends.missing().add(key);
        } else if (topic.partitions().stream()
            .anyMatch(one -> one.partition() == key.partition() && one.leader() != null)) {
          // Asking for a partition without a leader would delay the others.
          present.put(new TopicPartition(key.topic(), key.partition()), key);
        }
      } catch (KafkaException e) {
        failure = e;
      }
    }
    if (failure != null && present.isEmpty() && ends.missing().isEmpty()) {
      throw failure;
    }
    offsets(present.keySet(), OffsetSpec.latest())
        .forEach(
            (partition, end) ->
                ends.offsets().put(Objects.requireNonNull(present.get(partition)), end));
    return ends;
  }

  /**
   * The first offset of each partition of a topic, or 0 without a leader. Empty if it is missing.
   */
  public Map<PartitionKey, Long> starts(String name) {
    TopicDescription topic =
        get(
            Objects.requireNonNull(
                admin
                    .describeTopics(
                        List.of(name), new DescribeTopicsOptions().timeoutMs(limitMillis))
                    .topicNameValues()
                    .get(name)));
    if (topic == null) {
      return Map.of();
    }
    Map<TopicPartition, Long> starts =
        offsets(
            topic.partitions().stream()
                .filter(one -> one.leader() != null)
                .map(one -> new TopicPartition(name, one.partition()))
                .toList(),
            OffsetSpec.earliest());
    return topic.partitions().stream()
        .collect(
            Collectors.toMap(
                one -> new PartitionKey(name, idOf(topic), one.partition()),
                one -> starts.getOrDefault(new TopicPartition(name, one.partition()), 0L)));
  }

  private static UUID idOf(TopicDescription topic) {
    Uuid id = topic.topicId();
    return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /** Includes uncommitted records. */
  Map<TopicPartition, Range> ranges(Collection<TopicPartition> partitions) {
    Map<TopicPartition, Long> starts = offsets(partitions, OffsetSpec.earliest());
    Map<TopicPartition, Long> ends = offsets(starts.keySet(), OffsetSpec.latest());
    Map<TopicPartition, Range> ranges = new HashMap<>();
    ends.forEach(
        (partition, end) ->
            ranges.put(partition, new Range(starts.getOrDefault(partition, end), end)));
    return ranges;
  }

  private Map<TopicPartition, Long> offsets(
      Collection<TopicPartition> partitions, OffsetSpec which) {
    ListOffsetsResult answers =
        admin.listOffsets(
            partitions.stream().collect(Collectors.toMap(partition -> partition, p -> which)),
            new ListOffsetsOptions().timeoutMs(limitMillis));
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (TopicPartition partition : partitions) {
      ListOffsetsResult.ListOffsetsResultInfo answer = get(answers.partitionResult(partition));
      if (answer != null) {
        offsets.put(partition, answer.offset());
      }
    }
    return offsets;
  }

  /** Null if the topic or partition does not exist. */
  private static <T> @Nullable T get(KafkaFuture<T> answer) {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      Throwable cause = KafkaErrors.unwrap(e);
      if (cause instanceof UnknownTopicOrPartitionException) {
        return null;
      }
      throw new KafkaException("Kafka did not answer: " + cause.getMessage(), cause);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }
}
