package io.escapement.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the partitions that the {@link AnswerReader} reads. If Kafka denies the pressure or the
 * outcomes, that topic is left out until the next refresh, so that receipts still arrive.
 *
 * <p>Only {@link #outcomesDenial} may be called from other threads than the consumer's.
 */
final class AnswerTopics {

  private static final System.Logger LOG = System.getLogger(EscapementClient.class.getName());

  /** Budgets in use are reported every ten seconds. */
  private static final Duration PRESSURE_LOOK_BACK = Duration.ofSeconds(15);

  private interface FirstOffsets {
    Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions);
  }

  private final Consumer<byte[], byte[]> consumer;
  private final String receipts;
  private final String outcomes;
  private final String pressure;
  private boolean outcomesWanted;
  private boolean warned;
  private volatile @Nullable String outcomesDenial;

  AnswerTopics(
      Consumer<byte[], byte[]> consumer, String receipts, String outcomes, String pressure) {
    this.consumer = consumer;
    this.receipts = receipts;
    this.outcomes = outcomes;
    this.pressure = pressure;
  }

  void connect() {
    if (!add(receipts, consumer::endOffsets)) {
      throw new IllegalStateException(
          "Kafka has no topic " + receipts + "; run escapement migrate, or correct the prefix");
    }
    add(pressure, this::recent);
  }

  void addOutcomes() {
    outcomesWanted = true;
    add(outcomes, consumer::endOffsets);
  }

  /** Adds new partitions, and tries the topics again that were denied. */
  void refresh() {
    add(receipts, consumer::beginningOffsets);
    add(pressure, consumer::endOffsets);
    if (outcomesWanted
        && add(
            outcomes, outcomesDenial == null ? consumer::beginningOffsets : consumer::endOffsets)) {
      outcomesDenial = null;
    }
  }

  ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      return consumer.poll(timeout);
    } catch (TopicAuthorizationException e) {
      if (e.unauthorizedTopics().isEmpty()) {
        throw e;
      }
      e.unauthorizedTopics().forEach(this::denied);
      return ConsumerRecords.empty();
    }
  }

  /** Null unless Kafka denies reading the outcomes. */
  @Nullable String outcomesDenial() {
    return outcomesDenial;
  }

  /** Reads the partitions that are not read yet; returns false if it is missing or denied. */
  private boolean add(String topic, FirstOffsets start) {
    List<PartitionInfo> found;
    try {
      found = consumer.partitionsFor(topic);
    } catch (TopicAuthorizationException e) {
      denied(topic);
      return false;
    }
    Set<TopicPartition> all = new HashSet<>(consumer.assignment());
    List<TopicPartition> more = new ArrayList<>();
    for (PartitionInfo one : found == null ? List.<PartitionInfo>of() : found) {
      TopicPartition partition = new TopicPartition(topic, one.partition());
      if (all.add(partition)) {
        more.add(partition);
      }
    }
    if (!more.isEmpty()) {
      Map<TopicPartition, Long> offsets = start.offsets(more);
      consumer.assign(all);
      offsets.forEach(consumer::seek);
    }
    return found != null && !found.isEmpty();
  }

  private void denied(String topic) {
    String denial = ClientFailures.denial("Read", topic);
    if (topic.equals(receipts)) {
      throw new TopicAuthorizationException(denial, Set.of(topic));
    }
    consumer.assign(
        consumer.assignment().stream().filter(one -> !one.topic().equals(topic)).toList());
    if (topic.equals(outcomes)) {
      outcomesDenial = denial;
    } else if (!warned) {
      warned = true;
      LOG.log(Level.WARNING, "requests are not paced: " + denial);
    }
  }

  private Map<TopicPartition, Long> recent(Collection<TopicPartition> partitions) {
    long since = System.currentTimeMillis() - PRESSURE_LOOK_BACK.toMillis();
    Map<TopicPartition, Long> times = new HashMap<>();
    partitions.forEach(partition -> times.put(partition, since));
    Map<TopicPartition, Long> offsets = consumer.endOffsets(partitions);
    Map<TopicPartition, OffsetAndTimestamp> found = consumer.offsetsForTimes(times);
    for (TopicPartition partition : partitions) {
      OffsetAndTimestamp at = found.get(partition);
      if (at != null) {
        offsets.put(partition, at.offset());
      }
    }
    return offsets;
  }
}
