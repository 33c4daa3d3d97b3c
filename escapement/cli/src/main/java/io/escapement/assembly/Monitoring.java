package io.escapement.assembly;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.metrics.Meters;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Answers monitors over HTTP, without asking any server: {@code /metrics} for Prometheus, {@code
 * /health/live} while the process works, {@code /health/ready} while it can do its work, and {@code
 * /health} with reasons.
 */
public final class Monitoring implements AutoCloseable {

  private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";
  private static final String JSON = "application/json";

  private final Parts parts;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics pauses = new JvmGcMetrics();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final @Nullable HttpServer server;
  private volatile boolean stopping;

  private Monitoring(Parts parts, @Nullable HttpServer server) {
    this.parts = parts;
    this.server = server;
  }

  /**
   * Starts the HTTP server if {@code http.listen} has an address. Makes the parts write {@code
   * health.file} if that is set.
   *
   * @param parts the parts to report on; more may be added later
   */
  public static Monitoring open(Config config, Parts parts) {
    if (!config.text(Key.HEALTH_FILE).isEmpty()) {
      parts.reportTo(new HealthFile(Path.of(config.text(Key.HEALTH_FILE))));
    }
    String address = config.text(Key.HTTP_LISTEN);
    Monitoring monitoring = new Monitoring(parts, address.isEmpty() ? null : bind(address));
    monitoring.start();
    return monitoring;
  }

  /** Loads JMX and the libraries for metrics, so that parts and {@link #open} start sooner. */
  public static void preload() {
    ManagementFactory.getPlatformMBeanServer();
    PrometheusMeterRegistry unused = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    bindJvm(unused);
    unused.close();
  }

  private static HttpServer bind(String address) {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    int port = Integer.parseInt(address.substring(colon + 1));
    try {
      return HttpServer.create(new InetSocketAddress(host, port), 0);
    } catch (BindException e) {
      if (address.equals(Key.HTTP_LISTEN.defaultValue())) {
        // The default port is probably taken by another part on this host, so use any free port.
        return bind(host + ":0");
      }
      throw refused(address, e);
    } catch (IOException | IllegalArgumentException e) {
      throw refused(address, e);
    }
  }

  private static CommandFailure refused(String address, Exception e) {
    return new CommandFailure(
        "http.listen is %s: %s; choose an address of this host and a free port, 0 for any"
            .formatted(address, e.getMessage()),
        e);
  }

  private void start() {
    if (server == null) {
      return;
    }
    // Kafka's clients count each topic and partition, and tenants may have topics of their own.
    registry
        .config()
        .meterFilter(
            MeterFilter.deny(
                id -> id.getName().startsWith("kafka.") && id.getTag("topic") != null));
    bindJvm(registry);
    pauses.bindTo(registry);
    String version = Monitoring.class.getPackage().getImplementationVersion();
    Gauge.builder("escapement.info", () -> 1)
        .description("What runs here")
        .tag("version", version == null ? "not packaged" : version)
        .tag("java", Runtime.version().toString())
        .register(registry);
    Metrics.addRegistry(registry);
    Meters.ownGlobalRegistry();
    server.setExecutor(threads);
    server.createContext("/metrics", one -> answer(one, 200, TEXT, registry.scrape()));
    server.createContext("/health", this::health);
    server.start();
  }

  private static void bindJvm(PrometheusMeterRegistry registry) {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
  }

  /** Where it listens; empty if it does not. */
  public String address() {
    if (server == null) {
      return "";
    }
    InetSocketAddress address = server.getAddress();
    return "http://" + address.getHostString() + ":" + address.getPort();
  }

  private void health(HttpExchange exchange) throws IOException {
    Map<String, ProcessReport> reports = new LinkedHashMap<>();
    parts
        .waiting()
        .ifPresent(
            one ->
                reports.put(
                    one.part(), ProcessReport.of(ProcessReport.WAITING, 0, List.of(one.cause()))));
    parts.forEach(part -> reports.put(part.name(), part.report()));
    List<String> causes =
        reports.entrySet().stream()
            .filter(one -> one.getValue().state().equals(ProcessReport.WAITING))
            .map(one -> cause(one.getKey(), one.getValue()))
            .toList();
    String state = state(!causes.isEmpty());
    String cause = state.equals("waiting") ? ": " + String.join("\n", causes) : "";
    switch (exchange.getRequestURI().getPath()) {
      case "/health/live" -> answer(exchange, 200, TEXT, state + "\n");
      case "/health/ready" ->
          answer(exchange, state.equals("running") ? 200 : 503, TEXT, state + cause + "\n");
      case "/health" -> {
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("state", state);
        all.put("parts", reports);
        answer(
            exchange,
            state.equals("running") ? 200 : 503,
            JSON,
            new ObjectMapper().writeValueAsString(all) + "\n");
      }
      default -> answer(exchange, 404, TEXT, "/metrics, /health, /health/live, /health/ready\n");
    }
  }

  private String state(boolean waiting) {
    if (stopping) {
      return "stopping";
    }
    return waiting ? "waiting" : parts.isStarting() ? "starting" : "running";
  }

  private static String cause(String part, ProcessReport report) {
    return report.troubles().isEmpty() ? part : part + ": " + report.troubles().getFirst();
  }

  private static void answer(HttpExchange exchange, int status, String type, String text)
      throws IOException {
    try (exchange) {
      byte[] body = text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /** Says that the parts stop. */
  public void stopping() {
    stopping = true;
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
      Metrics.removeRegistry(registry);
    }
    threads.close();
    pauses.close();
    registry.close();
  }
}
