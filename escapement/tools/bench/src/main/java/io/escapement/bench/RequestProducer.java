package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.config.Key;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Sends requests for alternating partitions and tenants. Not thread-safe. */
final class RequestProducer implements AutoCloseable {

  private static final byte[] SPEC_VERSION = bytes("1.0");
  private static final byte[] CONTENT_TYPE = bytes("application/octet-stream");
  private static final byte[] SOURCE = bytes(BenchInstance.SOURCE);
  private static final byte[] KIND = bytes(BenchHandler.KIND);

  private final KafkaProducer<byte[], byte[]> producer;
  private final String topic;
  private final int partitions;
  private final byte[][] tenants;
  private final byte[] value;
  private int sent;
  private volatile @Nullable Exception failure;

  RequestProducer(BenchInstance instance, int tenants, int valueBytes, int lingerMillis) {
    Map<String, Object> properties = new HashMap<>(instance.config().kafkaClient());
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.LINGER_MS_CONFIG, lingerMillis);
    properties.put(ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024);
    properties.put(ProducerConfig.CLIENT_ID_CONFIG, CpuMeter.LOAD + UUID.randomUUID());
    this.producer =
        new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    this.topic = instance.names().requests();
    this.partitions = instance.config().number(Key.TOPICS_PARTITIONS);
    this.tenants = new byte[tenants][];
    for (int t = 0; t < tenants; t++) {
      this.tenants[t] = bytes(BenchInstance.tenant(t));
    }
    this.value = bytes("x".repeat(valueBytes));
  }

  void send(int count, IntFunction<String> id) {
    for (int i = 0; i < count; i++) {
      send(id.apply(i));
    }
  }

  void send(String id) {
    send(request(id, KIND, sent++));
  }

  void send(String id, String kind) {
    send(request(id, bytes(kind), sent++));
  }

  /**
   * Requests with the same key have the same subject, tenant and partition.
   *
   * @param due null: now
   */
  void send(String id, String kind, int key, @Nullable Instant due) {
    ProducerRecord<byte[], byte[]> record = request(id, bytes(kind), key);
    record.headers().add("ce_subject", bytes("key-" + key));
    if (due != null) {
      record.headers().add("ce_dueat", bytes(due.toString()));
    }
    send(record);
  }

  /** The number chooses the tenant and the partition. */
  private ProducerRecord<byte[], byte[]> request(String id, byte[] kind, int number) {
    byte[] idBytes = bytes(id);
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(topic, number % partitions, idBytes, value);
    Headers headers = record.headers();
    headers.add("ce_specversion", SPEC_VERSION);
    headers.add("ce_id", idBytes);
    headers.add("ce_source", SOURCE);
    headers.add("ce_type", kind);
    headers.add("ce_tenant", tenants[number % tenants.length]);
    headers.add("content-type", CONTENT_TYPE);
    return record;
  }

  private void send(ProducerRecord<byte[], byte[]> record) {
    var _ =
        producer.send(
            record,
            (metadata, error) -> {
              if (error != null) {
                failure = error;
              }
            });
  }

  /** Waits until all requests are in Kafka. */
  void finish() {
    producer.flush();
    Exception refused = failure;
    if (refused != null) {
      throw new CommandFailure("Kafka refused a request: " + refused.getMessage(), refused);
    }
  }

  @Override
  public void close() {
    producer.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
