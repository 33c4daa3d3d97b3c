package io.escapement.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * What is on the topics: each request must have exactly one receipt.
 *
 * @param requests records of the requests topic
 * @param decided how many of them have a receipt
 * @param receipts how many receipts there are for them
 */
record ReceiptTally(long requests, int decided, int receipts) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Reads all receipts that exist now. */
  static ReceiptTally read(Map<String, String> kafka, TopicNames topics) {
    Map<String, Object> properties = new HashMap<>(kafka);
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      long requests =
          consumer.endOffsets(partitions(consumer, topics.requests())).values().stream()
              .mapToLong(offset -> offset)
              .sum();
      Map<TopicPartition, Long> end = consumer.endOffsets(partitions(consumer, topics.receipts()));
      consumer.assign(end.keySet());
      consumer.seekToBeginning(end.keySet());
      Set<String> decided = new HashSet<>();
      int receipts = 0;
      while (end.entrySet().stream().anyMatch(e -> consumer.position(e.getKey()) < e.getValue())) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
          JsonNode receipt = JSON.readTree(record.value());
          if (receipt.path("topic").asText().equals(topics.requests())) {
            receipts++;
            decided.add(receipt.path("partition") + "-" + receipt.path("offset"));
          }
        }
      }
      return new ReceiptTally(requests, decided.size(), receipts);
    } catch (IOException e) {
      throw new UncheckedIOException("a receipt can't be read", e);
    }
  }

  private static List<TopicPartition> partitions(KafkaConsumer<?, ?> consumer, String topic) {
    return consumer.partitionsFor(topic).stream()
        .map(info -> new TopicPartition(topic, info.partition()))
        .toList();
  }
}
