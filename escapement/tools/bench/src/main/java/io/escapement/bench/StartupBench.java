package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BenchSql;
import io.escapement.config.ConfigLoader;
import io.escapement.ledger.LedgerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
    name = "startup",
    description = {
      "The time from the start of the command up until its first task is done.",
      "Each repeat starts it with a new data directory, and then again with the same one. The task"
          + " is enqueued when up has printed its addresses."
    })
final class StartupBench extends BenchCommand {

  @Override
  boolean offersNoKafka() {
    return true;
  }

  @Override
  Figures measure(BenchRun run) {
    Figures figures = new Figures("startup");
    repeat(
        run,
        () -> {
          try {
            Path data = Files.createTempDirectory(run.scratch(), "up");
            for (String name : List.of("first start", "restart")) {
              double seconds = secondsToTask(run, data, name);
              run.print("  %s: %.1f s", name, seconds);
              figures.add(name, "first_task_s", seconds, "s");
            }
          } catch (IOException e) {
            throw new CommandFailure(launcher() + " up can't be run: " + e, e);
          }
        });
    return figures;
  }

  private double secondsToTask(BenchRun run, Path data, String taskId) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
                launcher(),
                "up",
                "--json",
                "--data-dir=" + data,
                "--up-postgres-port=0",
                "--up-kafka-port=0",
                "--set=http.listen=127.0.0.1:0",
                "--set=console.listen=127.0.0.1:0",
                "--set=kafka.enabled=" + run.usesKafka())
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    command
        .environment()
        .keySet()
        .removeIf(key -> key.startsWith(ConfigLoader.VARIABLE_PREFIX) && !key.endsWith("_OPTS"));
    long startNanos = System.nanoTime();
    Process up = command.start();
    try {
      String line = up.inputReader(UTF_8).readLine();
      if (line == null) {
        throw new CommandFailure("up ended before it was ready; see its output above");
      }
      JsonNode addresses = new ObjectMapper().readTree(line);
      try (BenchSql sql =
          BenchSql.connect(
              LedgerConfig.of(
                  addresses.get("ledgerUrl").asText(), addresses.get("ledgerUser").asText(), ""))) {
        sql.number(
            "schedule_job", BenchInstance.SOURCE, taskId, "demo.reminder.send", "{}", "north");
        run.await(
            "the first task",
            BenchProcess.START_LIMIT,
            List.of(),
            () -> sql.number("is_done", BenchInstance.SOURCE, taskId) == 1);
      }
      return (System.nanoTime() - startNanos) / 1e9;
    } finally {
      up.toHandle().destroy();
      up.onExit().join();
    }
  }
}
