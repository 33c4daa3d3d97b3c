package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ingest.IngestConfig;
import io.escapement.kafka.Cluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

/** Queries the brokers about a benchmark's topics. Not thread-safe. */
final class BenchTopics implements AutoCloseable {

  private static final long LIMIT_SECONDS = 30;

  private final Admin admin;
  private final Config config;

  BenchTopics(Config config) {
    this.admin = Admin.create(new HashMap<>(config.kafkaClient()));
    this.config = config;
  }

  /**
   * The sum of the end offsets for readers of committed records. It counts the records without
   * reading them, but includes commit markers.
   */
  long ends(List<String> topics) {
    int partitions = config.number(Key.TOPICS_PARTITIONS);
    Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
    for (String topic : topics) {
      for (int partition = 0; partition < partitions; partition++) {
        ends.put(new TopicPartition(topic, partition), OffsetSpec.latest());
      }
    }
    return get(admin.listOffsets(ends, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED)).all())
        .values()
        .stream()
        .mapToLong(ListOffsetsResultInfo::offset)
        .sum();
  }

  /** Whether each of the ingest processes has partitions. */
  boolean areDividedAmong(int processes) {
    return isDivided(IngestConfig.of(config.topics()).group(), processes);
  }

  /** Whether each of the dispatchers has slots of the default queue. */
  boolean slotsAreDividedAmong(int dispatchers) {
    return isDivided(config.topics().prefix() + "-dispatcher-default", dispatchers);
  }

  void create(String topic) {
    Optional<Integer> partitions = Optional.of(config.number(Key.TOPICS_PARTITIONS));
    get(admin.createTopics(List.of(new NewTopic(topic, partitions, Optional.empty()))).all());
  }

  private boolean isDivided(String group, int processes) {
    try {
      return get(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
          .allMatch(
              one ->
                  one.groupState() == GroupState.STABLE
                      && one.members().size() == processes
                      && one.members().stream()
                          .noneMatch(member -> member.assignment().topicPartitions().isEmpty()));
    } catch (CommandFailure notYet) {
      return false;
    }
  }

  @Override
  public void close() {
    try (admin;
        Cluster cluster = Cluster.connect(config)) {
      cluster.deleteTopicsStartingWith(config.topics().prefix() + ".");
    }
  }

  private static <T> T get(KafkaFuture<T> answer) {
    try {
      return answer.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new CommandFailure("Kafka failed on the benchmark's topics: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure("the benchmark was interrupted", e);
    }
  }
}
