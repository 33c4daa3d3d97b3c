package io.escapement.bench.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The Kafka clients of a program that Escapement's pipeline is compared with. They have Kafka's
 * defaults: the producer waits for all replicas, and a poll commits the offsets of earlier ones.
 */
public final class BaselineClients implements AutoCloseable {

  private final TopicNames topics;
  private final BooleanSupplier stopped;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final KafkaProducer<byte[], byte[]> producer;

  public BaselineClients(Map<String, String> kafka, TopicNames topics, BooleanSupplier stopped) {
    DbScheduler.logOnlyWarnings();
    this.topics = topics;
    this.stopped = stopped;
    Map<String, Object> properties = new HashMap<>(kafka);
    producer =
        new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    // The name of ingest's group, so that the same ACLs apply.
    properties.put(ConsumerConfig.GROUP_ID_CONFIG, topics.prefix() + "-ingest");
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of(topics.requests()));
  }

  boolean isStopped() {
    return stopped.getAsBoolean();
  }

  ConsumerRecords<byte[], byte[]> poll() {
    return consumer.poll(Duration.ofSeconds(1));
  }

  static String job(ConsumerRecord<byte[], byte[]> request) {
    return new String(request.headers().lastHeader("ce_id").value(), UTF_8);
  }

  Future<RecordMetadata> sendOutcome(String job) {
    byte[] value = ("{\"id\":\"" + job + "\",\"state\":\"DONE\"}").getBytes(UTF_8);
    return producer.send(new ProducerRecord<>(topics.outcomes(), job.getBytes(UTF_8), value));
  }

  void flush() {
    producer.flush();
  }

  @Override
  public void close() {
    try (producer) {
      consumer.close();
    }
  }
}
