package io.escapement.listener;

import io.escapement.boot.DeferredTypes;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.listener.adapter.HandlerAdapter;
import org.springframework.messaging.handler.HandlerMethod;
import org.springframework.scheduling.annotation.Async;

/** The methods of the application that a listener calls. */
record ListenerMethods(Class<?> owner, List<Method> methods) {

  /** Of a {@code @KafkaListener}: its method, or those with {@code @KafkaHandler}. */
  static ListenerMethods of(HandlerAdapter handler) {
    Object several = Listener.field(handler, "delegatingHandler");
    Stream<?> all =
        several == null
            ? Stream.ofNullable(Listener.field(handler, "invokerHandlerMethod"))
            : Stream.concat(
                ((List<?>) Objects.requireNonNull(Listener.field(several, "handlers"))).stream(),
                Stream.ofNullable(Listener.field(several, "defaultHandler")));
    return new ListenerMethods(
        AopProxyUtils.ultimateTargetClass(handler.getBean()),
        all.map(one -> ((HandlerMethod) one).getMethod()).toList());
  }

  /** Of an implementation of {@code MessageListener}. */
  static ListenerMethods ofImplementation(Object listener) {
    Class<?> type = AopProxyUtils.ultimateTargetClass(listener);
    return new ListenerMethods(
        type,
        Arrays.stream(type.getMethods()).filter(one -> one.getName().equals("onMessage")).toList());
  }

  /** Names a method that returns before its work is done. Spring's own check knows only a few. */
  Optional<String> asynchronous() {
    for (Method method : methods) {
      String why = whyAsynchronous(AopUtils.getMostSpecificMethod(method, owner));
      if (why != null) {
        return Optional.of(method.getName() + " " + why);
      }
    }
    return Optional.empty();
  }

  private @Nullable String whyAsynchronous(Method method) {
    if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(owner, Async.class)) {
      return "has @Async";
    }
    if (Arrays.stream(method.getParameterTypes())
        .anyMatch(type -> type.getName().equals("kotlin.coroutines.Continuation"))) {
      return "is a suspend function";
    }
    Class<?> result = ResolvableType.forMethodReturnType(method, owner).toClass();
    return DeferredTypes.includes(result) ? "returns " + result.getSimpleName() : null;
  }
}
