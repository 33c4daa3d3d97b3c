package io.escapement.bench;

import io.escapement.api.TaskHandler;
import io.escapement.assembly.CommandFailure;
import io.escapement.cli.Main;
import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import io.escapement.embedded.JavaProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The unpacked distribution of another version, which runs {@link PipelineHandler}.
 *
 * @param home the directory with bin and lib
 */
record ReleasedVersion(Path home) {

  /** Other settings may be unknown to that version. */
  private static final Pattern SETTINGS =
      Pattern.compile(
          "ledger[.](url|user|password)|topics[.](prefix|partitions)|relay[.]slot|kafka[.](?!enabled$).*");

  ReleasedVersion {
    if (!Files.isDirectory(home.resolve("app")) || !Files.isDirectory(home.resolve("lib"))) {
      throw CommandFailure.usageError(
          "--released: %s is not a distribution; name the directory with bin, app and lib"
              .formatted(home),
          null);
    }
  }

  static Map<String, String> settings(Config config) {
    Map<String, String> settings = new HashMap<>(config.values());
    settings.keySet().removeIf(name -> !SETTINGS.matcher(name).matches());
    return settings;
  }

  void migrate(Config config, BenchRun run) {
    Path file = BenchProcess.write(settings(config), run.scratch());
    try (JavaProcess migrate =
        BenchProcess.launch(
            "migrate",
            program(Main.class, "migrate", run),
            Map.of(ConfigLoader.FILE_VARIABLE, file.toString()))) {
      if (migrate.awaitExit() != 0) {
        throw new CommandFailure("--released: migrate failed: " + migrate.output());
      }
    }
  }

  /** For a {@link WarmProcess}. */
  JavaProcess.Builder repeated(String part, BenchRun run) {
    return program(RepeatedCommand.class, part, run);
  }

  private JavaProcess.Builder program(Class<?> main, String command, BenchRun run) {
    try {
      List<Path> classPath = new ArrayList<>(List.of(additions(run.scratch().resolve("released"))));
      for (String folder : List.of("app", "lib")) {
        try (Stream<Path> jars = Files.list(home.resolve(folder))) {
          jars.sorted().forEach(classPath::add);
        }
      }
      return JavaProcess.on(classPath, main.getName(), command);
    } catch (IOException e) {
      throw new CommandFailure("--released: " + home + " can't be started: " + e, e);
    }
  }

  /** Fills a directory for the class path. */
  private static Path additions(Path directory) throws IOException {
    if (Files.exists(directory)) {
      return directory;
    }
    Path services = Files.createDirectories(directory.resolve("META-INF/services"));
    Files.writeString(
        services.resolve(TaskHandler.class.getName()), PipelineHandler.class.getName());
    for (Class<?> type : List.of(PipelineHandler.class, RepeatedCommand.class)) {
      String file = type.getName().replace('.', '/') + ".class";
      Files.createDirectories(directory.resolve(file).getParent());
      try (InputStream bytes = type.getResourceAsStream("/" + file)) {
        Files.copy(Objects.requireNonNull(bytes), directory.resolve(file));
      }
    }
    return directory;
  }
}
