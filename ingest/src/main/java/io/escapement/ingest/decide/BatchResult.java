package io.escapement.ingest.decide;

import io.escapement.ledger.admission.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * What the ledger has committed of a batch.
 *
 * @param fenced nothing was decided, because another process has moved the positions of these
 *     partitions
 */
public record BatchResult(List<Committed> committed, List<PartitionBatch> fenced) {

  /** Creates an empty result with mutable lists. */
  BatchResult() {
    this(new ArrayList<>(), new ArrayList<>());
  }

  void add(BatchResult next) {
    committed.addAll(next.committed);
    fenced.addAll(next.fenced);
  }

  /** Whether the batch starts at a committed position, so that all earlier records are decided. */
  boolean goesOn(PartitionBatch next) {
    return committed.stream()
        .anyMatch(
            one ->
                one.part().partition().equals(next.partition())
                    && one.waitsAt() == null
                    && Objects.equals(one.next(), next.advance().expected()));
  }

  /**
   * The records of a partition were decided, up to a held record if there is one.
   *
   * @param records the number of decided records
   * @param next the committed position
   * @param waitsAt the held record; null if all were decided
   */
  public record Committed(PartitionBatch part, int records, long next, @Nullable Full waitsAt) {}

  /** A held record, and the budget that has no room for it. */
  public record Full(ConsumerRecord<byte[], byte[]> record, Decision budget) {}
}
