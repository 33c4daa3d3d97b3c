package io.escapement.test;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * Prepares a context's listener containers before they start. Those of {@code @KafkaListener} are
 * no beans. Load it only if Spring Kafka is present.
 */
final class ListenerContainers implements SmartLifecycle {

  private final ListableBeanFactory beans;
  private final KafkaRedirect redirect;
  private final ListenerBacklog backlog;
  private volatile boolean running;

  ListenerContainers(ListableBeanFactory beans, KafkaRedirect redirect) {
    this.beans = beans;
    this.redirect = redirect;
    this.backlog = new ListenerBacklog(redirect);
  }

  static List<MessageListenerContainer> of(ListableBeanFactory beans) {
    return Stream.concat(
            beans.getBeansOfType(KafkaListenerEndpointRegistry.class).values().stream()
                .flatMap(registry -> registry.getListenerContainers().stream()),
            beans.getBeansOfType(MessageListenerContainer.class, false, false).values().stream())
        .toList();
  }

  /** See {@link ListenerBacklog#await}. */
  boolean awaitBacklog() {
    return running && backlog.await(of(beans));
  }

  @Override
  public void start() {
    for (MessageListenerContainer one : of(beans)) {
      if (one instanceof AbstractMessageListenerContainer<?, ?> container) {
        redirect.prepare(container);
      }
    }
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    backlog.close();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public int getPhase() {
    return Integer.MIN_VALUE;
  }
}
