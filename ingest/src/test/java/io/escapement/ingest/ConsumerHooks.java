package io.escapement.ingest;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/** Code that runs on the thread of a real consumer, around its calls. */
interface ConsumerHooks {

  ConsumerHooks NONE = new ConsumerHooks() {};

  default void beforePoll(Consumer<byte[], byte[]> consumer) throws InterruptedException {}

  /** After a poll that brought records. */
  default void polled(ConsumerRecords<?, ?> records) throws InterruptedException {}

  /** Before offsets are committed. */
  default void committing() throws InterruptedException {}

  default void closing(CloseOptions options) {}

  /** Holds the consumer's thread after a poll that brought records, until it is released. */
  final class Frozen implements ConsumerHooks {
    final CountDownLatch polled = new CountDownLatch(1);
    final CountDownLatch release = new CountDownLatch(1);

    @Override
    public void polled(ConsumerRecords<?, ?> records) throws InterruptedException {
      polled.countDown();
      release.await();
    }
  }

  /** A wrapper that calls the hooks. */
  @SuppressWarnings("unchecked")
  default UnaryOperator<Consumer<byte[], byte[]>> wrapper() {
    return consumer ->
        (Consumer<byte[], byte[]>)
            Proxy.newProxyInstance(
                ConsumerHooks.class.getClassLoader(),
                new Class<?>[] {Consumer.class},
                (proxy, method, arguments) -> {
                  boolean poll = method.getName().equals("poll");
                  if (poll) {
                    beforePoll(consumer);
                  }
                  if (method.getName().equals("commitAsync")) {
                    committing();
                  }
                  if (arguments != null && arguments[0] instanceof CloseOptions options) {
                    closing(options);
                  }
                  try {
                    Object answer = method.invoke(consumer, arguments);
                    if (poll && answer instanceof ConsumerRecords<?, ?> some && !some.isEmpty()) {
                      polled(some);
                    }
                    return answer;
                  } catch (InvocationTargetException e) {
                    throw e.getCause();
                  }
                });
  }
}
