package io.escapement.spring;

import static io.opentelemetry.api.trace.Span.wrap;

import io.escapement.dispatcher.tracing.Spans;
import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceId;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/**
 * Records spans with Micrometer Tracing; loaded only if the application has it. It passes ids
 * instead of using the propagator, which may write B3 only.
 */
record MicrometerSpans(Tracer tracer) implements Spans {

  /** Null if there is no tracer, or it is only a bridge to the OpenTelemetry bean. */
  static @Nullable Spans of(ApplicationContext context, boolean hasOpenTelemetry) {
    Tracer tracer = context.getBeanProvider(Tracer.class).getIfUnique(() -> Tracer.NOOP);
    boolean bridge = tracer.getClass().getName().startsWith("io.micrometer.tracing.otel.");
    return tracer.equals(Tracer.NOOP) || (bridge && hasOpenTelemetry)
        ? null
        : new MicrometerSpans(tracer);
  }

  @Override
  public SpanContext current() {
    Span span = tracer.currentSpan();
    return span == null ? SpanContext.getInvalid() : idsOf(span.context());
  }

  @Override
  @SuppressWarnings("MustBeClosedChecker") // The result closes the scope.
  public OpenSpan start(String name, SpanContext parent, List<SpanContext> links) {
    Span.Builder builder = tracer.spanBuilder().name(name).kind(Span.Kind.CONSUMER);
    builder = parent.isValid() ? builder.setParent(contextOf(parent)) : builder.setNoParent();
    for (SpanContext link : links) {
      builder = builder.addLink(new Link(contextOf(link)));
    }
    Span span = builder.start();
    // First, so that it does not hide the span of a tracer that uses OpenTelemetry's context.
    Scope ids = wrap(idsOf(span.context())).makeCurrent();
    return new MicrometerSpan(span, ids, tracer.withSpan(span));
  }

  private static SpanContext idsOf(TraceContext span) {
    // Brave's trace ids may have 64 bits.
    return SpanContext.create(
        "0".repeat(Math.max(0, TraceId.getLength() - span.traceId().length())) + span.traceId(),
        span.spanId(),
        Boolean.TRUE.equals(span.sampled()) ? TraceFlags.getSampled() : TraceFlags.getDefault(),
        TraceState.getDefault());
  }

  private TraceContext contextOf(SpanContext span) {
    return tracer
        .traceContextBuilder()
        .traceId(span.getTraceId())
        .spanId(span.getSpanId())
        .sampled(span.isSampled())
        .build();
  }

  private record MicrometerSpan(Span span, Scope ids, Tracer.SpanInScope scope)
      implements OpenSpan {
    @Override
    public void tag(String key, String value) {
      span.tag(key, value);
    }

    @Override
    public void tag(String key, long value) {
      span.tag(key, value);
    }

    @Override
    public void close() {
      scope.close();
      ids.close();
      span.end();
    }
  }
}
