package io.escapement.dispatcher.tracing;

import io.opentelemetry.api.trace.SpanContext;
import java.util.List;

/** A tracing library. An invalid {@link SpanContext} stands for no span. */
public interface Spans {

  /** A span that is current in its thread until it is closed, also for OpenTelemetry's API. */
  interface OpenSpan extends AutoCloseable {
    void tag(String key, String value);

    void tag(String key, long value);

    @Override
    void close();
  }

  /** The span of this thread. */
  SpanContext current();

  OpenSpan start(String name, SpanContext parent, List<SpanContext> links);
}
