package io.escapement.ingest.partition;

import io.escapement.ingest.partition.PartitionState.Consumed;
import io.escapement.ingest.partition.PartitionState.PositionUnknown;
import io.escapement.ingest.partition.PartitionState.Stopped;
import io.escapement.ingest.partition.PartitionState.WaitingForRoom;
import io.escapement.ledger.PartitionKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The partitions that this consumer owns. All but the {@link Consumed} ones are paused, and so are
 * those of suspended topics. Threads: only that of the consumer.
 */
public final class Partitions implements ConsumerRebalanceListener {

  private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

  /** The epoch is unique to this state; results for an older state are ignored. */
  private record Owned(PartitionState state, long epoch) {}

  private final Consumer<byte[], byte[]> consumer;
  private final Runnable beforeRevocation;
  private final Map<TopicPartition, Owned> owned = new HashMap<>();
  private final Set<String> suspended = new HashSet<>();
  private long lastEpoch;
  private boolean paused;

  /**
   * Starts without partitions.
   *
   * @param beforeRevocation waits for the batches that were submitted to the ledger; must not fail
   */
  public Partitions(Consumer<byte[], byte[]> consumer, Runnable beforeRevocation) {
    this.consumer = consumer;
    this.beforeRevocation = beforeRevocation;
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      put(partition, new PositionUnknown());
      // Without a seek, poll would use the offset committed to Kafka. Nothing is fetched from
      // offset 0, because the partition is paused.
      consumer.seek(partition, 0);
    }
    consumer.pause(partitions);
    if (!partitions.isEmpty()) {
      LOG.info("assigned {}", partitions);
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (partitions.stream().anyMatch(owned::containsKey)) {
      beforeRevocation.run();
    }
    owned.keySet().removeAll(partitions);
    if (!partitions.isEmpty()) {
      LOG.info("revoked {}", partitions);
    }
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    owned.keySet().removeAll(partitions);
    LOG.warn("lost {}: the group has removed this consumer", partitions);
  }

  /** Leaves the group, so that others get the partitions. {@code subscribe} joins it again. */
  public void leave() {
    consumer.unsubscribe();
    owned.clear();
  }

  /** The positions must be read again. */
  public void forget(Collection<TopicPartition> partitions) {
    List<TopicPartition> mine = new ArrayList<>(partitions);
    mine.retainAll(owned.keySet());
    consumer.pause(mine);
    mine.forEach(partition -> put(partition, new PositionUnknown()));
  }

  /** Stops fetching until {@link #resume}. */
  public void pause() {
    if (!paused) {
      paused = true;
      consumer.pause(all(Consumed.class).keySet());
    }
  }

  public void resume() {
    if (paused) {
      paused = false;
      fetch(all(Consumed.class).keySet());
    }
  }

  /** Stops fetching a topic until {@link #endSuspension}. Its partitions keep their states. */
  public void suspend(String topic) {
    suspended.add(topic);
    consumer.pause(consumed(topic));
  }

  public void endSuspension(String topic) {
    suspended.remove(topic);
    fetch(consumed(topic));
  }

  private List<TopicPartition> consumed(String topic) {
    return owned.keySet().stream()
        .filter(one -> one.topic().equals(topic) && state(one) instanceof Consumed)
        .toList();
  }

  private void fetch(Collection<TopicPartition> consumed) {
    if (!paused) {
      consumer.resume(consumed.stream().filter(one -> !suspended.contains(one.topic())).toList());
    }
  }

  public void waitForRoom(TopicPartition partition, WaitingForRoom waiting) {
    if (state(partition) instanceof WaitingForRoom before) {
      if (before.record().offset() == waiting.record().offset()) {
        return;
      }
    } else {
      LOG.warn(
          "{} waits at offset {} for room: {}",
          partition,
          waiting.record().offset(),
          waiting.budget().wireName());
    }
    put(partition, waiting);
    consumer.pause(List.of(partition));
  }

  /** The record that a partition waited at was decided. */
  public void roomFound(TopicPartition partition, WaitingForRoom waiting, long next) {
    LOG.info("{} has room again and continues at {}", partition, next);
    consume(partition, new Consumed(waiting.key(), next, next, null));
  }

  /** Sets the state of a partition that was not being consumed. */
  public void found(TopicPartition partition, PartitionState state) {
    if (state.equals(state(partition))) {
      return;
    }
    if (state instanceof Consumed consumed) {
      LOG.debug(
          "{} starts at {} ({})",
          partition,
          consumed.offset(),
          consumed.position() == null ? "no position yet" : "the ledger's position");
      consume(partition, consumed);
    } else if (state instanceof Stopped stopped) {
      LOG.error("partition stopped: {}", stopped.reason());
      put(partition, stopped);
    } else {
      throw new IllegalArgumentException("not a result of a lookup: " + state);
    }
  }

  private void consume(TopicPartition partition, Consumed state) {
    put(partition, state);
    // With the epoch, Kafka finds out whether it has lost the record before the offset.
    consumer.seek(
        partition, new OffsetAndMetadata(state.offset(), Optional.ofNullable(state.epoch()), ""));
    fetch(List.of(partition));
  }

  /** Moves the position past submitted records; the epoch stays. */
  public void advance(TopicPartition partition, long next) {
    owned.computeIfPresent(
        partition,
        (p, before) ->
            before.state() instanceof Consumed consumed
                ? new Owned(new Consumed(consumed.key(), next, next, null), before.epoch())
                : before);
  }

  private void put(TopicPartition partition, PartitionState state) {
    owned.put(partition, new Owned(state, ++lastEpoch));
  }

  /** Null if the partition is not owned. */
  public @Nullable PartitionState state(TopicPartition partition) {
    Owned one = owned.get(partition);
    return one == null ? null : one.state();
  }

  /** -1 if the partition is not owned. */
  public long epoch(TopicPartition partition) {
    Owned one = owned.get(partition);
    return one == null ? -1 : one.epoch();
  }

  public <S extends PartitionState> Map<TopicPartition, S> all(Class<S> kind) {
    Map<TopicPartition, S> some = new HashMap<>();
    owned.forEach(
        (partition, one) -> {
          if (kind.isInstance(one.state())) {
            some.put(partition, kind.cast(one.state()));
          }
        });
    return some;
  }

  /** The partitions whose topic ids are known. */
  public Map<TopicPartition, PartitionKey> keys() {
    Map<TopicPartition, PartitionKey> keys = new HashMap<>();
    owned.forEach(
        (partition, one) -> {
          PartitionKey key = one.state().key();
          if (key != null) {
            keys.put(partition, key);
          }
        });
    return keys;
  }

  public int count() {
    return owned.size();
  }
}
