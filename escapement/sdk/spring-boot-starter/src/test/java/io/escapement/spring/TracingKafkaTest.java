package io.escapement.spring;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import brave.Tracing;
import brave.context.slf4j.MDCScopeDecorator;
import brave.handler.MutableSpan;
import brave.handler.SpanHandler;
import brave.propagation.ThreadLocalCurrentTraceContext;
import brave.propagation.TraceContext;
import com.sun.net.httpserver.HttpServer;
import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.SenderContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.brave.bridge.BraveCurrentTraceContext;
import io.micrometer.tracing.brave.bridge.BravePropagator;
import io.micrometer.tracing.brave.bridge.BraveTracer;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.MDC;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A request schedules a task, whose handler schedules a call to a provider. */
@Tag("long")
class TracingKafkaTest {

  @TaskKind("shop.pack")
  record Pack() {}

  @TaskKind(value = "shop.ship", channel = "carrier")
  record Ship() {}

  class Packer {
    @Autowired Tasks tasks;

    @OnTask
    void pack(Pack task) {
      handlerMdc.putAll(MDC.getCopyOfContextMap());
      // As an observed RestClient does.
      SenderContext<Map<String, String>> call = new SenderContext<>(Map::put);
      call.setCarrier(ownCallHeaders);
      Observation.start("own", () -> call, observations).stop();
      tasks.schedule(new Ship());
    }
  }

  @RegisterExtension final TestLedger db = TestLedger.create();

  private final ObservationRegistry observations = ObservationRegistry.create();
  private final Map<String, String> handlerMdc = new ConcurrentHashMap<>();
  private final Map<String, String> ownCallHeaders = new ConcurrentHashMap<>();
  private final Map<String, String> providerHeaders = new ConcurrentHashMap<>();

  @Test
  void anOpenTelemetryBeanRecordsOneTrace() throws IOException {
    InMemorySpanExporter exporter = InMemorySpanExporter.create();
    SdkTracerProvider provider =
        SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(exporter)).build();
    OpenTelemetry sdk = OpenTelemetrySdk.builder().setTracerProvider(provider).build();
    var request = sdk.getTracer("test").spanBuilder("request").startSpan();

    run(
        new ApplicationContextRunner()
            .withBean(OpenTelemetry.class, () -> sdk, bean -> bean.setDestroyMethodName(""))
            .withBean(Tracer.class, () -> Tracer.NOOP),
        Context.root().with(request)::wrap);

    await().until(() -> exporter.getFinishedSpanItems().size() == 2);
    Map<String, SpanData> spans = new ConcurrentHashMap<>();
    exporter.getFinishedSpanItems().forEach(span -> spans.put(span.getName(), span));
    SpanData ship = spans.get("shop.ship");
    assertThat(spans.get("shop.pack").getParentSpanId())
        .isEqualTo(request.getSpanContext().getSpanId());
    assertThat(ship.getParentSpanId()).isEqualTo(spans.get("shop.pack").getSpanId());
    assertThat(providerHeaders.get("traceparent"))
        .contains(request.getSpanContext().getTraceId() + "-" + ship.getSpanId());
  }

  @Test
  void braveRecordsOneTraceEvenIfItPropagatesB3() throws IOException {
    Map<String, MutableSpan> spans = new ConcurrentHashMap<>();
    var current =
        ThreadLocalCurrentTraceContext.newBuilder()
            .addScopeDecorator(MDCScopeDecorator.get())
            .build();
    SpanHandler exporter =
        new SpanHandler() {
          @Override
          public boolean end(TraceContext context, MutableSpan span, Cause cause) {
            spans.put(span.name(), span);
            return true;
          }
        };
    try (Tracing brave =
        Tracing.newBuilder()
            .traceId128Bit(true)
            .currentTraceContext(current)
            .addSpanHandler(exporter)
            .build()) {
      Tracer tracer = new BraveTracer(brave.tracer(), new BraveCurrentTraceContext(current));
      observations
          .observationConfig()
          .observationHandler(
              new PropagatingSenderTracingObservationHandler<>(tracer, new BravePropagator(brave)));
      TraceContext request = brave.tracer().newTrace().context();

      run(
          new ApplicationContextRunner()
              .withBean(Tracer.class, () -> tracer)
              .withBean(OpenTelemetry.class, OpenTelemetry::noop),
          work -> {
            var scope = current.newScope(request);
            try (scope) {
              return current.wrap(work);
            }
          });

      await().until(() -> spans.size() == 3);
      String trace = request.traceIdString();
      assertThat(spans.get("shop.pack").parentId()).isEqualTo(request.spanIdString());
      assertThat(spans.get("shop.ship").parentId()).isEqualTo(spans.get("shop.pack").id());
      assertThat(handlerMdc).containsEntry("traceId", trace);
      assertThat(ownCallHeaders.toString()).contains(trace);
      assertThat(providerHeaders)
          .containsEntry("traceparent", "00-" + trace + "-" + spans.get("shop.ship").id() + "-01");
    }
  }

  private void run(ApplicationContextRunner application, UnaryOperator<Runnable> inRequest)
      throws IOException {
    db.execute(
        """
        select escapement.setup_application('traced_shop', p_application => 'shop');
        select escapement.define_channel('carrier', 'IDEMPOTENT', '10 s');
        select escapement.define_kind('shop.ship', p_channels => '{carrier}', p_lease => '1 min')""");
    String brokers = TestBroker.bootstrapServers();
    Config config = Config.of(Map.of("kafka.bootstrap-servers", brokers, "topics.partitions", "1"));
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(List.of("default"), List.of(), 1024);
    }
    HttpServer carrier =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    carrier.createContext(
        "/",
        call -> {
          call.getRequestHeaders()
              .forEach(
                  (name, all) ->
                      providerHeaders.put(name.toLowerCase(Locale.ROOT), all.getFirst()));
          call.sendResponseHeaders(200, -1);
          call.close();
        });
    carrier.start();
    try {
      application
          .withConfiguration(AutoConfigurations.of(EscapementAutoConfiguration.class))
          .withBean(Packer.class, Packer::new)
          .withBean(
              JdbcTransactionManager.class,
              () ->
                  new JdbcTransactionManager(
                      new DriverManagerDataSource(db.config().url(), "traced_shop", "")))
          .withPropertyValues(
              "spring.application.name=shop",
              "escapement.ledger.url=" + db.config().url(),
              "escapement.ledger.user=traced_shop",
              "escapement.kafka.bootstrap-servers=" + brokers,
              "escapement.dispatcher.sweep=100ms",
              "escapement.channels.carrier.url=http://127.0.0.1:" + carrier.getAddress().getPort(),
              "escapement.tasks.mdc-keys=user,absent")
          .run(context -> request(context.getBean(Tasks.class), inRequest));
    } finally {
      carrier.stop(0);
    }
    assertThat(handlerMdc).containsEntry("user", "Zoë, a+b").doesNotContainKeys("secret", "absent");
    assertThat(providerHeaders).doesNotContainKey("baggage");
  }

  private void request(Tasks tasks, UnaryOperator<Runnable> inRequest) {
    MDC.setContextMap(Map.of("user", "Zoë, a+b", "secret", "x"));
    inRequest.apply(() -> tasks.schedule(new Pack(), id(1))).run();
    MDC.clear();
    assertThat(tasks.schedule(new Pack(), id(1)).isNew()).as("without the trace").isFalse();
    await()
        .until(
            () -> {
              db.execute("select escapement.decide_enqueued(null, false, 10)");
              return !providerHeaders.isEmpty();
            });
  }
}
