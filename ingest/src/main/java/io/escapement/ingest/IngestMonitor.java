package io.escapement.ingest;

import io.escapement.ingest.IngestHealth.State;
import io.escapement.ingest.decide.IngestStats;
import io.escapement.ingest.partition.PartitionState;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Texts;
import io.escapement.ledger.operations.ProgressWatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Publishes the state of the loop: the loop's thread writes, any thread reads. Ingest is reported
 * as WAITING if it makes no progress.
 */
final class IngestMonitor {

  /** The time without progress that counts as a stall. A single failure is reported for less. */
  static final Duration STALL = Duration.ofSeconds(15);

  /** With a longer delay, somebody should look. */
  private static final long LATE_MILLIS = 30_000;

  private final IngestStats stats;
  private final KafkaContact kafka;
  private final DeniedReads denials;
  private final ProgressWatch batches;
  private volatile State state = State.RUNNING;
  private volatile String lastError = "";
  private volatile boolean busy;
  private volatile int partitions;
  private volatile int waiting;
  private volatile long unread;
  private volatile Map<TopicPartition, PartitionKey> keys = Map.of();
  private volatile Map<String, String> held = Map.of();
  private volatile Map<String, String> stopped = Map.of();

  IngestMonitor(
      IngestStats stats, KafkaContact kafka, DeniedReads denials, LongSupplier nanoClock) {
    this.stats = stats;
    this.kafka = kafka;
    this.denials = denials;
    this.batches = new ProgressWatch(STALL, nanoClock);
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

  /**
   * Returns the report for the ledger, which knows held and stopped partitions already.
   *
   * @param cantDecideEnqueued whether the job that decides enqueued requests fails
   * @param otherTroubles those of the jobs and of commands, which don't affect the state
   */
  ProcessReport report(boolean cantDecideEnqueued, List<String> otherTroubles) {
    IngestHealth health = health();
    Optional<String> away = kafka.trouble();
    DeniedReads.Troubles denied = denials.troubles();
    List<String> own = troubles(health);
    boolean stalled = batches.isStalled(isBusy() || cantDecideEnqueued, health.batches());
    boolean blocked = away.isPresent() || denied.blocking();
    if (stalled && !blocked && !cantDecideEnqueued && own.isEmpty()) {
      own.add(
          "PostgreSQL has not decided a batch for %d s; look for locks and for a missing synchronous standby"
              .formatted(STALL.toSeconds()));
    }
    State reported = health.state();
    boolean runs = reported == State.RUNNING || reported == State.DEGRADED;
    if (runs && (stalled || blocked)) {
      reported = State.WAITING;
    } else if (runs && !denied.lines().isEmpty()) {
      reported = State.DEGRADED;
    }
    return ProcessReport.of(
        reported.name(),
        health.partitions(),
        Stream.of(away.stream().toList(), denied.lines(), own, otherTroubles)
            .flatMap(List::stream)
            .toList());
  }

  private static List<String> troubles(IngestHealth health) {
    List<String> troubles = new ArrayList<>();
    if (health.state() == State.WAITING
        ? !health.lastError().isEmpty()
        : health.state() == State.DEGRADED && health.stoppedPartitions().isEmpty()) {
      troubles.add(health.lastError());
    }
    if (health.unreadRecords() > 0 && health.delayMillis() > LATE_MILLIS) {
      troubles.add(
          "requests are decided %d s late, and %d records wait in Kafka; run more ingest processes"
              .formatted(health.delayMillis() / 1_000, health.unreadRecords()));
    }
    return troubles;
  }

  /** Whether the loop fails or has open batches. */
  boolean isBusy() {
    return busy;
  }

  /** Whether the loop has a partition, and it is not stopped. */
  boolean owns(PartitionKey key) {
    TopicPartition partition = new TopicPartition(key.topic(), key.partition());
    return key.equals(keys.get(partition)) && !stopped.containsKey(partition.toString());
  }

  void update(Partitions owned, boolean failing, boolean deciding) {
    busy = failing || deciding;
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
    state = failing || !stopped.isEmpty() ? State.DEGRADED : State.RUNNING;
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
    state = State.DEGRADED;
  }

  /** The loop has left the group, during an outage or permanently. */
  void left(State now) {
    partitions = 0;
    waiting = 0;
    held = Map.of();
    stopped = Map.of();
    state = now;
  }
}
