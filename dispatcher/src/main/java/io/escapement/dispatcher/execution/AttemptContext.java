package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Connects this thread with an attempt: its log lines name the request and the task, and it works
 * in a span. Without an OpenTelemetry SDK, the request's trace is only passed on.
 */
public final class AttemptContext implements AutoCloseable {

  /** An attempt that begins later gets a trace of its own, with a link to the request's. */
  private static final Duration SAME_TRACE = Duration.ofMinutes(1);

  private static final TextMapGetter<Map<String, String>> GETTER =
      new TextMapGetter<>() {
        @Override
        @SuppressWarnings("deprecation") // The API of Spring Boot 3.5 requires it.
        public Iterable<String> keys(Map<String, String> attributes) {
          return attributes.keySet();
        }

        @Override
        public @Nullable String get(@Nullable Map<String, String> attributes, String key) {
          return attributes == null ? null : attributes.get(key);
        }
      };

  private static final ThreadLocal<String> KIND = new ThreadLocal<>();

  private final Span span;
  private final Scope scope;

  @SuppressWarnings("MustBeClosedChecker") // close() closes the scope.
  AttemptContext(ClaimedTask task) {
    Context request =
        W3CTraceContextPropagator.getInstance().extract(Context.root(), task.attributes(), GETTER);
    SpanBuilder builder =
        GlobalTelemetry.get()
            .getTracer("io.escapement")
            .spanBuilder(task.kind())
            .setSpanKind(SpanKind.CONSUMER)
            .setAttribute("escapement.source", task.namespace())
            .setAttribute("escapement.id", task.id())
            .setAttribute("escapement.task", task.task())
            .setAttribute("escapement.attempt", task.attempt())
            .setAttribute("escapement.channel", task.channel());
    if (Duration.between(task.acceptedAt(), task.claimedAt()).compareTo(SAME_TRACE) < 0) {
      builder.setParent(request);
    } else {
      builder.setNoParent().addLink(Span.fromContext(request).getSpanContext());
    }
    Span started = builder.startSpan();
    span = started.getSpanContext().isValid() ? started : Span.fromContext(request);
    scope = span.makeCurrent();
    KIND.set(task.kind());
    MDC.put("source", task.namespace());
    MDC.put("id", task.id());
    MDC.put("task", Long.toString(task.task()));
    if (span.getSpanContext().isValid()) {
      MDC.put("trace_id", span.getSpanContext().getTraceId());
    }
  }

  /** The kind of the task that this thread runs; null if it runs none. */
  public static @Nullable String currentKind() {
    return KIND.get();
  }

  void ended(Seen seen) {
    span.setAttribute("escapement.outcome", seen.name());
  }

  @Override
  public void close() {
    KIND.remove();
    MDC.clear();
    scope.close();
    span.end();
  }
}
