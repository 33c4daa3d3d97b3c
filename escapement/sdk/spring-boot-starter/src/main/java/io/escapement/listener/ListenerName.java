package io.escapement.listener;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * Identifies a listener across deployments: by its group, and its id or else the record's topic.
 * Spring's generated ids depend on the order of beans, so they don't count.
 */
public record ListenerName(@Nullable String id, @Nullable String group) {

  private static final String GENERATED =
      "org.springframework.kafka.KafkaListenerEndpointContainer#";

  static ListenerName of(MessageListenerContainer container) {
    String id = container.getListenerId();
    return new ListenerName(id.startsWith(GENERATED) ? null : id, container.getGroupId());
  }

  @Override
  public String toString() {
    return "the listener"
        + (id == null ? "" : " '" + id + "'")
        + (group == null || group.equals(id) ? "" : " of the group '" + group + "'");
  }
}
