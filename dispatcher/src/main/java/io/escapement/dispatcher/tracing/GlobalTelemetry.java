package io.escapement.dispatcher.tracing;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.jspecify.annotations.Nullable;

/**
 * Reads the JVM's OpenTelemetry without setting it. {@code GlobalOpenTelemetry.get()} would set it
 * to a no-op, and the API of Spring Boot 3.5 lacks {@code getOrNoop()}.
 */
final class GlobalTelemetry {

  private static final @Nullable MethodHandle READ = reader();

  private GlobalTelemetry() {}

  static OpenTelemetry get() {
    try {
      OpenTelemetry global = READ == null ? null : (OpenTelemetry) READ.invoke();
      return global == null ? OpenTelemetry.noop() : global;
    } catch (Throwable e) {
      throw new IllegalStateException("OpenTelemetry can't be used: " + e, e);
    }
  }

  private static @Nullable MethodHandle reader() {
    Class<?> global = GlobalOpenTelemetry.class;
    try {
      try {
        return MethodHandles.lookup()
            .findStatic(global, "getOrNoop", MethodType.methodType(OpenTelemetry.class));
      } catch (NoSuchMethodException older) {
        return MethodHandles.privateLookupIn(global, MethodHandles.lookup())
            .unreflectGetter(global.getDeclaredField("globalOpenTelemetry"));
      }
    } catch (ReflectiveOperationException e) {
      // Tasks run without spans of their own, and pass the request's trace on.
      return null;
    }
  }
}
