package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.TestServers.Kind;
import io.escapement.e2e.workers.Library;
import io.escapement.ledger.OnlyWithChaos;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Benchmarks run and tell what they should; how fast anything is, no test asks. So some run at
 * once: mostly they wait, for servers and parts to start, for due times, for calm.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
@Order(4)
class BenchEndToEndTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** So that what counts what a dispatcher asks for has something to count soon. */
  private static final String[] OFTEN = {"--set", "dispatcher.sweep=1s"};

  /** Enough for two processes. Each case creates and deletes its topics. */
  private static final String[] FEW_PARTITIONS = {"--set", "topics.partitions=2"};

  private static final String[] APPLICATION = {"--case=application", "--warm-up=50", "--tasks=500"};

  /** Shared, because starting servers takes longer than a quick benchmark. */
  private static @Nullable TestServers servers;

  @TempDir private Path scratch;
  private Distribution escapement;
  private boolean startsOwnServers;

  private static synchronized TestServers servers() throws Exception {
    if (servers == null) {
      servers = TestServers.start();
    }
    return servers;
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  @BeforeEach
  void assembled() {
    escapement = Distribution.full(scratch);
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void ingestIsMeasuredBesideABareLoopAndBesideAHistory() throws Exception {
    assertThat(figures("ingest", "ingest", "--history=500", "--warm-up=100", "--records=1000"))
        .containsExactlyInAnyOrder(
            "bare tasks_per_s",
            "bare ratio_to_bare",
            "one process tasks_per_s",
            "one process ratio_to_bare",
            "two processes tasks_per_s",
            "two processes ratio_to_bare",
            "bare, history tasks_per_s",
            "bare, history ratio_to_bare",
            "bare, history history_ratio",
            "one process, history tasks_per_s",
            "one process, history ratio_to_bare",
            "one process, history history_ratio");
  }

  @Test
  @OnlyWithChaos
  void thePipelineIsMeasuredBesideItsBaselines() throws Exception {
    // As benchmarks usually do.
    startsOwnServers = Kind.chosen() == Kind.EMBEDDED;
    List<String> figures =
        figures("pipeline", "pipeline", "--tasks=200", "--sides=server,alternative,floor");
    assertThat(figures.contains("server broker_requests_at_200")).isEqualTo(startsOwnServers);
    assertThat(figures)
        .contains(
            "server tasks_per_s",
            "server wal_per_task",
            "server: PostgreSQL cpu_per_task_at_full_load",
            "server to alternative tasks_per_s",
            "server to alternative row_p99_at_20",
            "server to alternative cpu_per_task_at_200",
            "server to floor row_p50_at_200");
  }

  @Test
  @OnlyWithChaos
  void thePipelineIsMeasuredOverTime() throws Exception {
    assertThat(positiveFigures("pipeline", "pipeline", "--hold-snapshot", "1m"))
        .contains("minute 1 p99_ms");
    assertThat(figures("pipeline", "pipeline", "--idle=2s"))
        .contains("server idle_statements_per_s", "server idle_core_percent");
    assertThat(figures("pipeline", "pipeline", "--scheduled", "--sides=server,alternative"))
        .containsExactly("server scheduled_p50", "server scheduled_p99");
    assertThat(figures("pipeline", "pipeline", "--soak=6s", "--sides=separate"))
        .contains(
            "separate, last to third row_p99_ms",
            "separate, last to third heap_mb",
            "separate, last to third tables_mb");
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void theRelayIsMeasuredAlone() throws Exception {
    assertThat(
            figures(
                "relay",
                "relay",
                "--events=5000",
                "--seconds=1",
                "--set",
                "relay.poll-interval=5ms"))
        .containsExactlyInAnyOrder(
            "200 transactions a second p50_ms",
            "200 transactions a second p99_ms",
            "idle idle_core_percent",
            "kill -9 of the leader takeover_ms",
            "full load events_per_s");
  }

  @Test
  void theDispatcherIsMeasuredBesideABareLoopAndOtherSoftware() throws Exception {
    assertThat(positiveFigures("dispatch", "dispatch", "--warm-up=50", "--tasks=300", "--peers"))
        .containsExactlyInAnyOrder(
            "floor tasks_per_s",
            "wheel tasks_per_s",
            "wheel ratio_to_floor",
            "minimal loop tasks_per_s",
            "db-scheduler tasks_per_s");
  }

  @Tag("long")
  @Test
  void otherSoftwareThatEndsEarlyIsNamed() throws Exception {
    Path node = scratch.resolve("node_modules/.bin/node");
    Files.createDirectories(node.getParent());
    Files.createDirectory(scratch.resolve("node_modules/pg-boss"));
    Files.writeString(node, "#!/bin/sh\n");
    assertThat(node.toFile().setExecutable(true)).isTrue();
    assertThat(
            quickly(
                    "application",
                    with(APPLICATION, "dispatch", "--sides=pg-boss", "--peers=" + scratch))
                .err())
        .contains("pg-boss ended before its work");
  }

  /**
   * The case transactional runs the same code, for one more side. The second repeat reuses the
   * JVMs.
   */
  @Test
  @OnlyWithChaos
  void jobsThatWriteARowAreComparedWithOtherSoftware() throws Exception {
    List<String> figures =
        figures(
            "application",
            with(APPLICATION, "dispatch", "--sides=shared,batch,db-scheduler", "--repeats=2"));
    assertThat(figures.removeIf(name -> name.endsWith(" jit_ms_per_task")))
        .isEqualTo(OS.LINUX.isCurrentOs());
    assertThat(figures)
        .containsExactlyInAnyOrder(
            "shared tasks_per_s",
            "shared cpu_ms_per_task",
            "shared ratio_to_db-scheduler",
            "batch tasks_per_s",
            "batch cpu_ms_per_task",
            "db-scheduler tasks_per_s",
            "db-scheduler cpu_ms_per_task");
  }

  @Test
  @OnlyWithChaos
  void jobsThatWriteARowAreMeasuredWithoutKafka() throws Exception {
    assertThat(
            figures("application", with(APPLICATION, "dispatch", "--sides=single", "--no-kafka")))
        .contains("single tasks_per_s");
  }

  @Test
  @OnlyWithChaos
  void theLatencyOfAWorkerIsMeasured() throws Exception {
    assertThat(
            positiveFigures("latency", "latency", "--peers=" + Library.NODE.project(), "--idle=1s"))
        .containsExactly(
            "node start_p50",
            "node start_p90",
            "node result_p50",
            "node result_p90",
            "node start_after_idle");
  }

  @Test
  @OnlyWithChaos
  void commitsAreMeasuredWithAndWithoutWakeUps() throws Exception {
    assertThat(positiveFigures("commits", "commits", "--repeats=2"))
        .contains("with commits_per_s", "without commits_per_s", "with ratio_to_without");
  }

  @Test
  @OnlyWithChaos
  void theStartOfUpIsMeasured() throws Exception {
    assertThat(positiveFigures("startup", "startup", "--no-kafka"))
        .containsExactly("first start first_task_s", "restart first_task_s");
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void aBacklogOfManyTenantsIsMeasuredBesideOneOfFew() throws Exception {
    assertThat(
            positiveFigures(
                "tenants",
                "dispatch",
                "--case=tenants",
                "--backlog=1000",
                "--warm-up=100",
                "--drained=500",
                "--many-tenants=100"))
        .containsExactly("few tasks_per_s", "many tasks_per_s", "many ratio_to_few");
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void lateClaimsAreMeasured() throws Exception {
    assertThat(positiveFigures("lateness", "dispatch", "--case=lateness", "--seconds=1"))
        .containsExactlyInAnyOrder("500/s p50_ms", "500/s p99_ms", "500/s max_ms");
  }

  @Test
  @OnlyWithChaos
  void schedulesAreMeasuredBesideTimers() throws Exception {
    assertThat(positiveFigures("schedules", "schedules"))
        .containsExactly(
            "timers last_start_ms", "schedules last_start_ms", "schedules ratio_to_timers");
  }

  /** On a busy machine, a dispatcher may claim nothing in the measured second. */
  @Test
  @OnlyWithChaos
  void theUseOfLimitsIsMeasuredAndUnlimitedWorkBesideAFullOne() throws Exception {
    assertThat(figures("limits", with(OFTEN, "limits")))
        .containsExactly(
            "rate share_of_limit",
            "rate smallest_dispatcher_share",
            "short tasks share_of_limit",
            "short tasks smallest_dispatcher_share",
            "long tasks share_of_limit",
            "long tasks smallest_dispatcher_share",
            "alone tasks_per_s",
            "beside tasks_per_s",
            "beside ratio_to_alone");
  }

  @Test
  @OnlyWithChaos
  void publishingIsMeasuredBesideLoopsAndAHandler() throws Exception {
    assertThat(positiveFigures("publish", "publish"))
        .contains(
            "channel ratio_to_reading",
            "channel ratio_to_marking",
            "channel p99_to_handler",
            "marking p99_to_handler");
  }

  @Test
  @OnlyWithChaos
  void orderedKeysAreMeasuredBesideUnorderedWorkAndABlockedKey() throws Exception {
    assertThat(positiveFigures("keys", with(OFTEN, "keys")))
        .containsExactly(
            "one key steps_per_s",
            "ordered tasks_per_s",
            "unordered tasks_per_s",
            "blocked tasks_per_s",
            "ordered ratio_to_unordered",
            "blocked ratio_to_unordered");
  }

  @Test
  @OnlyWithChaos
  void admissionIsMeasuredWithAndWithoutReservations() throws Exception {
    assertThat(positiveFigures("reservations", "reservations", "--repeats=2"))
        .containsExactly(
            "shared tasks_per_s",
            "reserved tasks_per_s",
            "reserved ratio_to_shared",
            "reserved ratio_to_shared_p25",
            "reserved ratio_to_shared_p75");
  }

  @Test
  @OnlyWithChaos
  void theWaysOfFindingDueWorkAreMeasuredSideBySide() throws Exception {
    List<String> metrics =
        List.of("p50_ms", "p99_ms", "max_ms", "statements_per_s", "buffers_per_s", "core_percent");
    assertThat(
            positiveFigures(
                "discovery",
                with(
                    OFTEN,
                    "dispatch",
                    "--case",
                    "discovery",
                    "--poll-every",
                    "100ms",
                    "--idle-seconds",
                    "3")))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of("wheel", "poll 100ms")
                .flatMap(way -> metrics.stream().map(metric -> way + " " + metric))
                .toList());
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void aTenantsLatenessIsMeasuredAloneAndBesideAnothersBacklog() throws Exception {
    assertThat(positiveFigures("fairness", "dispatch", "--case=fairness", "--seconds=1"))
        .containsExactlyInAnyOrder(
            "alone p50_ms",
            "alone p99_ms",
            "alone max_ms",
            "beside p50_ms",
            "beside p99_ms",
            "beside max_ms",
            "beside p99_ratio");
  }

  /** The control: beside nothing, nothing is measured. */
  @Tag("long")
  @Test
  @OnlyWithChaos
  void aBacklogThatEndsTooSoonIsNoBacklog() throws Exception {
    Result result =
        quickly(
            "fairness",
            "dispatch",
            "--case=fairness",
            "--tasks=1",
            "--handler-ms=1",
            "--seconds=1");
    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("the backlog ended before the measurement");
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void theOutboxIsMeasured() throws Exception {
    assertThat(
            positiveFigures(
                "outbox",
                "relay",
                "--case=outbox",
                "--rate=20",
                "--steady-seconds=1",
                "--held-seconds=1"))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of("steady", "vacuum held back", "after")
                .flatMap(phase -> Stream.of(phase + " largest_mb", phase + " last_mb"))
                .toList());
  }

  @Tag("long")
  @Test
  @OnlyWithChaos
  void anIdleDispatcherIsMeasured() throws Exception {
    assertThat(
            positiveFigures(
                "idle",
                with(OFTEN, "dispatch", "--case=idle", "--idle-seconds=3", "--waiting=100")))
        .containsExactlyInAnyOrder(
            "idle statements_per_s", "idle buffers_per_s", "idle core_percent");
  }

  @Test
  void aBenchmarkThatCanNotWriteItsFiguresSaysSoBeforeItBegins() throws Exception {
    Result result = escapement.run("bench", "relay", "--json", "/nonexistent/figures.json");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err())
        .startsWith("escapement: --json: /nonexistent/figures.json")
        .hasLineCount(1);
    assertThat(result.out()).isEmpty();
  }

  @Test
  void benchWithoutANameSaysWhichThereAre() throws Exception {
    Result result = escapement.run("bench");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("ingest", "relay", "dispatch", "pipeline").hasLineCount(1);
  }

  /** As below; each figure must be more than nothing. */
  private List<String> positiveFigures(String bench, String... command) throws Exception {
    List<String> told = figures(bench, command);
    for (String line : Files.readAllLines(file(bench))) {
      assertThat(JSON.readTree(line).get("value").asDouble()).as(line).isPositive();
    }
    return told;
  }

  /** The cases and metrics that a quick run tells, each checked for its shape. */
  private List<String> figures(String bench, String... command) throws Exception {
    Result result = quickly(bench, command);
    assertThat(result.exit()).as(result.toString()).isZero();
    List<String> told = new ArrayList<>();
    for (String line : Files.readAllLines(file(bench))) {
      JsonNode figure = JSON.readTree(line);
      assertThat(figure.fieldNames())
          .toIterable()
          .containsExactly("bench", "case", "metric", "value", "unit");
      assertThat(figure.get("bench").asText()).isEqualTo(bench);
      assertThat(figure.get("value").isNumber()).as(line).isTrue();
      assertThat(figure.get("value").asDouble()).as(line).isNotNegative();
      assertThat(figure.get("unit").asText()).isNotEmpty();
      told.add(figure.get("case").asText() + " " + figure.get("metric").asText());
      assertThat(result.out()).contains(figure.get("metric").asText());
    }
    return told;
  }

  /** Runs one. The parts that it starts inherit this variable. */
  private Result quickly(String bench, String... command) throws Exception {
    escapement.with("JDK_JAVA_OPTIONS", escapement.javaOptions());
    String[] order = with(command, "bench");
    order = with(new String[] {"--quick", "--json", file(bench).toString()}, order);
    order = with(FEW_PARTITIONS, order);
    if (startsOwnServers) {
      return escapement.run(order);
    }
    servers().settings().forEach(escapement::with);
    return escapement.run(with(new String[] {"--given"}, order));
  }

  private Path file(String bench) {
    return scratch.resolve(bench + ".json");
  }

  private static String[] with(String[] last, String... first) {
    return Stream.concat(Stream.of(first), Stream.of(last)).toArray(String[]::new);
  }
}
