package io.escapement.releases;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import io.escapement.config.Key;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares this build with each directory that the script {@code record} has written. */
class ReleasesTest {

  static List<Path> releases() throws IOException {
    try (Stream<Path> files = Files.list(Path.of(""))) {
      List<Path> releases =
          files.filter(one -> Files.exists(one.resolve("signatures.txt"))).sorted().toList();
      assertThat(releases)
          .map(Path::toString)
          .contains("74d842f", "6ea6960", "c457f33f", "bfd73d4e");
      return releases;
    }
  }

  static Stream<Path> delayedRecords() throws IOException {
    return releases().stream().map(one -> one.resolve("delayed.txt")).filter(Files::exists);
  }

  @ParameterizedTest
  @MethodSource("delayedRecords")
  void itsDelayedRecordsMeanTheSame(Path file) throws IOException {
    assertThat(Files.readAllLines(file))
        .isNotEmpty()
        .allSatisfy(
            line -> {
              String[] sides = line.split(DelayedRecords.ARROW, 2);
              assertThat(DelayedRecords.read(sides[0])).isEqualTo(sides[1]).isNotEqualTo("refused");
            });
  }

  @ParameterizedTest
  @MethodSource("releases")
  void itsJavaSignaturesAreKept(Path release) throws IOException {
    List<String> released = Files.readAllLines(release.resolve("signatures.txt"));

    assertThat(released).contains("io.escapement.wheel.TimerWheel");
    assertThat(new Signatures(System.getProperty("java.class.path")).breaks(released))
        .as("changes that break programs of %s; see docs/reference/compatibility.md", release)
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void itsSettingsLoadFromAFileAndFromTheEnvironment(Path release) throws IOException {
    Path file = release.resolve("escapement.properties");
    Map<String, String> settings = new TreeMap<>();
    Map<String, String> variables = new TreeMap<>();
    for (String line : Files.readAllLines(file)) {
      String[] setting = line.split("=", 2);
      settings.put(setting[0], setting[1]);
      variables.put(
          "ESCAPEMENT_" + setting[0].toUpperCase(Locale.ROOT).replaceAll("[.-]", "_"), setting[1]);
    }

    assertThat(settings).containsKey("ledger.url");
    assertThat(ConfigLoader.load(Optional.of(file), Map.of(), List.of()).values())
        .containsAllEntriesOf(settings);
    assertThat(ConfigLoader.load(Optional.empty(), variables, List.of()).values())
        .containsAllEntriesOf(settings);
  }

  @ParameterizedTest
  @CsvSource({"100, 512", "1000, 1000", "5000, 2000"})
  void aSmallKnownLimitLowersOnlyTheDefaultConcurrency(String limit, int concurrency) {
    Config unset = Config.of(Map.of("dispatcher.known-limit", limit));
    Config set =
        Config.of(Map.of("dispatcher.known-limit", limit, "dispatcher.concurrency", "2000"));

    assertThat(unset.number(Key.DISPATCHER_CONCURRENCY)).isEqualTo(concurrency);
    assertThat(set.number(Key.DISPATCHER_CONCURRENCY)).isEqualTo(2000);
  }
}
