package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.EventLimits;
import io.escapement.event.JsonEvent;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Writes requests to Kafka as CloudEvents, with the client's producer. Thread-safe. */
final class RequestWriter {

  private static final byte[] STRUCTURED = JsonEvent.CONTENT_TYPE.getBytes(UTF_8);

  /** How long one request may block the others while its topic or the broker is unavailable. */
  private static final int LONGEST_BLOCK_MS = 5_000;

  /** The largest value, and room for its key and headers. */
  private static final int MAX_REQUEST_BYTES = EventLimits.MAX_BYTES + (1 << 20);

  private final KafkaProducer<byte[], byte[]> producer;
  private volatile boolean unreachable;

  RequestWriter(ClientConfig config) {
    int deadline = (int) Math.min(config.deadline().toMillis(), Integer.MAX_VALUE);
    Map<String, Object> properties = new HashMap<>();
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 2);
    properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    properties.putAll(config.kafka());
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, Math.min(deadline, LONGEST_BLOCK_MS));
    properties.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.clamp(deadline / 3, 1, 30_000));
    properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, deadline);
    try {
      this.producer =
          new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    } catch (KafkaException e) {
      throw ClientFailures.settings(e);
    }
  }

  /** Whether the last write reached no broker, so that the next one is likely to block. */
  boolean isUnreachable() {
    return unreachable;
  }

  /**
   * Passes a request to the producer. Fails the request if Kafka refuses it.
   *
   * @param stored is called when Kafka has stored the record
   * @return false if no broker was reached, and the request must be written again
   */
  boolean write(Pending pending, Consumer<RecordMetadata> stored) {
    try {
      Future<?> record =
          producer.send(
              record(pending),
              (at, error) -> {
                if (error == null) {
                  stored.accept(at);
                } else if (!reachedNoBroker(error)) {
                  pending.failed(error);
                }
              });
      boolean again =
          record.state() == Future.State.FAILED && reachedNoBroker(record.exceptionNow());
      unreachable = again;
      return !again;
    } catch (RuntimeException e) {
      pending.failed(e);
      return true;
    }
  }

  /** A timeout for a missing topic has a cause; one for an unreachable broker has none. */
  private static boolean reachedNoBroker(Throwable error) {
    return error instanceof TimeoutException && error.getCause() == null;
  }

  private static ProducerRecord<byte[], byte[]> record(Pending pending) {
    Request request = pending.request();
    String key = pending.recordKey();
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(
            pending.topic,
            null,
            request.isStructured() ? pending.submittedMillis : null,
            key == null ? null : key.getBytes(UTF_8),
            request.value());
    if (request.isStructured()) {
      record.headers().add("content-type", STRUCTURED);
      return record;
    }
    record.headers().add("ce_tenant", pending.tenant.getBytes(UTF_8));
    request
        .attributes()
        .forEach(
            (name, value) -> {
              if (!name.equals("tenant")) {
                String header = name.equals("datacontenttype") ? "content-type" : "ce_" + name;
                record.headers().add(header, value.getBytes(UTF_8));
              }
            });
    return record;
  }

  void close(Duration timeout) {
    producer.close(timeout);
  }
}
