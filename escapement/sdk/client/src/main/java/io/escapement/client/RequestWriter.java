package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.EventLimits;
import io.escapement.event.JsonEvent;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Writes requests to Kafka as CloudEvents, with the client's producer. Thread-safe. */
final class RequestWriter {

  private static final byte[] STRUCTURED = JsonEvent.CONTENT_TYPE.getBytes(UTF_8);

  /** How long one request may block the others while its topic or the broker is unavailable. */
  private static final int LONGEST_BLOCK_MS = 5_000;

  /** With less time left than this, a request is not worth another record. */
  private static final Duration LAST_TRY = Duration.ofSeconds(1);

  /** The largest value, and room for its key and headers. */
  private static final int MAX_REQUEST_BYTES = EventLimits.MAX_BYTES + (1 << 20);

  private final Producer<byte[], byte[]> producer;
  private final long deliveryNanos;

  /** When each record was written that the producer still has, the oldest first. */
  private final SequencedMap<Object, Long> unconfirmed = new LinkedHashMap<>();

  private volatile boolean unreachable;

  RequestWriter(ClientConfig config) {
    this(producer(config), Duration.ofMillis(deliveryMillis(config)));
  }

  /** {@code delivery} is the producer's timeout. */
  RequestWriter(Producer<byte[], byte[]> producer, Duration delivery) {
    this.producer = producer;
    this.deliveryNanos = delivery.toNanos();
  }

  private static int deliveryMillis(ClientConfig config) {
    return (int) Math.min(config.deadline().toMillis(), Integer.MAX_VALUE);
  }

  private static Producer<byte[], byte[]> producer(ClientConfig config) {
    int deadline = deliveryMillis(config);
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
      return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    } catch (KafkaException e) {
      throw ClientFailures.settings(e);
    }
  }

  /** Whether the last write reached no broker, so that the next one is likely to block. */
  boolean isUnreachable() {
    return unreachable;
  }

  /**
   * Whether the producer could give up a record of this request while there is time to send it
   * again. Its timeout starts with a batch's first record, which may be any that it still has.
   */
  boolean mayGiveUpEarly(Pending pending) {
    long oldestNanos;
    synchronized (unconfirmed) {
      oldestNanos = unconfirmed.isEmpty() ? System.nanoTime() : unconfirmed.firstEntry().getValue();
    }
    return pending.deadlineNanos - oldestNanos - deliveryNanos > LAST_TRY.toNanos();
  }

  /**
   * Passes a request to the producer. Fails the request if Kafka refuses it.
   *
   * @param stored is called when Kafka has stored the record
   * @param givenUp is called if the producer has taken the record and given it up; Kafka may have
   *     stored it. Null if the request is not to be sent again then
   * @return false if no broker was reached, and the request must be written again
   */
  boolean write(Pending pending, Consumer<RecordMetadata> stored, @Nullable Runnable givenUp) {
    Object write = new Object();
    Thread caller = Thread.currentThread();
    AtomicBoolean returned = new AtomicBoolean();
    AtomicBoolean again = new AtomicBoolean();
    synchronized (unconfirmed) {
      unconfirmed.put(write, System.nanoTime());
    }
    try {
      var _ =
          producer.send(
              record(pending),
              (at, error) -> {
                forget(write);
                // The producer calls back within send() if it does not take the record.
                boolean taken = returned.get() || !Thread.currentThread().equals(caller);
                if (error == null) {
                  stored.accept(at);
                } else if (taken && givenUp != null && error instanceof RetriableException) {
                  givenUp.run();
                } else if (!reachedNoBroker(error)) {
                  pending.failed(error);
                } else if (!taken) {
                  again.set(true);
                }
              });
      returned.set(true);
      unreachable = again.get();
      return !again.get();
    } catch (RuntimeException e) {
      forget(write);
      pending.failed(e);
      return true;
    }
  }

  private void forget(Object write) {
    synchronized (unconfirmed) {
      unconfirmed.remove(write);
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
