package io.escapement.ingest.partition;

import io.escapement.ingest.read.PollBudget;
import io.escapement.ledger.PartitionKey;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices topics that were deleted and created again.
 *
 * <p>A consumer learns a new topic id only with a metadata update, which it reports to its
 * deserializers. This class is the key deserializer, so that topic ids are looked up only after an
 * update and not for every batch.
 */
public final class TopicWatch implements Deserializer<byte[]>, ClusterResourceListener {

  private static final Logger LOG = LoggerFactory.getLogger(TopicWatch.class);

  private final TopicLookup topics;
  private final PollBudget budget;
  private final AtomicLong updates = new AtomicLong();
  private long checkedUpdates = -1;

  public TopicWatch(TopicLookup topics, PollBudget budget) {
    this.topics = topics;
    this.budget = budget;
  }

  @Override
  public byte @Nullable [] deserialize(String topic, Headers headers, @Nullable ByteBuffer key) {
    return budget.key(key);
  }

  @Override
  public byte @Nullable [] deserialize(String topic, byte @Nullable [] data) {
    throw new UnsupportedOperationException("records are read from buffers");
  }

  @Override
  public void onUpdate(@Nullable ClusterResource clusterResource) {
    updates.incrementAndGet();
  }

  /** Forgets the positions of partitions whose topic id has changed. */
  public void check(Partitions partitions) {
    long seen = updates.get();
    if (seen == checkedUpdates) {
      return;
    }
    Map<TopicPartition, PartitionKey> known = partitions.keys();
    if (!known.isEmpty()) {
      Map<TopicPartition, PartitionKey> current = topics.keys(known.keySet());
      Set<TopicPartition> changed = new HashSet<>(known.keySet());
      changed.removeIf(one -> Objects.equals(known.get(one), current.get(one)));
      if (!changed.isEmpty()) {
        LOG.warn("deleted or created again, reading the positions again: {}", changed);
        partitions.forget(changed);
      }
    }
    checkedUpdates = seen;
  }
}
