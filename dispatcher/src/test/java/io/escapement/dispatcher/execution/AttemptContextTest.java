package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.dispatcher.tracing.OpenTelemetrySpans;
import io.escapement.dispatcher.tracing.Spans;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.SpanContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

class AttemptContextTest {

  private static final String ONE = "00-" + "1".repeat(32) + "-" + "a".repeat(16) + "-01";
  private static final String TWO = "00-" + "2".repeat(32) + "-" + "b".repeat(16) + "-00";

  private final Tracing tracing = new Tracing(new NotingSpans(), List.of("user", "shop"));
  private SpanContext parent;
  private List<SpanContext> links;

  @Test
  void aBatchContinuesATraceOnlyIfAllItsTasksShareIt() {
    assertThat(mdcOf(task(ONE, "user=a,shop=s", 0), task(ONE, "user=b,shop=s", 0)))
        .isEqualTo(Map.of("shop", "s", "trace_id", "1".repeat(32)));
    assertThat(parent).isEqualTo(Tracing.spanOf(ONE));

    mdcOf(task(ONE, null, 0), task(null, null, 0), task(TWO, null, 0));
    assertThat(parent.isValid()).isFalse();
    assertThat(links).containsExactly(Tracing.spanOf(ONE), Tracing.spanOf(TWO));
  }

  @Test
  void aLateAttemptIsLinkedAndLeavesNothingToTheNextTask() {
    assertThat(mdcOf(task(ONE, "user=a", 61))).containsEntry("user", "a");
    assertThat(parent.isValid()).isFalse();
    assertThat(links).containsExactly(Tracing.spanOf(ONE));

    assertThat(mdcOf(task(null, null, 0))).containsOnlyKeys("source", "id", "task");
  }

  @Test
  void aProducersBaggageSetsOnlyListedKeysOnOneLine() {
    assertThat(mdcOf(task(null, "other=1,,user, user = a+%0Ab ;ttl=1,shop=100%", 0)))
        .containsEntry("user", "a+ b")
        .containsEntry("shop", "100%")
        .doesNotContainKey("other");
  }

  @Test
  void anEntryThatDoesNotFitIsLeftOut() {
    MDC.setContextMap(Map.of("user", "ë".repeat(200), "shop", "a b"));
    String baggage = tracing.baggage();
    MDC.clear();
    assertThat(baggage).isEqualTo("shop=a%20b");
    assertThat(tracing.baggage()).isNull();
  }

  private Map<String, String> mdcOf(ClaimedTask... tasks) {
    AttemptContext context = tracing.during(() -> new AttemptContext(List.of(tasks)));
    Map<String, String> mdc = MDC.getCopyOfContextMap();
    context.close();
    return mdc;
  }

  private static ClaimedTask task(String traceparent, String baggage, int ageSeconds) {
    Instant now = Instant.EPOCH.plusSeconds(ageSeconds);
    return new ClaimedTask(
        1,
        1,
        "acme",
        "work",
        "db",
        0,
        ClaimedTask.Action.RUN,
        false,
        null,
        Duration.ZERO,
        null,
        now,
        now,
        1,
        "key",
        "/shop",
        "1",
        null,
        null,
        new byte[0],
        Instant.EPOCH,
        Arrays.asList(traceparent, baggage));
  }

  private final class NotingSpans implements Spans {
    @Override
    public SpanContext current() {
      return SpanContext.getInvalid();
    }

    @Override
    public OpenSpan start(String name, SpanContext under, List<SpanContext> linked) {
      parent = under;
      links = linked;
      return new OpenTelemetrySpans(OpenTelemetry.noop()).start(name, under, linked);
    }
  }
}
