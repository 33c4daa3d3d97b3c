package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.assembly.WaitingStart;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.embedded.TestPorts;
import io.escapement.kafka.Cluster;
import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.OnlyWithChaos;
import io.escapement.ledger.ProcessReport;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.TaskKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parts in this JVM tell an outage during their start from a wrong setting. */
@Tag("long")
class PartStartEndToEndTest {

  @TaskKind("declared")
  record Declared() {}

  /** {@code -Pchaos} cuts at every request. */
  private static final int STRIDE = Boolean.getBoolean("chaos") ? 1 : 7;

  private static final int CONSOLE_PORT = TestPorts.free();

  private static TestServers servers;
  private static Config config;

  @BeforeAll
  static void migrate(@TempDir Path scratch) throws Exception {
    servers = TestServers.start();
    config = servers.slim(scratch).config();
    Assembly assembly = new Assembly(config);
    assembly.migrate();
    assembly.createTopics(List.of());
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  /** The benchmarks create topics for the ledger of a release, which has no such function. */
  @Test
  void topicsOfALedgerWithKafkaNeedNoChangeOfItsMode(@TempDir Path scratch) throws Exception {
    try (Pipeline pipeline = Pipeline.createWithoutProcesses(servers, "mode", scratch)) {
      pipeline.execute("drop function escapement.set_kafka");
      assertThat(new Assembly(pipeline.distribution().config()).createTopics(List.of()))
          .isNotEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ingest", "relay", "dispatcher", "console"})
  void anOutageOfPostgresAtAnyStepIsNamedAndLeavesNothingBehind(String part) throws Exception {
    try (CuttingProxy proxy = postgresProxy()) {
      Config cut =
          through(proxy)
              .with(Key.LEDGER_CONNECT_TIMEOUT, "250ms")
              .with(Key.CONSOLE_LISTEN, "127.0.0.1:" + CONSOLE_PORT)
              .with(Key.CONSOLE_OPERATOR_USER, config.text(Key.LEDGER_USER))
              .with(Key.CONSOLE_OPERATOR_PASSWORD, config.text(Key.LEDGER_PASSWORD));
      SoftAssertions softly = new SoftAssertions();
      for (RuntimeException failure : failuresUntilStarted(part, cut, proxy)) {
        softly
            .assertThat(failure)
            .matches(ConnectionFailures::isOutage)
            .isNotInstanceOf(ConfigException.class)
            .hasMessageContainingAll("PostgreSQL", proxy.address())
            .hasMessageNotContaining("ingest.commands");
      }
      softly.assertAll();
    }
  }

  /** Only a client's first requests pass the proxy, so each client of the start fails in turn. */
  @ParameterizedTest
  @ValueSource(strings = {"ingest", "relay", "dispatcher", "views"})
  @OnlyWithChaos
  void anOutageOfKafkaIsNamedByEachClient(String part) throws Exception {
    try (CuttingProxy proxy = new CuttingProxy(servers.bootstrapServers())) {
      Config cut =
          withKafka("timeout=1s request.timeout.ms=1000 default.api.timeout.ms=1000")
              .with(Key.KAFKA_BOOTSTRAP_SERVERS, proxy.address());
      assertThat(failuresUntilStarted(part, cut, proxy))
          .allMatch(Cluster::isOutage)
          .allMatch(e -> e.getMessage().matches(".*(no Kafka broker|Kafka has not) answered.*"));
    }
  }

  @Test
  @OnlyWithChaos
  void theViewsRunWithTheStreamsProtocol() {
    try (Part views = start("views", withKafka("group.protocol=streams"))) {
      await().untilAsserted(() -> assertThat(views.report()).matches(now -> now.owned() > 0));
    }
  }

  @Test
  void aWaitingStartOutlastsAnOutageThatBeginsAfterItsProbe() throws Exception {
    try (CuttingProxy proxy = postgresProxy()) {
      Config cut = through(proxy).with(Key.LEDGER_CONNECT_TIMEOUT, "1s");
      List<String> causes = new ArrayList<>();
      proxy.cutAfter(20);
      new WaitingStart(new Assembly(cut), "ingest", null, new CompletableFuture<>())
          .run(
              _ -> start("ingest", cut),
              cause -> {
                causes.add(cause);
                proxy.restore();
              })
          .orElseThrow()
          .close();
      assertThat(causes).first().asString().contains("PostgreSQL does not answer");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ingest, group.protocol=streams, group.protocol",
    "relay, group.protocol=streams, group.protocol",
    "dispatcher, group.protocol=streams, group.protocol",
    "relay, compression.type=zip, compression.type",
    "views, retries=0, retries"
  })
  void aKafkaSettingThatAClientRefusesStopsTheStart(String part, String settings, String named) {
    assertThatThrownBy(() -> start(part, withKafka(settings)).close())
        .matches(e -> e.getClass().getName().startsWith("io.escapement."), "is explained")
        .matches(e -> !Cluster.isOutage(e), "is no outage")
        .hasMessageContaining(named)
        .hasMessageNotContaining("\n");
  }

  /** Cuts later and later. Threads inherit their group, so it has those that the starts leave. */
  private static List<RuntimeException> failuresUntilStarted(
      String part, Config cut, CuttingProxy proxy) throws Exception {
    List<RuntimeException> failures = new ArrayList<>();
    FutureTask<Part> starts =
        new FutureTask<>(
            () -> {
              for (int requests = 0; requests < 200; requests += STRIDE) {
                TestPorts.awaitReleased(CONSOLE_PORT);
                proxy.cutAfter(requests);
                try {
                  return start(part, cut);
                } catch (RuntimeException e) {
                  failures.add(e);
                } finally {
                  proxy.restore();
                }
              }
              throw failures.getLast();
            });
    ThreadGroup group = new ThreadGroup(part);
    new Thread(group, starts).start();
    starts.get().close();
    await()
        .untilAsserted(
            () ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> group.equals(thread.getThreadGroup()))
                    .noneMatch(thread -> thread.getName().matches("(ledger|escapement|kafka)-.*")));
    assertThat(failures).hasSizeGreaterThan(2);
    return failures;
  }

  private static Part start(String part, Config settings) {
    Assembly assembly = new Assembly(settings);
    return switch (part) {
      case "ingest" -> assembly.startIngest();
      case "relay" -> assembly.startRelay();
      case "views" -> assembly.startViews();
      case "dispatcher" ->
          assembly.startDispatcher(
              List.of(JdbcTasks.builder("shop").build().handler(Declared.class, (task, c) -> {})),
              List.of());
      default ->
          new Part(
              part,
              () -> ProcessReport.of("RUNNING", 1, List.of()),
              Optional::empty,
              assembly.openConsole()::close);
    };
  }

  private static CuttingProxy postgresProxy() throws IOException {
    return new CuttingProxy(LedgerUrl.of(servers.jdbcUrl()).hosts().getFirst());
  }

  private static Config through(CuttingProxy proxy) {
    String url = LedgerUrl.of(servers.jdbcUrl()).only(proxy.address());
    return config.with(Key.LEDGER_URL, url).with(Key.LEDGER_DIRECT_URL, url);
  }

  private static Config withKafka(String settings) {
    Map<String, String> values = new HashMap<>(config.values());
    for (String setting : settings.split(" ", -1)) {
      String[] halves = setting.split("=", 2);
      values.put("kafka." + halves[0], halves[1]);
    }
    return Config.of(values);
  }
}
