package io.escapement.assembly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.config.Config;
import io.escapement.ledger.ProcessReport;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthFileTest {

  @TempDir private Path scratch;

  @Test
  void theFileFollowsTheLifeOfTheParts() throws Exception {
    Path file = Files.writeString(scratch.resolve("health"), "stopping 1\n");
    Config config = Config.of(Map.of("health.file", file.toString(), "http.listen", ""));
    try (Parts parts = new Parts()) {
      Monitoring.open(config, parts).close();
      assertThat(file).doesNotExist();
      parts.add(
          new Part(
              "part",
              ProcessReport::stopped,
              Optional::empty,
              () -> assertThat(file).content().startsWith("stopping ")));
      parts.await(CompletableFuture.completedFuture(null));
      assertThat(healthcheck("", file.toString())).isEqualTo("0 running");
    }
    assertThat(healthcheck("", file.toString())).startsWith("1 ").contains("does not exist");
  }

  @Test
  void itIsWrittenEveryFiveSeconds() {
    Path file = scratch.resolve("health");
    HealthFile health = new HealthFile(file);
    health.running(Instant.ofEpochSecond(100));
    health.running(Instant.ofEpochSecond(104));
    assertThat(file).hasContent("running 100");
    health.running(Instant.ofEpochSecond(105));
    assertThat(file).hasContent("running 105");
  }

  @Test
  void aFileThatCannotBeWrittenIsRefused() {
    assertThatThrownBy(() -> new HealthFile(scratch.resolve("missing/health")))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("name a file in a writable directory");
  }

  @ParameterizedTest
  @CsvSource({
    "stopping 100, 0, stopping",
    "running 100, 1, seconds ago",
    "running 99999999999, 1, in the future",
    "running soon, 1, not a health file",
    "'', 1, not a health file"
  })
  void healthcheckReadsTheFileOfItsArgumentOrOfTheEnvironment(
      String line, String exit, String message) throws Exception {
    Files.writeString(scratch.resolve("a file"), line + "\n");

    assertThat(healthcheck("", "a file")).startsWith(exit).contains(message);
    assertThat(healthcheck("a file", "")).startsWith(exit).contains(message);
  }

  /** Returns the exit code and the output. */
  private String healthcheck(String variable, String argument) throws Exception {
    Path script = Path.of("../src/main/dist/bin/healthcheck").toAbsolutePath();
    ProcessBuilder builder =
        new ProcessBuilder("bash", script.toString(), argument)
            .directory(scratch.toFile())
            .redirectErrorStream(true);
    builder.environment().put("ESCAPEMENT_HEALTH_FILE", variable);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return process.waitFor() + " " + output.strip();
  }
}
