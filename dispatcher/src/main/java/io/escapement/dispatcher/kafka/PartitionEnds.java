package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end offsets of a partition. Reading them needs only Describe, which Write includes.
 *
 * @param stable where the oldest open transaction begins; at least {@code log} if there is none
 * @param leaderEpoch grows when the partition loses or changes its leader; null if not reported
 */
record PartitionEnds(long stable, long log, @Nullable Integer leaderEpoch) {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionEnds.class);

  boolean hasOpenTransaction() {
    return stable < log;
  }

  /** Leaves out the partitions that do not answer in time. */
  static Map<TopicPartition, PartitionEnds> read(
      Admin admin, Collection<TopicPartition> partitions, Duration timeout) {
    // In this order, so that records which arrive in between don't look like an open transaction.
    var logs = latest(admin, partitions, IsolationLevel.READ_UNCOMMITTED, timeout);
    var stable = latest(admin, logs.keySet(), IsolationLevel.READ_COMMITTED, timeout);
    Map<TopicPartition, PartitionEnds> ends = new HashMap<>();
    logs.forEach(
        (partition, log) -> {
          ListOffsetsResultInfo end = stable.get(partition);
          if (end != null) {
            ends.put(
                partition,
                new PartitionEnds(end.offset(), log.offset(), end.leaderEpoch().orElse(null)));
          }
        });
    return ends;
  }

  private static Map<TopicPartition, ListOffsetsResultInfo> latest(
      Admin admin, Collection<TopicPartition> partitions, IsolationLevel level, Duration timeout) {
    Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
    partitions.forEach(partition -> asked.put(partition, OffsetSpec.latest()));
    ListOffsetsResult result =
        admin.listOffsets(asked, new ListOffsetsOptions(level).timeoutMs((int) timeout.toMillis()));
    Map<TopicPartition, ListOffsetsResultInfo> answers = new HashMap<>();
    for (TopicPartition partition : partitions) {
      try {
        answers.put(partition, KafkaErrors.await(result.partitionResult(partition)));
      } catch (ApiException e) {
        LOG.debug("{} does not report its end", partition, e);
      }
    }
    return answers;
  }
}
