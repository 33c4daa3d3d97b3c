package io.escapement.listener;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.ListenerUtils;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaUtils;

/** Calls a listener once, as its container would, but without a consumer. */
final class ListenerCall implements Acknowledgment {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerCall.class);

  /** Records are compared by identity. */
  private static final Set<ConsumerRecord<?, ?>> RETRIES =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /** The real consumer is not thread-safe, and its position is elsewhere. */
  @SuppressWarnings("unchecked") // It returns no records.
  private static final Consumer<Object, Object> NO_CONSUMER =
      (Consumer<Object, Object>)
          Proxy.newProxyInstance(
              Consumer.class.getClassLoader(),
              new Class<?>[] {Consumer.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "toString" -> "no consumer";
                    case "hashCode" -> 0;
                    case "equals" -> proxy.getClass().isInstance(arguments[0]);
                    default ->
                        throw new UnsupportedOperationException(
                            "a retry has no Consumer; remove the call of %s, or give the listener another error handler"
                                .formatted(method.getName()));
                  });

  private final Listener listener;
  private volatile boolean nacked;

  ListenerCall(Listener listener) {
    this.listener = listener;
  }

  /** Spring Kafka 4 passes a failure of a future to the error handler, also that of a retry. */
  static boolean isRetry(ConsumerRecord<?, ?> record) {
    return RETRIES.contains(record);
  }

  void run(ConsumerRecord<Object, Object> record) {
    RecordInterceptor<Object, Object> interceptor =
        Objects.requireNonNullElse(listener.interceptor(), (same, consumer) -> same);
    listener.watch();
    KafkaUtils.setConsumerGroupId(listener.container().getGroupId());
    try {
      interceptor.setupThreadState(NO_CONSUMER);
      intercept(interceptor, record);
    } finally {
      KafkaUtils.clearConsumerGroupId();
      afterwards("clearThreadState", () -> interceptor.clearThreadState(NO_CONSUMER));
    }
    if (nacked) {
      throw new KafkaException("the listener called nack");
    }
  }

  private void intercept(
      RecordInterceptor<Object, Object> interceptor, ConsumerRecord<Object, Object> record) {
    ConsumerRecord<Object, Object> passed = interceptor.intercept(record, NO_CONSUMER);
    ConsumerRecord<Object, Object> reported = Objects.requireNonNullElse(passed, record);
    try {
      if (passed != null) {
        deliverAndReply(passed);
      }
      afterwards("success", () -> interceptor.success(reported, NO_CONSUMER));
    } catch (Exception e) {
      afterwards("failure", () -> interceptor.failure(reported, e, NO_CONSUMER));
      throw e;
    } finally {
      afterwards("afterRecord", () -> interceptor.afterRecord(reported, NO_CONSUMER));
    }
  }

  /** Only the listener decides whether it runs again. */
  private void afterwards(String method, Runnable callback) {
    try {
      callback.run();
    } catch (Throwable e) {
      LOG.error("RecordInterceptor.{} failed in a retry of {}", method, listener.name(), e);
    }
  }

  private void deliverAndReply(ConsumerRecord<Object, Object> record) {
    RETRIES.add(record);
    try {
      deliver(record);
    } catch (RuntimeException | Error e) {
      if (!listener.hasSucceeded(record)) {
        throw e;
      }
      LOG.error("{} has succeeded in a retry, but its reply failed", listener.name(), e);
    }
  }

  private void deliver(ConsumerRecord<Object, Object> record) {
    @SuppressWarnings("unchecked") // It takes what the container's deserializers return.
    MessageListener<Object, Object> outermost =
        (MessageListener<Object, Object>)
            Objects.requireNonNull(listener.properties().getMessageListener());
    switch (ListenerUtils.determineListenerType(listener.target())) {
      case ACKNOWLEDGING_CONSUMER_AWARE -> outermost.onMessage(record, this, NO_CONSUMER);
      case ACKNOWLEDGING -> outermost.onMessage(record, this);
      case CONSUMER_AWARE -> outermost.onMessage(record, NO_CONSUMER);
      case SIMPLE -> outermost.onMessage(record);
    }
  }

  /** Does nothing, because the consumer has already moved past the record. */
  @Override
  public void acknowledge() {}

  @Override
  public void nack(Duration sleep) {
    nacked = true;
  }
}
