package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.assembly.Assembly;
import io.escapement.config.Config;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.TestOperator;
import io.escapement.runtime.DispatcherStarter;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.MDC;

/** A request's trace goes through the ledger to its handler, its HTTP call and its outcome. */
@Tag("long")
@Isolated // OpenTelemetry is global
class TracesEndToEndTest {

  @RegisterExtension
  static final OpenTelemetryExtension telemetry = OpenTelemetryExtension.create();

  private static final String KIND = "test.traced";
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String PARENT = "b7ad6b7169203331";
  private static final String TRACEPARENT = "00-" + TRACE + "-" + PARENT + "-01";

  /** What a handler sees: the trace, and the context of its log lines. */
  private final Queue<String> handled = new ConcurrentLinkedQueue<>();

  private final EffectHandler handler =
      new EffectHandler() {
        @Override
        public String kind() {
          return KIND;
        }

        @Override
        public HandlerResult handle(Task task) {
          Map<String, String> context = MDC.getCopyOfContextMap();
          handled.add(Span.current().getSpanContext().getTraceId() + " " + context.get("source"));
          return HandlerResult.done(new byte[0]);
        }
      };

  @Test
  void theTraceOfARequestReachesWhateverItLeadsTo(@TempDir Path scratch) throws Exception {
    Queue<String> called = new ConcurrentLinkedQueue<>();
    HttpServer provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext(
        "/",
        exchange -> {
          called.add(exchange.getRequestHeaders().getFirst("traceparent"));
          exchange.sendResponseHeaders(202, -1);
          exchange.close();
        });
    provider.start();
    String url = "http://127.0.0.1:" + provider.getAddress().getPort() + "/";
    try (TestServers servers = TestServers.start();
        Pipeline pipeline = Pipeline.createWithoutProcesses(servers, "traces", scratch)) {
      pipeline.startInThisJvm(Assembly::startIngest);
      pipeline.startInThisJvm(Assembly::startRelay);
      pipeline.operate(
          ledger -> {
            ledger.defineChannel(TestOperator.opaque("mail", Duration.ofSeconds(20)), "test");
            ledger.defineKind(KindDefinition.local("mail.send").withChannel("mail"), "test");
            ledger.defineKind(KindDefinition.local(KIND), "test");
          });
      Config config =
          Config.of(
              Map.of(
                  "ledger.url", pipeline.ledgerUrl(),
                  "topics.prefix", pipeline.topics().prefix(),
                  "kafka.bootstrap-servers", servers.bootstrapServers()));
      String traced = "\"traceparent\":\"" + TRACEPARENT + "\"";
      pipeline.send(
          Event.of("now", "north", KIND).with(traced),
          Event.of("call", "north", "mail.send").with(traced),
          Event.of("later", "north", KIND).with(traced));
      pipeline.awaitNumber("select count(*) from escapement.outstanding", 3);
      // As if the third had been asked for long ago.
      pipeline.execute(
          "update escapement.intent set accepted_at = accepted_at - interval '1 hour'"
              + " where event_id = 'later'");
      try (Dispatcher dispatcher =
          DispatcherStarter.start(
              config,
              List.of(handler),
              List.of(HttpChannel.of("test", "mail", Map.of("url", url))))) {
        pipeline.awaitNumber("select count(*) from escapement.outstanding", 0);
        await().until(() -> dispatcher.stats().done() == 3);
      }
      await().until(() -> telemetry.getSpans().size() == 3);
      SpanData now = span("now");
      SpanData call = span("call");
      SpanData later = span("later");
      assertThat(List.of(now.getTraceId(), call.getTraceId())).containsOnly(TRACE);
      assertThat(List.of(now.getParentSpanId(), call.getParentSpanId())).containsOnly(PARENT);
      assertThat(later.getTraceId()).isNotEqualTo(TRACE);
      assertThat(later.getLinks())
          .singleElement()
          .satisfies(link -> assertThat(link.getSpanContext().getTraceId()).isEqualTo(TRACE));
      assertThat(handled).containsExactlyInAnyOrder(TRACE + " /e2e", later.getTraceId() + " /e2e");
      assertThat(called).containsExactly("00-" + TRACE + "-" + call.getSpanId() + "-01");
      await()
          .untilAsserted(
              () ->
                  assertThat(pipeline.headers(pipeline.topics().outcomes(), "traceparent"))
                      .containsExactly(TRACEPARENT, TRACEPARENT, TRACEPARENT));
    } finally {
      provider.stop(0);
    }
  }

  private static SpanData span(String id) {
    return telemetry.getSpans().stream()
        .filter(
            one ->
                one.getAttributes().asMap().entrySet().stream()
                    .anyMatch(
                        attribute ->
                            attribute.getKey().getKey().equals("escapement.id")
                                && attribute.getValue().equals(id)))
        .findFirst()
        .orElseThrow();
  }
}
