package io.escapement.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * The records on Escapement's broker that a context's listeners have yet to get through. It never
 * fails a test, which may block a listener on purpose.
 */
final class ListenerBacklog {

  private record GroupPartition(String group, TopicPartition partition) {
    @Override
    public String toString() {
      return partition + " in the group '" + group + "'";
    }
  }

  private static final System.Logger LOG = System.getLogger(ListenerBacklog.class.getName());

  /** Without progress. It includes joining a group. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final Duration CHECK = Duration.ofMillis(10);

  private final KafkaRedirect clients;
  private final Map<GroupPartition, Long> givenUp = new HashMap<>();
  private Map<GroupPartition, Long> lastEnds = Map.of();
  private @Nullable Admin admin;

  ListenerBacklog(KafkaRedirect clients) {
    this.clients = clients;
  }

  /**
   * Waits for the records that have been sent by now. Returns false if there was nothing to wait
   * for, and nothing has been sent since the last call.
   */
  synchronized boolean await(List<MessageListenerContainer> containers) {
    List<AbstractMessageListenerContainer<?, ?>> watched = new ArrayList<>();
    for (MessageListenerContainer one : containers) {
      if (one instanceof AbstractMessageListenerContainer<?, ?> container
          && container.isRunning()
          && clients.positions().watches(group(container))
          && !clients.connection(container).isEmpty()) {
        watched.add(container);
      }
    }
    if (watched.isEmpty()) {
      return false;
    }
    try {
      clients.flush();
      Map<GroupPartition, Long> before = lastEnds;
      lastEnds = endOffsets(watched);
      return awaitEnds(watched) || !lastEnds.equals(before);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | KafkaException e) {
      LOG.log(System.Logger.Level.WARNING, "the test does not wait for its listeners: " + e);
      return false;
    }
  }

  synchronized void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
      admin = null;
    }
  }

  /** Returns whether it had to wait. */
  private boolean awaitEnds(List<AbstractMessageListenerContainer<?, ?>> containers) {
    long startNanos = System.nanoTime();
    long progressNanos = startNanos;
    Map<GroupPartition, Long> behind = behind(containers);
    boolean waits = !behind.isEmpty();
    while (!behind.isEmpty()) {
      long nowNanos = System.nanoTime();
      if (nowNanos - progressNanos > PATIENCE.toNanos()
          || nowNanos - startNanos > Servers.LIMIT.toNanos()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the test goes on, although its listeners have not got through {0}",
            behind.keySet());
        behind.keySet().forEach(one -> givenUp.put(one, Objects.requireNonNull(lastEnds.get(one))));
        break;
      }
      LockSupport.parkNanos(CHECK.toNanos());
      Map<GroupPartition, Long> before = behind;
      behind = behind(containers);
      if (!behind.equals(before)) {
        progressNanos = System.nanoTime();
      }
    }
    return waits;
  }

  /** The positions to wait for. A container may stop or pause at any time. */
  private Map<GroupPartition, Long> behind(List<AbstractMessageListenerContainer<?, ?>> all) {
    Map<GroupPartition, Long> behind = new HashMap<>();
    lastEnds.forEach(
        (one, end) -> {
          long position = clients.positions().of(one.group(), one.partition());
          if (position < end
              && !end.equals(givenUp.get(one))
              && all.stream().anyMatch(container -> isReading(container, one))) {
            behind.put(one, position);
          }
        });
    return behind;
  }

  private boolean isReading(MessageListenerContainer container, GroupPartition one) {
    return container.isRunning()
        && !container.isPauseRequested()
        && !container.isPartitionPauseRequested(one.partition())
        && group(container).equals(one.group())
        && clients.positions().watches(one.group())
        && reads(container, one.partition());
  }

  /** Asks only for topics that exist, so it creates none. */
  private Map<GroupPartition, Long> endOffsets(
      List<AbstractMessageListenerContainer<?, ?>> containers)
      throws ExecutionException, InterruptedException {
    Admin broker = admin(containers.getFirst());
    List<String> topics =
        broker.listTopics().names().get().stream()
            .filter(topic -> containers.stream().anyMatch(one -> reads(one, topic)))
            .toList();
    Map<TopicPartition, OffsetSpec> partitions = new HashMap<>();
    for (TopicDescription topic : broker.describeTopics(topics).allTopicNames().get().values()) {
      for (int number = 0; number < topic.partitions().size(); number++) {
        partitions.put(new TopicPartition(topic.name(), number), OffsetSpec.latest());
      }
    }
    Map<GroupPartition, Long> ends = new HashMap<>();
    for (var end : broker.listOffsets(partitions).all().get().entrySet()) {
      for (MessageListenerContainer container : containers) {
        if (reads(container, end.getKey())) {
          ends.put(new GroupPartition(group(container), end.getKey()), end.getValue().offset());
        }
      }
    }
    return ends;
  }

  private Admin admin(AbstractMessageListenerContainer<?, ?> container) {
    if (admin == null) {
      Map<String, Object> settings = new HashMap<>(clients.connection(container));
      settings.put("request.timeout.ms", (int) PATIENCE.toMillis());
      settings.put("default.api.timeout.ms", (int) PATIENCE.toMillis());
      admin = Admin.create(settings);
    }
    return admin;
  }

  private static boolean reads(MessageListenerContainer container, TopicPartition partition) {
    TopicPartitionOffset[] fixed = container.getContainerProperties().getTopicPartitions();
    return fixed == null
        ? reads(container, partition.topic())
        : Arrays.stream(fixed).anyMatch(one -> partition.equals(one.getTopicPartition()));
  }

  private static boolean reads(MessageListenerContainer container, String topic) {
    ContainerProperties properties = container.getContainerProperties();
    TopicPartitionOffset[] fixed = properties.getTopicPartitions();
    if (fixed != null) {
      return Arrays.stream(fixed).anyMatch(one -> one.getTopic().equals(topic));
    }
    Pattern pattern = properties.getTopicPattern();
    String[] topics = properties.getTopics();
    return pattern == null
        ? topics != null && Arrays.asList(topics).contains(topic)
        : pattern.matcher(topic).matches();
  }

  private static String group(MessageListenerContainer container) {
    return Objects.requireNonNullElse(container.getGroupId(), "");
  }
}
