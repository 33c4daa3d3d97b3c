package io.escapement.tasks;

import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Publishes records to Kafka after the caller's transaction has committed, now or later. A reader
 * of committed records gets each once. An operator allows the topics with {@code escapement setup
 * --topic}.
 *
 * <p>Each record is a task, and the methods work and fail like those of {@link Tasks}. The record's
 * timestamp is ignored: it gets the time at which it is sent.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public interface Publisher<K, V> {
  /** Publishes a record as soon as possible. */
  default void publish(ProducerRecord<K, V> record) {
    publish(record, TaskOptions.newId());
  }

  /**
   * Publishes a record when it is due, unless its id is known.
   *
   * @return false if the id is known with the same record; nothing new is published then
   * @throws TaskConflictException if the id is known with another record or tenant
   */
  boolean publish(ProducerRecord<K, V> record, TaskOptions options);

  /** Publishes a record under an id that may be known, and cancels the id's earlier record. */
  default void replace(ProducerRecord<K, V> record, TaskOptions options) {
    publish(record, options.replacing());
  }

  /** Cancels a record that is not published yet. */
  Cancellation cancel(Object id);

  /** A publisher for another Kafka channel than {@code kafka}. Each channel has its own ids. */
  Publisher<K, V> channel(String name);
}
