package io.escapement.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.config.ConfigException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import kotlin.coroutines.Continuation;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.DelegatingInvocableHandler;
import org.springframework.kafka.listener.adapter.FilteringMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.HandlerAdapter;
import org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.scheduling.annotation.Async;

/** What counts as a listener's success. No container is started; the test calls in its place. */
class ListenerCallTest {

  interface Methods {
    CompletionStage<?> stage();

    Future<?> future();

    Flow.Publisher<?> publisher();

    Object suspend(Continuation rest);

    @Async
    void async();
  }

  @Async
  static class AsyncBean implements MessageListener<Object, Object> {
    @Override
    public void onMessage(ConsumerRecord<Object, Object> record) {}
  }

  static class Shop {
    Callable<Object> work = () -> null;

    public Object receive(ConsumerRecord<?, ?> record) throws Exception {
      return work.call();
    }
  }

  private final RuntimeException closed = new IllegalStateException("the shop is closed");
  private final Shop shop = new Shop();
  private final ConsumerRecord<Object, Object> record =
      new ConsumerRecord<>("orders", 0, 7, "key", "value");
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final Listeners listeners = new Listeners(context);
  private final ConcurrentMessageListenerContainer<Object, Object> container =
      new ConcurrentMessageListenerContainer<>(
          new DefaultKafkaConsumerFactory<>(Map.of("key.deserializer", StringDeserializer.class)),
          new ContainerProperties("orders"));
  private final AtomicInteger handOvers = new AtomicInteger();
  private final HandOverErrorHandler handler =
      new HandOverErrorHandler(Duration.ZERO) {
        // The first step of a hand-over.
        @Override
        protected Listeners listeners() {
          handOvers.incrementAndGet();
          throw new IllegalStateException("the test has no ledger");
        }

        @Override
        protected String store(FailedRecord failed) {
          throw new AssertionError();
        }
      };
  private final RecordMessagingMessageListenerAdapter<Object, Object> adapter =
      new RecordMessagingMessageListenerAdapter<>(shop, method(Shop.class, "receive"));

  @ParameterizedTest
  @CsvSource({
    "stage, returns CompletionStage",
    "future, returns Future",
    "publisher, returns Publisher",
    "suspend, is a suspend function",
    "async, has @Async"
  })
  void aMethodThatReturnsBeforeItsWorkIsDoneFailsTheStart(String name, String why) {
    InvocableHandlerMethod deferred = new InvocableHandlerMethod(shop, method(Methods.class, name));
    for (HandlerAdapter methods :
        List.of(
            new HandlerAdapter(deferred),
            kafkaHandlers(List.of(receive(), deferred), null),
            kafkaHandlers(List.of(receive()), deferred))) {
      assertThatThrownBy(() -> start(methods))
          .isInstanceOf(ConfigException.class)
          .hasMessageContainingAll("is asynchronous", name + " " + why, "another error handler");
    }
  }

  @Test
  void aListenerWhoseClassIsAsyncIsRefused() {
    container.setupMessageListener(new AsyncBean());
    assertThat(new Listener(container).refusal().orElseThrow()).contains("onMessage has @Async");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @SuppressWarnings("FutureReturnValueIgnored") // The declared type hides it on purpose.
  void aFutureThatIsDeclaredAsAnObjectIsAwaited(boolean ofClass) throws Exception {
    start(ofClass ? kafkaHandlers(List.of(), receive()) : new HandlerAdapter(receive()));
    CompletableFuture<Object> result = new CompletableFuture<>();
    shop.work = () -> result;
    FutureTask<Void> retry = new FutureTask<>(this::retry, null);
    Thread thread = Thread.ofPlatform().start(retry);
    await().until(() -> retry.isDone() || result.getNumberOfDependents() > 0);

    result.completeExceptionally(closed);

    assertThatThrownBy(retry::get).hasRootCause(closed);
    thread.join();
    assertThatThrownBy(this::deliver).hasCause(closed);
    shop.work = () -> CompletableFuture.failedStage(closed);
    assertThatThrownBy(this::retry).hasCause(closed);
    shop.work = () -> CompletableFuture.completedFuture(null);
    retry();
  }

  /** Spring Kafka 4 gives a late failure to the container's error handler. */
  @Test
  void aLateFailureOfARetryMakesNoNewTask() {
    start(new HandlerAdapter(receive()));
    shop.work = this::fail;
    assertThatThrownBy(this::retry).hasCause(closed);

    assertThat(handler.handleOne(closed, record, null, container)).isTrue();
    assertThat(handOvers).hasValue(0);

    handler.handleOne(closed, new ConsumerRecord<>("orders", 0, 7, "k", "v"), null, container);
    assertThat(handOvers).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"success", "failure", "afterRecord", "clearThreadState"})
  void anInterceptorThatThrowsAfterTheListenerChangesNothing(String broken) {
    start(new HandlerAdapter(receive()));
    List<String> calls = new ArrayList<>();
    container.setRecordInterceptor(interceptor(broken, calls));

    retry();
    shop.work = this::fail;
    assertThatThrownBy(this::retry).hasCause(closed);

    assertThat(String.join(" ", calls))
        .isEqualTo("success afterRecord clearThreadState failure afterRecord clearThreadState");
  }

  @Test
  void aReplyThatCannotBeAddressedDoesNotRepeatTheListener() {
    start(new HandlerAdapter(receive()));
    adapter.setReplyTopic("!{17}");
    shop.work = () -> "reply";

    assertThatThrownBy(this::deliver)
        .isInstanceOfSatisfying(
            IllegalStateException.class,
            thrown -> assertThat(handler.handleOne(thrown, record, null, container)).isTrue());
    assertThat(handOvers).hasValue(0);
    retry();
  }

  @Test
  void aFailedCommitDoesNotRepeatTheListenerButAFailureOfTheNextRecordCounts() {
    start(new HandlerAdapter(receive()));
    deliver();
    assertThat(handler.handleOne(new TimeoutException(), record, null, container)).isTrue();
    assertThat(handOvers).hasValue(0);

    ConsumerRecord<?, ?> next = new ConsumerRecord<>("orders", 0, 8, "key", "value");
    handler.handleOne(new TimeoutException(), next, null, container);
    assertThat(handOvers).hasValue(1);
  }

  /** The advice may be a transaction that has rolled the listener's work back. */
  @Test
  void aFailureOfAnAdviceAroundTheListenerCounts() {
    container
        .getContainerProperties()
        .setAdviceChain(
            (MethodInterceptor)
                call -> {
                  Object result = call.proceed();
                  return call.getMethod().getName().equals("onMessage") ? fail() : result;
                });
    start(new HandlerAdapter(receive()));
    assertThatThrownBy(this::retry).isSameAs(closed);
  }

  private Object fail() {
    throw closed;
  }

  private void start(HandlerAdapter methods) {
    adapter.setHandlerMethod(methods);
    container.setupMessageListener(new FilteringMessageListenerAdapter<>(adapter, one -> false));
    container.setCommonErrorHandler(handler);
    container.getContainerProperties().setGroupId("shop");
    if (!context.isActive()) {
      context.refresh();
      context.getBeanFactory().registerSingleton("shop", container);
    }
    listeners.requireSupported(handler);
  }

  private void deliver() {
    adapter.onMessage(record, null, new MockConsumer<>("none"));
  }

  private void retry() {
    new ListenerCall(new Listener(container)).run(record);
  }

  private InvocableHandlerMethod receive() {
    return new InvocableHandlerMethod(shop, method(Shop.class, "receive"));
  }

  private HandlerAdapter kafkaHandlers(
      List<InvocableHandlerMethod> handlers, InvocableHandlerMethod byDefault) {
    List<InvocableHandlerMethod> all = handlers.isEmpty() ? List.of(byDefault) : handlers;
    return new HandlerAdapter(
        new DelegatingInvocableHandler(all, byDefault, shop, null, null, null, null));
  }

  private static Method method(Class<?> type, String name) {
    return Arrays.stream(type.getMethods())
        .filter(one -> one.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @SuppressWarnings("unchecked")
  private static RecordInterceptor<Object, Object> interceptor(String broken, List<String> calls) {
    return (RecordInterceptor<Object, Object>)
        Proxy.newProxyInstance(
            RecordInterceptor.class.getClassLoader(),
            new Class<?>[] {RecordInterceptor.class},
            (proxy, method, arguments) -> {
              if (method.getName().matches("intercept|setupThreadState")) {
                return arguments[0];
              }
              calls.add(method.getName());
              return method.getName().equals(broken)
                  ? ((Consumer<?, ?>) arguments[arguments.length - 1]).groupMetadata()
                  : null;
            });
  }
}
