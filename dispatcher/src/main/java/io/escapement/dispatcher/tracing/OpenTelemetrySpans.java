package io.escapement.dispatcher.tracing;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import java.util.List;

/**
 * Records spans with the JVM's OpenTelemetry. Without an SDK, the request's trace is only passed
 * on.
 *
 * @param fallback used if the JVM has none. The JVM's has precedence because, when a Java agent is
 *     used, Spring Boot may define a bean that exports no spans
 */
public record OpenTelemetrySpans(OpenTelemetry fallback) implements Spans {

  @Override
  public SpanContext current() {
    return Span.current().getSpanContext();
  }

  @Override
  @SuppressWarnings("MustBeClosedChecker") // The result closes the scope.
  public OpenSpan start(String name, SpanContext parent, List<SpanContext> links) {
    TracerProvider global = GlobalTelemetry.get().getTracerProvider();
    SpanBuilder builder =
        (global.equals(TracerProvider.noop()) ? fallback.getTracerProvider() : global)
            .get("io.escapement")
            .spanBuilder(name)
            .setSpanKind(SpanKind.CONSUMER)
            .setParent(parent.isValid() ? Context.root().with(Span.wrap(parent)) : Context.root());
    links.forEach(builder::addLink);
    Span span = builder.startSpan();
    if (!span.getSpanContext().isValid()) {
      span = Span.wrap(links.size() == 1 ? links.getFirst() : parent);
    }
    return new OpenTelemetrySpan(span, span.makeCurrent());
  }

  private record OpenTelemetrySpan(Span span, Scope scope) implements OpenSpan {
    @Override
    public void tag(String key, String value) {
      span.setAttribute(key, value);
    }

    @Override
    public void tag(String key, long value) {
      span.setAttribute(key, value);
    }

    @Override
    public void close() {
      scope.close();
      span.end();
    }
  }
}
