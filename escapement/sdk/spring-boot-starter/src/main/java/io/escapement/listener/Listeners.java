package io.escapement.listener;

import io.escapement.config.ConfigException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;

/** Finds the listeners of this process, also those that are registered after its start. */
public final class Listeners {

  private final ApplicationContext context;
  private final Map<Listener, ListenerDeserializers> deserializers = new ConcurrentHashMap<>();

  public Listeners(ApplicationContext context) {
    this.context = context;
  }

  /** Prepares the listeners with this error handler. Fails the start if one can't be retried. */
  public void requireSupported(CommonErrorHandler handler) {
    for (Listener listener : all()) {
      if (listener.container() instanceof AbstractMessageListenerContainer<?, ?> container
          && handler.equals(container.getCommonErrorHandler())) {
        Optional<String> refusal = listener.refusal();
        if (refusal.isPresent()) {
          throw new ConfigException(refusal.get());
        }
        listener.topics().forEach(topic -> require(listener.name(), topic, 0));
        listener.watch();
      }
    }
  }

  /** Throws a {@link ConfigException} unless exactly one listener matches. */
  Listener require(ListenerName name, String topic, int partition) {
    List<Listener> found =
        all().stream()
            .filter(one -> one.name().equals(name))
            .filter(one -> name.id() != null || one.reads(topic, partition))
            .toList();
    if (found.isEmpty()) {
      throw new ConfigException(
          "this process lacks %s for the topic %s; declare it in every instance, as a @KafkaListener or a container bean"
              .formatted(name, topic));
    }
    if (found.size() > 1) {
      throw new ConfigException(
          "%s exists %d times for the topic %s, so a retry can't find it; give each its own id"
              .formatted(name, found.size(), topic));
    }
    return found.getFirst();
  }

  private List<Listener> all() {
    return Stream.concat(
            context
                .getBeansOfType(KafkaListenerEndpointRegistry.class, false, false)
                .values()
                .stream()
                .flatMap(registry -> registry.getListenerContainers().stream()),
            context.getBeansOfType(MessageListenerContainer.class, false, false).values().stream())
        .filter(AbstractMessageListenerContainer.class::isInstance)
        .distinct()
        .map(Listener::new)
        .toList();
  }

  /** They are kept, because they may cache schemas. */
  ListenerDeserializers deserializers(Listener listener) {
    return deserializers.computeIfAbsent(listener, ListenerDeserializers::new);
  }

  public void close() {
    deserializers.values().forEach(ListenerDeserializers::close);
  }
}
