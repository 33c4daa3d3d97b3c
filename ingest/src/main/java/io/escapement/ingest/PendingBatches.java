package io.escapement.ingest;

import io.escapement.ingest.decide.BatchResult;
import io.escapement.ingest.decide.Decider;
import io.escapement.ingest.decide.IngestStats;
import io.escapement.ingest.decide.PartitionBatch;
import io.escapement.ingest.partition.PartitionState.WaitingForRoom;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ledger.LedgerException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The batches that were submitted to the ledger. Their results are applied to the partitions in the
 * order of submission. Only for the consumer's thread.
 */
final class PendingBatches {

  private static final Logger LOG = LoggerFactory.getLogger(PendingBatches.class);

  /** Longer than the ledger allows any statement to take. */
  private static final Duration DECISION_LIMIT = Duration.ofSeconds(45);

  private record PendingBatch(List<PartitionBatch> parts, Future<BatchResult> result) {}

  private final Partitions partitions;
  private final LedgerThread ledgerThread;
  private final Decider decider;
  private final IngestStats stats;
  private final Runnable succeeded;
  private final Consumer<RuntimeException> failed;
  private final Deque<PendingBatch> pending = new ArrayDeque<>();

  /** The next offsets of partitions, to be committed to Kafka. */
  private final Map<TopicPartition, OffsetAndMetadata> decided = new HashMap<>();

  /**
   * {@code succeeded} or {@code failed} is called when a batch ends. The records of a failed batch
   * are read again.
   */
  PendingBatches(
      Partitions partitions,
      LedgerThread ledgerThread,
      Decider decider,
      IngestStats stats,
      Runnable succeeded,
      Consumer<RuntimeException> failed) {
    this.partitions = partitions;
    this.ledgerThread = ledgerThread;
    this.decider = decider;
    this.stats = stats;
    this.succeeded = succeeded;
    this.failed = failed;
  }

  void submit(List<PartitionBatch> parts, int maxPayloadBytes) {
    Callable<BatchResult> decision = decider.prepare(parts, maxPayloadBytes);
    pending.add(new PendingBatch(parts, ledgerThread.submit(decision)));
  }

  int size() {
    return pending.size();
  }

  boolean isRunning() {
    return !pending.isEmpty() && !pending.getLast().result().isDone();
  }

  boolean contains(List<PartitionBatch> parts) {
    return pending.stream().anyMatch(batch -> batch.parts().equals(parts));
  }

  boolean oldestEndsWithin(Duration limit) {
    return LedgerThread.endsWithin(pending.getFirst().result(), limit);
  }

  /** The offsets of owned partitions that have moved since the last call. */
  Map<TopicPartition, OffsetAndMetadata> takeDecidedOffsets() {
    decided.keySet().removeIf(partition -> partitions.state(partition) == null);
    Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(decided);
    decided.clear();
    return offsets;
  }

  void applyResults() {
    PendingBatch oldest = pending.peek();
    while (oldest != null && oldest.result().isDone()) {
      pending.remove();
      apply(oldest);
      oldest = pending.peek();
    }
  }

  private void apply(PendingBatch batch) {
    BatchResult result;
    try {
      result = LedgerThread.result(batch.result());
    } catch (LedgerException e) {
      // The batch may have been committed; the positions will show it.
      List<TopicPartition> open =
          batch.parts().stream().filter(this::isCurrent).map(PartitionBatch::partition).toList();
      if (!open.isEmpty()) {
        partitions.forget(open);
        failed.accept(e);
      }
      return;
    }
    if (!result.committed().isEmpty()) {
      succeeded.run();
    }
    result.committed().forEach(this::apply);
    dropFenced(result.fenced());
  }

  /** Whether the state of the partition is still the one that the batch was submitted in. */
  private boolean isCurrent(PartitionBatch part) {
    return partitions.epoch(part.partition()) == part.epoch();
  }

  private void apply(BatchResult.Committed committed) {
    PartitionBatch part = committed.part();
    TopicPartition partition = part.partition();
    decided.put(partition, new OffsetAndMetadata(committed.next()));
    BatchResult.Full full = committed.waitsAt();
    if (!isCurrent(part)) {
      return;
    }
    if (full != null) {
      partitions.waitForRoom(
          partition,
          new WaitingForRoom(
              part.advance().partition(), full.record(), full.budget(), Instant.now()));
    } else if (partitions.state(partition) instanceof WaitingForRoom waiting) {
      partitions.roomFound(partition, waiting, committed.next());
    }
  }

  private void dropFenced(List<PartitionBatch> fenced) {
    // Records behind a failed or held batch are always rejected; that is not worth a warning.
    List<TopicPartition> lost =
        fenced.stream()
            .filter(part -> isCurrent(part) || partitions.state(part.partition()) == null)
            .map(PartitionBatch::partition)
            .toList();
    if (!lost.isEmpty()) {
      LOG.warn("another process has moved the positions of {}: dropping their records", lost);
      stats.fences.add(lost.size());
      partitions.forget(lost);
    }
  }

  /** Waits until all submitted batches are committed or rolled back. */
  void awaitAll() {
    PendingBatch newest = pending.peekLast();
    if (newest != null && !LedgerThread.endsWithin(newest.result(), DECISION_LIMIT)) {
      LOG.error(
          "a batch has not ended within {}; the position check keeps its records from being decided twice",
          DECISION_LIMIT);
      return;
    }
    applyResults();
  }
}
