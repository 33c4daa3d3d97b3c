package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.tracing.Spans.OpenSpan;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.RequestAttribute;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Connects this thread with an attempt: its log lines name the request and the task, and it works
 * in a span. A batch has one span, and the MDC entries that all its tasks share.
 */
public final class AttemptContext implements AutoCloseable {

  /** An attempt that begins later gets a trace of its own, with a link to the request's. */
  private static final Duration SAME_TRACE = Duration.ofMinutes(1);

  /** The default limit of OpenTelemetry's SDK. */
  private static final int MAX_LINKS = 128;

  private static final ThreadLocal<List<ClaimedTask>> RUNNING = ThreadLocal.withInitial(List::of);

  private final OpenSpan span;

  AttemptContext(ClaimedTask task) {
    this(List.of(task));
  }

  AttemptContext(List<ClaimedTask> tasks) {
    Tracing tracing = Tracing.ofThread();
    ClaimedTask first = tasks.getFirst();
    span = startSpan(tracing, tasks);
    RUNNING.set(tasks);
    sharedMdc(tracing, tasks).forEach(MDC::put);
    span.tag("escapement.channel", first.channel());
    if (tasks.size() == 1) {
      span.tag("escapement.source", first.namespace());
      span.tag("escapement.id", first.id());
      span.tag("escapement.task", first.task());
      span.tag("escapement.attempt", first.attempt());
      MDC.put("source", first.namespace());
      MDC.put("id", first.id());
      MDC.put("task", Long.toString(first.task()));
    } else {
      span.tag("escapement.tasks", tasks.size());
    }
    SpanContext current = Span.current().getSpanContext();
    if (current.isValid()) {
      MDC.put("trace_id", current.getTraceId());
    }
  }

  private static OpenSpan startSpan(Tracing tracing, List<ClaimedTask> tasks) {
    ClaimedTask first = tasks.getFirst();
    Set<SpanContext> requests = new LinkedHashSet<>();
    for (int i = 0; i < tasks.size() && requests.size() < MAX_LINKS; i++) {
      requests.add(Tracing.spanOf(tasks.get(i).attribute(RequestAttribute.TRACEPARENT)));
    }
    if (requests.size() == 1
        && Duration.between(first.acceptedAt(), first.claimedAt()).compareTo(SAME_TRACE) < 0) {
      return tracing.spans().start(first.kind(), requests.iterator().next(), List.of());
    }
    requests.removeIf(request -> !request.isValid());
    return tracing.spans().start(first.kind(), SpanContext.getInvalid(), List.copyOf(requests));
  }

  private static Map<String, String> sharedMdc(Tracing tracing, List<ClaimedTask> tasks) {
    Map<String, String> shared =
        tracing.mdcOf(tasks.getFirst().attribute(RequestAttribute.BAGGAGE));
    for (int i = 1; i < tasks.size() && !shared.isEmpty(); i++) {
      Map<String, String> other = tracing.mdcOf(tasks.get(i).attribute(RequestAttribute.BAGGAGE));
      shared.entrySet().retainAll(other.entrySet());
    }
    return shared;
  }

  /** The kind of the task that this thread runs; null if it runs none. */
  public static @Nullable String currentKind() {
    List<ClaimedTask> tasks = RUNNING.get();
    return tasks.isEmpty() ? null : tasks.getFirst().kind();
  }

  /** The tasks that this thread runs: none, one, or a batch. */
  public static List<ClaimedTask> currentTasks() {
    return RUNNING.get();
  }

  void ended(Seen seen) {
    span.tag("escapement.outcome", seen.name());
  }

  @Override
  public void close() {
    RUNNING.remove();
    span.close();
    MDC.clear();
  }
}
