package io.escapement.listener;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.listener.adapter.HandlerAdapter;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.kafka.support.TopicPartitionOffset;

/** A listener's container, with its configuration. */
record Listener(MessageListenerContainer container) {

  ListenerName name() {
    return ListenerName.of(container);
  }

  ContainerProperties properties() {
    return container.getContainerProperties();
  }

  /** Empty if it has a pattern or fixed partitions. */
  List<String> topics() {
    String[] topics = properties().getTopics();
    return topics == null ? List.of() : List.of(topics);
  }

  boolean reads(String topic, int partition) {
    TopicPartitionOffset[] fixed = properties().getTopicPartitions();
    if (fixed != null) {
      return Arrays.stream(fixed)
          .anyMatch(one -> one.getTopic().equals(topic) && one.getPartition() == partition);
    }
    Pattern pattern = properties().getTopicPattern();
    return pattern == null ? topics().contains(topic) : pattern.matcher(topic).matches();
  }

  /** Spring has no getter for it. */
  ConsumerFactory<?, ?> factory() {
    return (ConsumerFactory<?, ?>) Objects.requireNonNull(field(container, "consumerFactory"));
  }

  /** Its getter is not public in Spring Kafka 3. */
  @SuppressWarnings("unchecked") // It takes what the container's deserializers return.
  @Nullable RecordInterceptor<Object, Object> interceptor() {
    return (RecordInterceptor<Object, Object>) field(container, "recordInterceptor");
  }

  /** A copy of the factory's settings, with the listener's overrides. */
  Map<String, Object> consumerSettings() {
    Map<String, Object> settings = new HashMap<>(factory().getConfigurationProperties());
    Properties own = properties().getKafkaConsumerProperties();
    own.stringPropertyNames().forEach(name -> settings.put(name, own.getProperty(name)));
    own.forEach((name, value) -> settings.put(name.toString(), value));
    return settings;
  }

  /** The user's listener or its adapter, without filters around it. */
  Object target() {
    Object target = Objects.requireNonNull(properties().getMessageListener());
    while (target instanceof DelegatingMessageListener<?> wrapper) {
      target = wrapper.getDelegate();
    }
    return target;
  }

  /** Spring's adapter of a {@code @KafkaListener}, also behind the container's advice chain. */
  private @Nullable MessagingMessageListenerAdapter<?, ?> adapter() {
    Object target = target();
    return Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(target), target)
            instanceof MessagingMessageListenerAdapter<?, ?> adapter
        ? adapter
        : null;
  }

  /** Spring has no getter for it. */
  private static @Nullable HandlerAdapter handler(@Nullable Object adapter) {
    return adapter == null ? null : (HandlerAdapter) field(adapter, "handlerMethod");
  }

  /** Puts an {@link AwaitingHandler} around the method of a {@code @KafkaListener}, once. */
  void watch() {
    MessagingMessageListenerAdapter<?, ?> adapter = adapter();
    HandlerAdapter handler = handler(adapter);
    if (adapter != null && handler != null && !(handler instanceof AwaitingHandler)) {
      adapter.setHandlerMethod(AwaitingHandler.around(handler));
    }
  }

  /**
   * Whether this thread has just delivered a record with success, so that a failure came from a
   * later step. False if the application wraps the listener: a wrapper that fails may undo the
   * work.
   */
  boolean hasSucceeded(ConsumerRecord<?, ?> record) {
    Object layer = properties().getMessageListener();
    while (layer instanceof DelegatingMessageListener<?> wrapper && isSpringsOwn(wrapper)) {
      layer = wrapper.getDelegate();
    }
    return layer != null && isSpringsOwn(layer) && AwaitingHandler.hasSucceeded(record);
  }

  private static boolean isSpringsOwn(Object layer) {
    return !AopUtils.isAopProxy(layer)
        && layer.getClass().getPackageName().equals(HandlerAdapter.class.getPackageName());
  }

  /** Why its records can't be retried, with the fix. */
  Optional<String> refusal() {
    return Optional.ofNullable(unsupportedFeature())
        .map(
            feature ->
                "%s %s, which ListenerRetries does not support; change that, or give its container another error handler"
                    .formatted(name(), feature));
  }

  private @Nullable String unsupportedFeature() {
    if (!(target() instanceof MessageListener)) {
      return "takes batches";
    }
    // The error handler runs inside the transaction, and would commit the failed call's writes.
    if (properties().getKafkaAwareTransactionManager() != null
        || field(properties(), "transactionManager") != null) {
      return "has a container with a transaction manager";
    }
    HandlerAdapter handler = handler(adapter());
    Optional<String> method =
        (handler == null ? ListenerMethods.ofImplementation(target()) : ListenerMethods.of(handler))
            .asynchronous();
    if (method.isPresent()) {
      return "is asynchronous (" + method.get() + ")";
    }
    if (properties().isAsyncAcks()
        || (target() instanceof AsyncRepliesAware replies && replies.isAsyncReplies())) {
      return "is asynchronous";
    }
    // Both commit the consumer's position, which is beyond a record that waits for the ledger.
    if (Boolean.parseBoolean(
        String.valueOf(consumerSettings().get("enable.auto.commit")).strip())) {
      return "has enable.auto.commit=true";
    }
    return properties().isFixTxOffsets() ? "has fixTxOffsets" : null;
  }

  /** Returns null if the owner has no such field. */
  static @Nullable Object field(Object owner, String name) {
    DirectFieldAccessor fields = new DirectFieldAccessor(owner);
    return fields.isReadableProperty(name) ? fields.getPropertyValue(name) : null;
  }
}
