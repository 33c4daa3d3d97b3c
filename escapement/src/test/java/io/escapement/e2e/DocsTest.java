package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The documents agree with what they describe. */
class DocsTest {

  private static final Pattern QUOTE =
      Pattern.compile("```(?:java|sql|xml|properties)\n(.*?)```", Pattern.DOTALL);

  private static final Pattern PROBLEM =
      Pattern.compile("(?:(?:'ACT'|'LOOK'|end),\\s+|select )'([A-Z_]+)'");

  @Test
  void everyProblemHasASection() throws IOException {
    Path migrations = Path.of("../ledger/src/main/resources/io/escapement/ledger/migration");
    String problems =
        Files.readString(migrations.resolve("R__57_problems.sql"))
            + Files.readString(migrations.resolve("R__56_request_problems.sql"));
    String manual = Files.readString(Path.of("../docs/operating.md"));
    assertThat(manual).contains("LEDGER_FULL", "LEDGER_FILLING", "TENANT_FULL", "TENANT_FILLING");
    List<String> names = PROBLEM.matcher(problems).results().map(name -> name.group(1)).toList();
    assertThat(names).hasSizeGreaterThan(15);
    assertThat(names).allSatisfy(name -> assertThat(manual).contains("\n### " + name));
  }

  @Test
  void ciRunsTheCommandsOfTheReadmeAsTheyAreWritten() throws IOException {
    List<String> commands =
        Files.readAllLines(Path.of("../README.md")).stream()
            .takeWhile(line -> !line.startsWith("```"))
            .filter(line -> line.startsWith("    "))
            .map(String::strip)
            .toList();
    assertThat(commands).anyMatch(command -> command.endsWith("demo")).contains("./mvnw verify");
    assertThat(Files.readAllLines(Path.of("../.ci/run"))).containsSubsequence(commands);
  }

  @Test
  void nothingLinksToAddressesThatWeDoNotOwn() {
    assertThat(List.of("../pom.xml", "../README.md", "src/main/dist/observe/alerts.yml"))
        .allSatisfy(
            file ->
                assertThat(Path.of(file))
                    .content()
                    .doesNotContain("escapement.io", "github.com/escapement"));
  }

  /** What docs/applications.md quotes is in examples/booking, where it is compiled and tested. */
  @Test
  void everyQuoteIsInTheExample() throws IOException {
    StringBuilder example = new StringBuilder();
    try (Stream<Path> files = Files.walk(Path.of("../examples/booking"))) {
      for (Path file : (Iterable<Path>) files.filter(DocsTest::isSource)::iterator) {
        example.append(Files.readString(file)).append('\n');
      }
    }
    List<String> quotes =
        QUOTE
            .matcher(Files.readString(Path.of("../docs/applications.md")))
            .results()
            .map(MatchResult::group)
            .map(quote -> quote.substring(quote.indexOf('\n') + 1, quote.length() - 3))
            .toList();
    assertThat(quotes).hasSizeGreaterThan(10);
    assertThat(quotes).allSatisfy(quote -> assertThat(example).contains(quote));
  }

  private static boolean isSource(Path file) {
    return Files.isRegularFile(file) && !file.toString().contains("/target/");
  }
}
