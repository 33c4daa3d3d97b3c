package io.escapement.ingest;

import io.escapement.ingest.decide.PartitionBatch;
import io.escapement.ingest.partition.PartitionState.Consumed;
import io.escapement.ingest.partition.PartitionState.WaitingForRoom;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Turns records into batches that expect the right positions. Only for the consumer's thread. */
final class BatchBuilder {

  private final Partitions partitions;
  private final Set<String> holdTopics;
  private final String sharedTopic;
  private final List<String> delayedTopics;

  BatchBuilder(
      Partitions partitions,
      Set<String> holdTopics,
      String sharedTopic,
      List<String> delayedTopics) {
    this.delayedTopics = delayedTopics;
    this.partitions = partitions;
    this.holdTopics = holdTopics;
    this.sharedTopic = sharedTopic;
  }

  /** Moves the partitions past the records, so the batch must be submitted. */
  List<PartitionBatch> of(ConsumerRecords<byte[], byte[]> polled) {
    List<PartitionBatch> parts = new ArrayList<>();
    polled
        .nextOffsets()
        .forEach(
            (partition, end) -> {
              List<ConsumerRecord<byte[], byte[]>> records = polled.records(partition);
              if (partitions.state(partition) instanceof Consumed state
                  && moves(state.position(), records, end.offset())) {
                parts.add(partitionBatch(partition, state.key(), state.position(), records, end));
                partitions.advance(partition, end.offset());
              }
            });
    return parts;
  }

  /** One batch for each held record, without the records that follow it. */
  List<PartitionBatch> ofHeld(Map<TopicPartition, WaitingForRoom> waiting) {
    List<PartitionBatch> parts = new ArrayList<>();
    waiting.forEach(
        (partition, wait) -> {
          long offset = wait.record().offset();
          OffsetAndMetadata next =
              new OffsetAndMetadata(offset + 1, wait.record().leaderEpoch(), "");
          parts.add(partitionBatch(partition, wait.key(), offset, List.of(wait.record()), next));
        });
    return parts;
  }

  /**
   * Whether the position has to move. The ledger also stores the first position of an empty
   * partition.
   */
  private static boolean moves(
      @Nullable Long position, List<ConsumerRecord<byte[], byte[]>> records, long next) {
    @Nullable ConsumerRecord<byte[], byte[]> first = records.isEmpty() ? null : records.getFirst();
    if (position != null && first != null && first.offset() < position) {
      throw new IllegalStateException(
          "%s-%d: offset %d is before the position %d"
              .formatted(first.topic(), first.partition(), first.offset(), position));
    }
    return first != null || position == null || next > position;
  }

  private PartitionBatch partitionBatch(
      TopicPartition partition,
      PartitionKey key,
      @Nullable Long position,
      List<ConsumerRecord<byte[], byte[]>> records,
      OffsetAndMetadata next) {
    return new PartitionBatch(
        records,
        new PositionAdvance(
            key,
            position,
            next.offset(),
            next.leaderEpoch().orElse(null),
            whenFull(partition.topic())),
        partitions.epoch(partition));
  }

  /** The producers of delayed records read no receipts, so their topics wait by default. */
  private WhenFull whenFull(String topic) {
    if (holdTopics.contains(topic)) {
      return topic.equals(sharedTopic) ? WhenFull.HOLD_FOR_LEDGER : WhenFull.HOLD_FOR_TENANT;
    }
    return delayedTopics.contains(topic) ? WhenFull.HOLD_FOR_LEDGER : WhenFull.REJECT;
  }
}
