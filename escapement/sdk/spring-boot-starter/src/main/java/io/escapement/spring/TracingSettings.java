package io.escapement.spring;

import io.escapement.config.ConfigException;
import io.escapement.dispatcher.tracing.OpenTelemetrySpans;
import io.escapement.dispatcher.tracing.Spans;
import io.escapement.dispatcher.tracing.Tracing;
import io.opentelemetry.api.OpenTelemetry;
import java.util.List;
import java.util.Set;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Finds the application's tracer, and reads {@code escapement.tasks.mdc-keys}. */
final class TracingSettings {

  private static final String MDC_KEYS = "escapement.tasks.mdc-keys";
  private static final Set<String> SET_BY_ATTEMPTS =
      Set.of("source", "id", "task", "trace_id", "traceId", "spanId");

  private TracingSettings() {}

  static Tracing of(ApplicationContext context) {
    OpenTelemetry bean = context.getBeanProvider(OpenTelemetry.class).getIfUnique();
    Spans spans =
        ClassUtils.isPresent("io.micrometer.tracing.Tracer", context.getClassLoader())
            ? MicrometerSpans.of(context, bean != null)
            : null;
    if (spans == null) {
      spans = new OpenTelemetrySpans(bean == null ? OpenTelemetry.noop() : bean);
    }
    return new Tracing(spans, mdcKeys(context));
  }

  private static List<String> mdcKeys(ApplicationContext context) {
    List<String> keys =
        Binder.get(context.getEnvironment())
            .bind(MDC_KEYS, Bindable.listOf(String.class))
            .orElseGet(List::of);
    for (String key : keys) {
      if (SET_BY_ATTEMPTS.contains(key)) {
        throw new ConfigException(MDC_KEYS + ": each attempt sets '" + key + "' itself; remove it");
      }
      if (!key.matches("[\\w.-]+")) {
        throw new ConfigException(
            MDC_KEYS + ": '" + key + "' is not a key; use letters, digits, '.', '_' and '-'");
      }
    }
    return List.copyOf(keys);
  }
}
