package io.escapement.listener;

import io.escapement.ledger.Texts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.ListenerUtils;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;

/**
 * Hands failed records to the ledger, on the consumer's thread. Until that succeeds, the container
 * keeps the record, commits nothing beyond it, and delivers it again.
 */
public abstract class HandOverErrorHandler implements CommonErrorHandler {

  private static final Logger LOG = LoggerFactory.getLogger(HandOverErrorHandler.class);
  private static final long SHORTEST_PAUSE_MILLIS = 1_000;

  /** Far below the default of {@code max.poll.interval.ms}. */
  private static final long LONGEST_PAUSE_MILLIS = 10_000;

  private final Map<Thread, RawReader> readers = new ConcurrentHashMap<>();
  private final long pauseMillis;

  protected HandOverErrorHandler(Duration backoff) {
    pauseMillis = Math.clamp(backoff.toMillis(), SHORTEST_PAUSE_MILLIS, LONGEST_PAUSE_MILLIS);
  }

  protected abstract Listeners listeners();

  /** Returns the task's id once it is committed. */
  protected abstract String store(FailedRecord failed);

  @Override
  public boolean handleOne(
      Exception thrown,
      ConsumerRecord<?, ?> record,
      Consumer<?, ?> consumer,
      MessageListenerContainer container) {
    Listener listener = new Listener(container);
    stopIfUnsupported(listener, consumer, thrown);
    listener.watch();
    if (listener.hasSucceeded(record)) {
      LOG.error("{} has succeeded, but its reply or its commit failed", listener.name(), thrown);
      return true;
    }
    if (ListenerCall.isRetry(record)) {
      LOG.error("{} failed after its retry had returned", listener.name(), thrown);
      return true;
    }
    LOG.debug("{} failed", listener.name(), thrown);
    String failure = Texts.oneLine(NestedExceptionUtils.getMostSpecificCause(thrown));
    try {
      listeners().require(listener.name(), record.topic(), record.partition());
      String id = store(FailedRecord.of(listener.name(), read(listener, record)));
      LOG.warn("{} failed, and the task {} retries the record: {}", listener.name(), id, failure);
    } catch (RuntimeException e) {
      LOG.error(
          "{} failed ({}), and stays at {}-{}@{} because the record can't be stored: {}",
          listener.name(),
          failure,
          record.topic(),
          record.partition(),
          record.offset(),
          withFix(Texts.oneLine(e)));
      pause(container);
      return false;
    }
    // In all other modes, the container commits a handled record.
    if (listener.properties().getAckMode() == AckMode.MANUAL_IMMEDIATE
        && container.getGroupId() != null) {
      consumer.commitAsync(
          Map.of(
              new TopicPartition(record.topic(), record.partition()),
              new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "")),
          listener.properties().getCommitCallback());
    }
    return true;
  }

  private static String withFix(String cause) {
    return cause.contains("data: more than")
        ? cause + "; an operator can raise p_max_payload_bytes with escapement.set_limits"
        : cause;
  }

  private ConsumerRecord<byte[], byte[]> read(Listener listener, ConsumerRecord<?, ?> record) {
    try {
      return readers
          .computeIfAbsent(Thread.currentThread(), thread -> new RawReader(listener))
          .read(record);
    } catch (RuntimeException e) {
      clearThreadState();
      throw e;
    }
  }

  /** Called if a commit fails because the consumer has left its group. */
  @Override
  public void handleRemaining(
      Exception thrown,
      List<ConsumerRecord<?, ?>> records,
      Consumer<?, ?> consumer,
      MessageListenerContainer container) {
    SeekUtils.doSeeksToBegin(records, consumer, new LogAccessor(HandOverErrorHandler.class));
    throw new KafkaException("the records are delivered again", thrown);
  }

  @Override
  public void handleBatch(
      Exception thrown,
      ConsumerRecords<?, ?> records,
      Consumer<?, ?> consumer,
      MessageListenerContainer container,
      Runnable invokeListener) {
    stopIfUnsupported(new Listener(container), consumer, thrown);
  }

  @Override
  public void handleOtherException(
      Exception thrown,
      Consumer<?, ?> consumer,
      MessageListenerContainer container,
      boolean batchListener) {
    if (thrown instanceof SerializationException) {
      LOG.error(
          "{} stays at a record that it can't read; wrap its deserializer in an ErrorHandlingDeserializer: {}",
          ListenerName.of(container),
          Texts.oneLine(thrown));
    } else {
      LOG.error("the consumer of {} failed", ListenerName.of(container), thrown);
    }
    pause(container);
  }

  /**
   * Checks containers that were not checked at the start. Only an Error stops a container without
   * committing its offsets.
   */
  private static void stopIfUnsupported(
      Listener listener, Consumer<?, ?> consumer, Exception thrown) {
    Optional<String> refusal = listener.refusal();
    if (refusal.isPresent()) {
      // With enable.auto.commit, closing the consumer would commit its positions.
      consumer.unsubscribe();
      throw new Error(refusal.get(), thrown);
    }
  }

  private void pause(MessageListenerContainer container) {
    try {
      ListenerUtils.stoppableSleep(container, pauseMillis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Called when a consumer stops. */
  @Override
  public void clearThreadState() {
    RawReader reader = readers.remove(Thread.currentThread());
    if (reader != null) {
      reader.close();
    }
  }
}
