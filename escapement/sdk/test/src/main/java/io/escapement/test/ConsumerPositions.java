package io.escapement.test;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ConsumerPostProcessor;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;

/**
 * Notes where the consumers of listener containers are when they poll. By then the listener and its
 * error handler are done with all earlier records. Committed offsets would not tell: they stay
 * behind with manual acknowledgement, and before transaction markers.
 */
final class ConsumerPositions implements ConsumerPostProcessor<Object, Object> {

  /** A position that a consumer learns during a poll is noted only at the next. */
  private static final Duration LONGEST_POLL = Duration.ofMillis(200);

  private final Set<Watch> open = ConcurrentHashMap.newKeySet();

  /** Leaves other consumers alone, because their code may cast them to {@code KafkaConsumer}. */
  @Override
  @SuppressWarnings("unchecked") // It returns the consumer's records.
  public Consumer<Object, Object> apply(Consumer<Object, Object> consumer) {
    if (!StackWalker.getInstance().walk(all -> all.anyMatch(ConsumerPositions::startsAListener))) {
      return consumer;
    }
    Watch watch = new Watch(consumer);
    open.add(watch);
    return (Consumer<Object, Object>)
        Proxy.newProxyInstance(
            Consumer.class.getClassLoader(), new Class<?>[] {Consumer.class}, watch);
  }

  /** The group is empty for consumers without one. */
  boolean watches(String group) {
    return open.stream().anyMatch(watch -> watch.group.equals(group));
  }

  /** The offset before which the group is done with a partition; 0 if that is not known yet. */
  long of(String group, TopicPartition partition) {
    return open.stream()
        .filter(watch -> watch.group.equals(group))
        .mapToLong(watch -> watch.positions.getOrDefault(partition, 0L))
        .max()
        .orElse(0);
  }

  private static boolean startsAListener(StackWalker.StackFrame frame) {
    return frame.getClassName().startsWith(KafkaMessageListenerContainer.class.getName() + "$")
        && frame.getMethodName().equals("<init>");
  }

  private static String groupOf(Consumer<?, ?> consumer) {
    try {
      return consumer.groupMetadata().groupId();
    } catch (InvalidGroupIdException none) {
      return "";
    }
  }

  private final class Watch implements InvocationHandler {

    private final Consumer<?, ?> consumer;
    private final String group;
    private volatile Map<TopicPartition, Long> positions = Map.of();

    Watch(Consumer<?, ?> consumer) {
      this.consumer = consumer;
      this.group = groupOf(consumer);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // As that of a consumer.
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
        throws Throwable {
      if (method.getName().equals("poll") && arguments[0] instanceof Duration timeout) {
        notePositions();
        return consumer.poll(timeout.compareTo(LONGEST_POLL) < 0 ? timeout : LONGEST_POLL);
      }
      if (method.getName().equals("equals")) {
        return proxy == arguments[0];
      }
      if (method.getName().equals("close")) {
        open.remove(this);
      }
      try {
        return method.invoke(consumer, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }

    private void notePositions() {
      Map<TopicPartition, Long> now = new HashMap<>();
      // A container pauses while it holds records that its listener has yet to get.
      Set<TopicPartition> paused = consumer.paused();
      for (TopicPartition partition : consumer.assignment()) {
        now.put(partition, paused.contains(partition) ? last(partition) : position(partition));
      }
      positions = now;
    }

    private long position(TopicPartition partition) {
      try {
        return consumer.position(partition, Duration.ZERO);
      } catch (TimeoutException notYetKnown) {
        return 0;
      }
    }

    private long last(TopicPartition partition) {
      return positions.getOrDefault(partition, 0L);
    }
  }
}
