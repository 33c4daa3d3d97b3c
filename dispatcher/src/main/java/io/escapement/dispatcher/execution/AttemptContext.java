package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Connects this thread with an attempt: its log lines name the request and the task, and it works
 * in a span. Without an OpenTelemetry SDK, the request's trace is only passed on.
 */
public final class AttemptContext implements AutoCloseable {

  /** An attempt that begins later gets a trace of its own, with a link to the request's. */
  private static final Duration SAME_TRACE = Duration.ofMinutes(1);

  private static final ThreadLocal<String> KIND = new ThreadLocal<>();

  private final Span span;
  private final Scope scope;

  @SuppressWarnings("MustBeClosedChecker") // close() closes the scope.
  AttemptContext(ClaimedTask task) {
    SpanContext trace = trace(task.traceparent());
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
      builder.setParent(Context.root().with(Span.wrap(trace)));
    } else {
      builder.setNoParent().addLink(trace);
    }
    Span started = builder.startSpan();
    span = started.getSpanContext().isValid() ? started : Span.wrap(trace);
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

  /** The ledger has checked the format: version, trace, span and flags. */
  private static SpanContext trace(@Nullable String traceparent) {
    if (traceparent == null) {
      return SpanContext.getInvalid();
    }
    String[] parts = traceparent.split("-", -1);
    return SpanContext.createFromRemoteParent(
        parts[1], parts[2], TraceFlags.fromHex(parts[3], 0), TraceState.getDefault());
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
