package io.escapement.dispatcher.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Writes a thread's context as W3C's {@code traceparent} and {@code baggage}, and reads them.
 *
 * <p>An application's instance is bound to threads, so that the public API has no tracing types and
 * the applications of one JVM stay apart.
 *
 * @param mdcKeys the only entries that are written and read; they need no escaping
 */
public record Tracing(Spans spans, List<String> mdcKeys) {

  /** As in valid_baggage(). */
  private static final int BAGGAGE_BYTES = 1024;

  private static final Tracing DEFAULT =
      new Tracing(new OpenTelemetrySpans(OpenTelemetry.noop()), List.of());
  private static final ThreadLocal<Tracing> BOUND = new InheritableThreadLocal<>();

  public static Tracing ofThread() {
    return Objects.requireNonNullElse(BOUND.get(), DEFAULT);
  }

  /**
   * Binds this instance during a call. Threads that the call starts, such as a dispatcher's, keep
   * it permanently.
   */
  public <T> T during(Supplier<T> call) {
    Tracing before = BOUND.get();
    BOUND.set(this);
    try {
      return call.get();
    } finally {
      BOUND.set(before);
    }
  }

  /** Null if this thread has no span. */
  public @Nullable String traceparent() {
    SpanContext span = spans.current();
    return span.isValid()
        ? String.join("-", "00", span.getTraceId(), span.getSpanId(), span.getTraceFlags().asHex())
        : null;
  }

  /** Reads a header that the ledger has checked. */
  public static SpanContext spanOf(@Nullable String traceparent) {
    if (traceparent == null) {
      return SpanContext.getInvalid();
    }
    String[] fields = traceparent.split("-", -1);
    return SpanContext.createFromRemoteParent(
        fields[1], fields[2], TraceFlags.fromHex(fields[3], 0), TraceState.getDefault());
  }

  /** This thread's MDC entries, without those that don't fit; null if there are none. */
  public @Nullable String baggage() {
    StringJoiner baggage = new StringJoiner(",");
    for (String key : mdcKeys) {
      String value = MDC.get(key);
      if (value != null) {
        String entry = key + "=" + URLEncoder.encode(value, UTF_8).replace("+", "%20");
        if (baggage.length() + entry.length() < BAGGAGE_BYTES) {
          baggage.add(entry);
        }
      }
    }
    return baggage.length() == 0 ? null : baggage.toString();
  }

  /** The MDC entries in a header, which any producer may have written. */
  public Map<String, String> mdcOf(@Nullable String baggage) {
    Map<String, String> entries = new HashMap<>();
    if (baggage != null && !mdcKeys.isEmpty()) {
      for (String member : baggage.split(",", -1)) {
        String[] entry = member.split(";", 2)[0].split("=", 2);
        if (entry.length == 2 && mdcKeys.contains(entry[0].strip())) {
          entries.put(entry[0].strip(), decode(entry[1].strip()));
        }
      }
    }
    return entries;
  }

  /** Control characters become spaces, so that a value can't forge a log line. */
  private static String decode(String value) {
    try {
      return URLDecoder.decode(value.replace("+", "%2B"), UTF_8).replaceAll("\\p{Cc}", " ");
    } catch (IllegalArgumentException notEncoded) {
      return value;
    }
  }
}
