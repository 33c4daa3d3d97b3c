package io.escapement.e2e.production;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Lets a test act at an exact point of a dispatcher's transaction. Public, because Kafka creates
 * it. The dispatcher's consumers get the same interceptors as its producers.
 */
public final class SendHook
    implements ProducerInterceptor<byte[], byte[]>, ConsumerInterceptor<byte[], byte[]> {

  /** Gets the transactional id and the record, and returns the record to send. */
  static volatile BiFunction<String, ProducerRecord<byte[], byte[]>, ProducerRecord<byte[], byte[]>>
      beforeSend = (id, record) -> record;

  /** Gets the transactional id when a record is stored. The commit waits for it to return. */
  static volatile Consumer<String> afterStore = id -> {};

  /** The topics that have stored a record. */
  static final Set<String> STORED = ConcurrentHashMap.newKeySet();

  private String transactionalId;

  @Override
  public void configure(Map<String, ?> settings) {
    transactionalId = String.valueOf(settings.get("transactional.id"));
  }

  @Override
  public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
    return beforeSend.apply(transactionalId, record);
  }

  @Override
  public void onAcknowledgement(RecordMetadata stored, Exception failure) {
    if (failure == null) {
      STORED.add(stored.topic());
      afterStore.accept(transactionalId);
    }
  }

  @Override
  public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
    return records;
  }

  @Override
  public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

  @Override
  public void close() {}
}
