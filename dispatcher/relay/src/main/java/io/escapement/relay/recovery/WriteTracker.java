package io.escapement.relay.recovery;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;

/**
 * Follows the records of a term, for the header of each position. {@link #stored} runs on the
 * producer's thread and {@link #addProducer} on the watch's; the rest on the thread that sends.
 */
public final class WriteTracker {

  private static final int MAX_PRODUCERS = 4;

  private final List<Long> producers = new CopyOnWriteArrayList<>();
  private final Map<String, List<Long>> next = new HashMap<>();
  private final Map<String, Integer> records = new HashMap<>();
  private final Map<TopicPartition, Long> uncommitted = new ConcurrentHashMap<>();

  WriteTracker() {}

  /** Only the topics of these partitions are followed. */
  void startAt(TopicPartition partition, long offset) {
    next.putIfAbsent(partition.topic(), new ArrayList<>());
    advance(partition, offset);
  }

  void addProducer(long id) {
    if (!producers.contains(id)) {
      producers.add(id);
      if (producers.size() > MAX_PRODUCERS) {
        producers.removeFirst();
      }
    }
  }

  List<Long> producers() {
    return List.copyOf(producers);
  }

  /** A record was added to the open transaction. */
  public void sent(String topic) {
    records.merge(topic, 1, Integer::sum);
  }

  /** The broker has acknowledged a record of the open transaction. */
  public void stored(RecordMetadata record) {
    if (record.hasOffset()) {
      uncommitted.put(new TopicPartition(record.topic(), record.partition()), record.offset() + 1);
    }
  }

  public void committed() {
    uncommitted.forEach(this::advance);
    uncommitted.clear();
    records.clear();
  }

  /** For the position, which must be the last record of the open transaction. */
  public Header header() {
    Map<String, Written.Topic> topics = new HashMap<>();
    next.forEach(
        (topic, offsets) ->
            topics.put(topic, new Written.Topic(offsets, records.getOrDefault(topic, 0))));
    return new Written(producers(), topics).toHeader();
  }

  private void advance(TopicPartition partition, long offset) {
    List<Long> offsets = next.get(partition.topic());
    if (offsets != null) {
      while (offsets.size() <= partition.partition()) {
        offsets.add(0L);
      }
      offsets.set(partition.partition(), offset);
    }
  }
}
