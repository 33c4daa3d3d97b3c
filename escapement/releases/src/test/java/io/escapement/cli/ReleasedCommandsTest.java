package io.escapement.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class ReleasedCommandsTest {

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
  private final Main.Terminal terminal = new Main.Terminal(stream, stream);

  @ParameterizedTest
  @MethodSource("io.escapement.releases.ReleasesTest#releases")
  void everyCommandAndFlagOfAReleaseExists(Path release) throws IOException {
    List<String> lines = Files.readAllLines(release.resolve("commands.txt"));

    assertThat(lines).anyMatch(line -> line.matches("dispatch .*--ledger-url.*"));
    assertThat(missing(lines)).isEmpty();
  }

  @Test
  void aMissingCommandOrFlagIsFound() {
    assertThat(missing(List.of("bench gone", "audit --from --gone")))
        .containsExactly("escapement bench gone", "escapement audit --gone");
  }

  @ParameterizedTest
  @CsvSource({
    "bench lateness --seconds 5, bench dispatch --case=lateness --seconds 5",
    "-v bench fairness --backlog=7 --rate 3, -v bench dispatch --case=fairness --tasks=7 --rate 3",
    "bench idle --seconds 5 --dir idle, bench dispatch --case=idle --idle-seconds 5 --dir idle",
    "bench -v discovery --rate 9, bench -v dispatch --case=discovery --discovery-rate 9",
    "bench outbox --events 4, bench relay --case=outbox --row-events 4",
    "bench relay --events 4, bench relay --events 4",
    "show bench idle, show bench idle"
  })
  void aDeprecatedBenchmarkKeepsTheMeaningOfItsFlags(String given, String meant) {
    assertThat(String.join(" ", DeprecatedCommands.translate(given.split(" ", -1))))
        .isEqualTo(meant);
  }

  @Test
  void theProgramRunsTheTranslatedCommand() {
    assertThat(Main.run(terminal, Map.of(), "bench", "outbox", "--events", "1")).isEqualTo(2);
    assertThat(output.toString(StandardCharsets.UTF_8))
        .contains("--row-events is 1; it must be at least 2");
  }

  private List<String> missing(List<String> lines) {
    CommandLine root = CommandTree.build(terminal, Map.of());
    List<String> missing = new ArrayList<>();
    for (String line : lines) {
      CommandLine command = root;
      for (String word : DeprecatedCommands.translate(line.split(" ", -1))) {
        if (command.getSubcommands().containsKey(word)) {
          command = command.getSubcommands().get(word);
        } else if (!command.getCommandSpec().optionsMap().containsKey(word.split("=", 2)[0])) {
          missing.add(command.getCommandSpec().qualifiedName() + " " + word);
        }
      }
    }
    return missing;
  }
}
