package io.escapement.ingest;

import io.escapement.ingest.partition.PartitionState;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ingest.partition.PositionFinder;
import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.StoredPosition;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads, on the thread of the ledger, the positions of partitions and the size limit of values. A
 * lookup runs after all batches that were submitted before it, so its positions include them.
 *
 * <p>It also checks the positions of consumed partitions. A failover or a restore can set them
 * back, and an idle partition has no next batch that would show it.
 */
final class PositionLookup {

  /** A changed payload limit, or a position that went back, is noticed within this time. */
  private static final Duration LIMIT_AGE = Duration.ofSeconds(10);

  /** How often stopped partitions are checked for a new position from an operator. */
  private static final Duration STOPPED_RETRY = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(PositionLookup.class);
  private static final long UNKNOWN = -1;

  /**
   * The result of a lookup.
   *
   * @param wentBack the epochs of consumed partitions whose stored position is lower than expected
   */
  private record Answer(
      LedgerSettings settings,
      Map<TopicPartition, PartitionState> states,
      Map<TopicPartition, Long> wentBack) {}

  private record Expected(TopicPartition partition, long epoch, long position) {}

  private final Partitions partitions;
  private final LongSupplier nanoClock;
  private final TopicLookup topics;
  private final Ledger ledger;
  private final LedgerThread ledgerThread;
  private final Consumer<RuntimeException> failed;
  private @Nullable Future<Answer> pending;
  private Set<TopicPartition> asked = Set.of();
  private final Map<TopicPartition, Long> diverged = new HashMap<>();
  private int maxPayloadBytes;
  private boolean publishes;
  private long answeredNanos;
  private long stoppedAskedNanos;

  /** {@code failed} receives failures; the lookup is then repeated. */
  PositionLookup(
      Partitions partitions,
      TopicLookup topics,
      Ledger ledger,
      LedgerThread ledgerThread,
      Consumer<RuntimeException> failed,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.answeredNanos = nanoClock.getAsLong() - LIMIT_AGE.toNanos();
    this.stoppedAskedNanos = nanoClock.getAsLong();
    this.partitions = partitions;
    this.topics = topics;
    this.ledger = ledger;
    this.ledgerThread = ledgerThread;
    this.failed = failed;
  }

  /** The size limit of values; known before any partition is consumed. */
  int maxPayloadBytes() {
    return maxPayloadBytes;
  }

  /** Whether the ledger is known to have a Kafka channel. */
  boolean publishes() {
    return publishes;
  }

  /** Whether partitions wait for an answer. */
  boolean isPending() {
    return pending != null && !asked.isEmpty();
  }

  /**
   * Kafka has lost records before the positions of some partitions.
   *
   * @param ends where the logs differ from what was decided, as far as Kafka knows
   */
  void diverged(Set<TopicPartition> lost, Map<TopicPartition, OffsetAndMetadata> ends) {
    for (TopicPartition partition : lost) {
      OffsetAndMetadata end = ends.get(partition);
      diverged.put(partition, end == null ? UNKNOWN : end.offset());
    }
  }

  /** Requests missing positions, and the size limit if it is old. */
  void request() {
    if (pending != null) {
      return;
    }
    Set<TopicPartition> open =
        new HashSet<>(partitions.all(PartitionState.PositionUnknown.class).keySet());
    long now = nanoClock.getAsLong();
    if (now - stoppedAskedNanos > STOPPED_RETRY.toNanos()) {
      stoppedAskedNanos = now;
      open.addAll(partitions.all(PartitionState.Stopped.class).keySet());
    }
    if (!open.isEmpty() || now - answeredNanos >= LIMIT_AGE.toNanos()) {
      asked = open;
      Map<TopicPartition, Long> lost = Map.copyOf(diverged);
      Map<PartitionKey, Expected> expected = expectedPositions();
      pending =
          ledgerThread.submit(
              () ->
                  new Answer(
                      ledger.settings(),
                      open.isEmpty() ? Map.of() : PositionFinder.find(open, lost, topics, ledger),
                      wentBack(expected)));
    }
  }

  private Map<PartitionKey, Expected> expectedPositions() {
    Map<PartitionKey, Expected> expected = new HashMap<>();
    partitions
        .all(PartitionState.Consumed.class)
        .forEach(
            (partition, state) -> {
              Long position = state.position();
              if (position != null) {
                expected.put(
                    state.key(), new Expected(partition, partitions.epoch(partition), position));
              }
            });
    return expected;
  }

  private Map<TopicPartition, Long> wentBack(Map<PartitionKey, Expected> expected) {
    Map<PartitionKey, StoredPosition> stored =
        expected.isEmpty() ? Map.of() : ledger.positions(expected.keySet());
    Map<TopicPartition, Long> epochs = new HashMap<>();
    expected.forEach(
        (key, one) -> {
          StoredPosition position = stored.get(key);
          if (position == null || position.offset() < one.position()) {
            epochs.put(one.partition(), one.epoch());
          }
        });
    return epochs;
  }

  /**
   * Applies the answer if it has arrived. A failure does not affect partitions that are being
   * consumed.
   */
  void applyAnswer() {
    if (pending == null || !pending.isDone()) {
      return;
    }
    Future<Answer> done = pending;
    pending = null;
    try {
      Answer answer = LedgerThread.result(done);
      maxPayloadBytes = answer.settings().maxPayloadBytes();
      publishes = answer.settings().publishes();
      answeredNanos = nanoClock.getAsLong();
      // Remove them only after a successful lookup. After a failed one, the next lookup must still
      // stop these partitions.
      diverged
          .keySet()
          .removeIf(one -> answer.states().containsKey(one) || partitions.state(one) == null);
      answer.wentBack().forEach(this::readAgain);
      apply(answer.states());
    } catch (InterruptException e) {
      throw e;
    } catch (LedgerException | KafkaException e) {
      failed.accept(e);
    }
  }

  private void readAgain(TopicPartition partition, long epoch) {
    // If the epoch has changed, a failed or held batch explains the lower position.
    if (partitions.epoch(partition) == epoch) {
      LOG.warn("the ledger lacks decisions about {}; reading again from its position", partition);
      partitions.forget(Set.of(partition));
    }
  }

  private void apply(Map<TopicPartition, PartitionState> states) {
    Set<TopicPartition> missing = new HashSet<>();
    for (TopicPartition partition : asked) {
      PartitionState before = partitions.state(partition);
      PartitionState found = states.get(partition);
      boolean unknown = before instanceof PartitionState.PositionUnknown;
      if (found != null && (unknown || before instanceof PartitionState.Stopped)) {
        partitions.found(partition, found);
      } else if (found == null && unknown) {
        missing.add(partition);
      }
    }
    if (!missing.isEmpty()) {
      failed.accept(new KafkaException("Kafka does not know " + missing));
    }
  }
}
