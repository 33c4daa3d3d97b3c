package io.escapement.listener;

import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.adapter.DelegatingInvocableHandler;
import org.springframework.kafka.listener.adapter.HandlerAdapter;
import org.springframework.kafka.listener.adapter.InvocationResult;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ClassUtils;

/**
 * Calls a {@code @KafkaListener} method for its consumer and for retries, and notes its success.
 *
 * <p>A declared type such as {@code Object} can hide a future. Spring would commit the offset at
 * once, and report a failure later or never. So this waits for it.
 */
final class AwaitingHandler extends HandlerAdapter {

  private static final ClassLoader SPRING = HandlerAdapter.class.getClassLoader();
  private static final String MONO_NAME = "reactor.core.publisher.Mono";
  private static final @Nullable Class<?> MONO =
      ClassUtils.isPresent(MONO_NAME, SPRING)
          ? ClassUtils.resolveClassName(MONO_NAME, SPRING)
          : null;

  private static final ThreadLocal<WeakReference<Object>> SUCCEEDED = new ThreadLocal<>();

  private final HandlerAdapter original;

  private AwaitingHandler(HandlerAdapter original, InvocableHandlerMethod method) {
    super(method);
    this.original = original;
  }

  private AwaitingHandler(HandlerAdapter original, DelegatingInvocableHandler methods) {
    super(methods);
    this.original = original;
  }

  static AwaitingHandler around(HandlerAdapter original) {
    return Listener.field(original, "delegatingHandler") instanceof DelegatingInvocableHandler all
        ? new AwaitingHandler(original, all)
        : new AwaitingHandler(
            original,
            (InvocableHandlerMethod)
                Objects.requireNonNull(Listener.field(original, "invokerHandlerMethod")));
  }

  /** Whether this thread's last call of a method was for this very object, and has succeeded. */
  @SuppressWarnings("ReferenceEquality")
  static boolean hasSucceeded(ConsumerRecord<?, ?> record) {
    WeakReference<Object> last = SUCCEEDED.get();
    return last != null && last.get() == record;
  }

  /** Spring passes the record as the first argument. */
  @Override
  public @Nullable Object invoke(Message<?> message, @Nullable Object... arguments)
      throws Exception {
    SUCCEEDED.remove();
    Object result = await(original.invoke(message, arguments));
    SUCCEEDED.set(new WeakReference<>(arguments[0]));
    return result;
  }

  private static @Nullable Object await(@Nullable Object result) throws Exception {
    if (result instanceof InvocationResult wrapped) {
      Object value = await(wrapped.result());
      return value == null
          ? null
          : new InvocationResult(value, wrapped.sendTo(), wrapped.messageReturnType());
    }
    Future<?> future = asFuture(result);
    if (future == null) {
      return result;
    }
    try {
      return await(future.get());
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private static @Nullable Future<?> asFuture(@Nullable Object result)
      throws ReflectiveOperationException {
    if (result instanceof CompletionStage<?> stage) {
      return stage.toCompletableFuture();
    }
    if (MONO != null && MONO.isInstance(result)) {
      return (Future<?>) MONO.getMethod("toFuture").invoke(result);
    }
    return result instanceof Future<?> future ? future : null;
  }
}
