package io.escapement.ingest.decide;

import io.escapement.ledger.admission.PositionAdvance;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The records of one partition in a batch.
 *
 * @param records in offset order; empty if only the position moves
 * @param advance from the position that the ledger is expected to have
 * @param epoch the partition's state when the batch was submitted; the result is ignored in any
 *     other
 */
public record PartitionBatch(
    List<ConsumerRecord<byte[], byte[]>> records, PositionAdvance advance, long epoch) {

  public TopicPartition partition() {
    return new TopicPartition(advance.partition().topic(), advance.partition().partition());
  }

  public static int recordsIn(List<PartitionBatch> batch) {
    return batch.stream().mapToInt(part -> part.records().size()).sum();
  }

  /** Joins two polls into one batch, or returns both if that would have too many records. */
  public static List<List<PartitionBatch>> join(
      List<PartitionBatch> first, List<PartitionBatch> second, int mostRecords) {
    if (recordsIn(first) + recordsIn(second) > mostRecords) {
      return List.of(first, second);
    }
    Map<TopicPartition, PartitionBatch> joined = new LinkedHashMap<>();
    first.forEach(part -> joined.put(part.partition(), part));
    second.forEach(part -> joined.merge(part.partition(), part, PartitionBatch::followedBy));
    return List.of(List.copyOf(joined.values()));
  }

  /** If the partition's state has changed, the records before the change don't count. */
  private PartitionBatch followedBy(PartitionBatch next) {
    if (next.epoch != epoch) {
      return next;
    }
    List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>(records);
    all.addAll(next.records);
    PositionAdvance end = next.advance;
    return new PartitionBatch(
        all,
        new PositionAdvance(
            end.partition(), advance.expected(), end.next(), end.epoch(), end.whenFull()),
        epoch);
  }

  /** Splits into consecutive batches, so that each matching record is in a batch of its own. */
  List<PartitionBatch> split(Predicate<ConsumerRecord<byte[], byte[]>> alone) {
    if (records.isEmpty()) {
      return List.of(this);
    }
    List<PartitionBatch> parts = new ArrayList<>();
    @Nullable Long expected = advance.expected();
    int start = 0;
    for (int end = 1; end <= records.size(); end++) {
      boolean last = end == records.size();
      if (last || alone.test(records.get(end)) || alone.test(records.get(end - 1))) {
        long next = last ? advance.next() : records.get(end - 1).offset() + 1;
        parts.add(
            new PartitionBatch(
                records.subList(start, end),
                new PositionAdvance(
                    advance.partition(), expected, next, advance.epoch(), advance.whenFull()),
                epoch));
        expected = next;
        start = end;
      }
    }
    return parts;
  }
}
