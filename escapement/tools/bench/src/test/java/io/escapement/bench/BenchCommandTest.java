package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.cli.Main;
import io.escapement.cli.Main.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Checks the options of the benchmarks, without running one. */
class BenchCommandTest {

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @Test
  void aNumberTellsWhatIsUsualAndWhatQuickMakesOfIt() {
    assertThat(run("bench", "dispatch", "--help")).isZero();
    assertThat(said(out))
        .containsSubsequence("--tasks=N", "Default: 100000, or 2000 with --quick")
        .containsSubsequence("--tenants=N", "Default: 10")
        .containsSubsequence("--payload=N", "Default: 200");
  }

  @Test
  void pollingIsComparedAtThreeIntervalsUnlessOthersAreNamed() {
    assertThat(run("bench", "dispatch", "--help")).isZero();
    assertThat(said(out)).containsSubsequence("--poll-every=TIME", "Default: 1s,100ms,", "10ms");
  }

  @Test
  void tooFewAreRefusedBeforeAServerIsStarted() {
    assertThat(run("bench", "relay", "--case", "outbox", "--row-events", "1")).isEqualTo(2);
    assertThat(said(err)).isEqualTo("escapement: --row-events is 1; it must be at least 2");
    assertThat(said(out)).isEmpty();
  }

  @Test
  void aBacklogThatIsSmallerThanWhatIsMeasuredIsRefused() {
    assertThat(run("bench", "dispatch", "--case", "tenants", "--backlog", "1000")).isEqualTo(2);
    assertThat(said(err)).contains("--backlog is 1000; it must be at least 500000");
    assertThat(said(out)).isEmpty();
  }

  @Test
  void moreKindsThanHaveHandlersAreRefused() {
    assertThat(run("bench", "dispatch", "--case", "tenants", "--kinds", "11")).isEqualTo(2);
    assertThat(said(err)).isEqualTo("escapement: --kinds is 11; it must be at most 10");
  }

  @Test
  void aDispatcherThatWouldGetNoSlotsIsRefused() {
    assertThat(run("bench", "limits", "--dispatchers", "5")).isEqualTo(2);
    assertThat(said(err))
        .isEqualTo(
            "escapement: --dispatchers is 5; it must be at most topics.partitions, which is 4");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --case application --sides quartz      | --sides: 'quartz' is unknown; use [single, shared,
          --case application --sides pg-boss     | --sides: pg-boss needs --peers DIRECTORY
          --case application --sides single,jpa  | --sides: jpa needs --jpa JAR
          --case application --jpa missing.jar   | --jpa: missing.jar is not a file; build it
          --case application --peers missing     | --peers: there is no pg-boss in missing; install
          --peers missing                        | --peers: there is no pg-boss in missing; install
          --no-kafka                             | only latency, commits, startup and dispatch --case
          --sides single                         | --sides and --jpa need --case application
          """)
  void aSideThatCanNotRunIsRefusedBeforeAServerIsStarted(String options, String reason) {
    assertThat(run(("bench dispatch " + options).split(" ", -1))).isEqualTo(2);
    assertThat(said(err)).startsWith("escapement: " + reason);
    assertThat(said(out)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --sides released             | the side released needs --released DIRECTORY
          --released missing           | --released: missing is not a distribution
          --soak 1m --sides floor      | --soak measures only the sides server, single and separate
          --idle 0s                    | --idle must be a positive time
          --idle 1m --sides floor      | --idle measures only the sides server and released
          --idle 1m --scheduled        | use only one of --idle, --scheduled, --soak
          --scheduled --sides floor    | --scheduled can't measure the side floor
          --soak 0s                    | --soak must be a positive time
          --soak 1m --hold-snapshot 1m | --soak and --hold-snapshot exclude each other
          """)
  void aPipelineThatCanNotRunIsRefusedBeforeAServerIsStarted(String options, String reason) {
    assertThat(run(("bench pipeline " + options).split(" ", -1))).isEqualTo(2);
    assertThat(said(err)).startsWith("escapement: " + reason);
    assertThat(said(out)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --peers missing                  | no side is installed; give --peers or --jpa
          --sides quartz                   | --sides: 'quartz' is unknown; use [graphile-worker, node,
          --sides graphile-worker          | --sides: graphile-worker needs --peers DIRECTORY
          --sides spring --jpa missing.jar | --sides: spring needs --jpa JAR
          --idle 0s                        | --idle must be a positive time
          """)
  void aLatencyThatCanNotBeMeasuredIsRefusedBeforeAServerIsStarted(String options, String reason) {
    assertThat(run(("bench latency " + options).split(" ", -1))).isEqualTo(2);
    assertThat(said(err)).startsWith("escapement: " + reason);
    assertThat(said(out)).isEmpty();
  }

  @Test
  void everyBenchmarkSaysWhatItMeasures() {
    for (String name : new CommandLine(new BenchCommands()).getSubcommands().keySet()) {
      assertThat(run("bench", name, "--help")).isZero();
      assertThat(said(out)).as(name).contains("--repeats=N");
      out.reset();
    }
  }

  private int run(String... arguments) {
    return Main.run(
        new Terminal(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8)),
        Map.of(),
        arguments);
  }

  /** Without its line breaks. */
  private static String said(ByteArrayOutputStream stream) {
    return stream.toString(StandardCharsets.UTF_8).strip().replaceAll("\\s+", " ");
  }
}
