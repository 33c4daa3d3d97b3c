package io.escapement.views;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;

/**
 * Keeps the views from skipping events at their first start. Kafka Streams searches each partition
 * for a recent record. If it finds none, it seeks to the end, past records that arrived since the
 * search. This consumer reads the end offset before it searches, and returns that instead. {@code
 * FirstStartKafkaTest} fails if a new Kafka Streams bypasses this.
 */
final class ViewsClients extends DefaultKafkaClientSupplier {

  @Override
  public Consumer<byte[], byte[]> getConsumer(Map<String, Object> config) {
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer()) {
      @Override
      public Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(
          Map<TopicPartition, Long> times) {
        Map<TopicPartition, Long> ends = endOffsets(times.keySet());
        Map<TopicPartition, OffsetAndTimestamp> found = new HashMap<>(super.offsetsForTimes(times));
        ends.forEach(
            (partition, end) -> found.putIfAbsent(partition, new OffsetAndTimestamp(end, 0)));
        return found;
      }
    };
  }
}
