package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ingest.partition.PartitionState;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Texts;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Publishes the state of the loop: the loop's thread writes, any thread reads. */
final class IngestMonitor {

  private final IngestStats stats;
  private volatile IngestHealth.State state = IngestHealth.State.RUNNING;
  private volatile String lastError = "";
  private volatile int partitions;
  private volatile int waiting;
  private volatile long unread;
  private volatile Map<TopicPartition, PartitionKey> keys = Map.of();
  private volatile Map<String, String> held = Map.of();
  private volatile Map<String, String> stopped = Map.of();

  IngestMonitor(IngestStats stats) {
    this.stats = stats;
  }

  IngestHealth health() {
    return new IngestHealth(
        state,
        lastError,
        stats.decisions(),
        stats.batches.sum(),
        stats.fences.sum(),
        stats.failures.sum(),
        stats.isolatedRecords.sum(),
        partitions,
        waiting,
        held,
        stopped,
        unread,
        stats.latestDelayMillis());
  }

  boolean owns(PartitionKey key) {
    TopicPartition partition = new TopicPartition(key.topic(), key.partition());
    return key.equals(keys.get(partition)) && !stopped.containsKey(partition.toString());
  }

  void update(Partitions owned, boolean failing) {
    keys = owned.keys();
    partitions = owned.count();
    waiting = owned.all(PartitionState.PositionUnknown.class).size();
    held =
        describe(
            owned.all(PartitionState.WaitingForRoom.class),
            wait ->
                "offset %d waits for room (%s) since %s"
                    .formatted(wait.record().offset(), wait.budget().wireName(), wait.since()));
    stopped = describe(owned.all(PartitionState.Stopped.class), PartitionState.Stopped::reason);
    state =
        failing || !stopped.isEmpty() ? IngestHealth.State.DEGRADED : IngestHealth.State.RUNNING;
  }

  private static <S> Map<String, String> describe(
      Map<TopicPartition, S> states, Function<S, String> text) {
    return states.entrySet().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                one -> one.getKey().toString(), one -> text.apply(one.getValue())));
  }

  void setUnread(long records) {
    unread = records;
  }

  void failed(Throwable failure) {
    stats.failures.increment();
    lastError = Texts.oneLine(failure);
    state = IngestHealth.State.DEGRADED;
  }

  void waitsForLedger() {
    partitions = 0;
    waiting = 0;
    held = Map.of();
    stopped = Map.of();
    state = IngestHealth.State.WAITING;
  }

  void ended(IngestHealth.State end) {
    partitions = 0;
    waiting = 0;
    held = Map.of();
    state = end;
  }
}
