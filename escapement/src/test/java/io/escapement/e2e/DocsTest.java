package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.GuidePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The documents agree with what they describe. */
class DocsTest {

  private static final Path EXAMPLE = Path.of("../examples/booking");

  private static final Pattern QUOTE =
      Pattern.compile("```(?:java|sql|xml|properties)\n(.*?)```", Pattern.DOTALL);

  private static final Path DOCS = Path.of("../docs");

  /** The file and the anchor of a relative link. Either may be empty. */
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#\\s]*)#?([^)\\s]*)\\)");

  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  private static final Pattern PROBLEM =
      Pattern.compile("(?:(?:'ACT'|'LOOK'|end),\\s+|select )'([A-Z_]+)'");

  @Test
  void everyRelativeLinkAndAnchorResolves() throws IOException {
    List<Path> pages = new ArrayList<>(pagesIn(DOCS));
    Stream.of(
            "README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", "timer-wheel/README.md")
        .forEach(name -> pages.add(Path.of("..", name)));
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (Link link : links(page)) {
        if (!link.resolves()) {
          broken.add(page + " -> " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void theIndexNamesEveryPage() throws IOException {
    Path index = DOCS.resolve("README.md");
    Path decisions = DOCS.resolve("decisions");
    List<Path> pages = new ArrayList<>(pagesIn(DOCS));
    pages.removeIf(page -> page.equals(index) || page.startsWith(decisions));
    assertThat(links(index)).extracting(Link::file).containsAll(pages);
    assertThat(links(DOCS.resolve("internals/architecture.md")))
        .extracting(Link::file)
        .containsAll(pagesIn(decisions));
  }

  @Test
  void theStartPagesAndGuidesAreShort() throws IOException {
    assertThat(
            GuidePage.all().stream().mapToInt(page -> page.text().split("\\s+", -1).length).sum())
        .isLessThanOrEqualTo(18_000);
  }

  /** Tests find commands and SQL by the language of their block. */
  @Test
  void eachBlockOfAGuideNamesItsLanguage() throws IOException {
    for (GuidePage page : GuidePage.all()) {
      assertThat(page.prose().lines()).as(page.name()).noneMatch(line -> line.startsWith("    "));
      assertThat(page.blocks())
          .as(page.name())
          .extracting(GuidePage.Block::language)
          .allMatch(name -> name.matches("sh|console|sql|text|ini|properties|xml|java|python|js"));
    }
  }

  @Test
  void everyProblemHasASection() throws IOException {
    Path migrations = Path.of("../ledger/src/main/resources/io/escapement/ledger/migration");
    String problems =
        Files.readString(migrations.resolve("operations/R__problems.sql"))
            + Files.readString(migrations.resolve("operations/R__request_problems.sql"))
            + Files.readString(migrations.resolve("records/R__record_monitoring.sql"));
    String manual = Files.readString(DOCS.resolve("reference/problems.md"));
    assertThat(manual).contains("LEDGER_FULL", "LEDGER_FILLING", "TENANT_FULL", "TENANT_FILLING");
    List<String> names = PROBLEM.matcher(problems).results().map(name -> name.group(1)).toList();
    assertThat(names).hasSizeGreaterThan(15);
    assertThat(names).allSatisfy(name -> assertThat(manual).contains("\n## " + name));
  }

  @Test
  void ciRunsTheCommandsOfTheReadmeAsTheyAreWritten() throws IOException {
    List<String> commands =
        Files.readAllLines(Path.of("../README.md")).stream()
            .dropWhile(line -> !line.equals("## Try it"))
            .takeWhile(line -> !line.startsWith("```"))
            .filter(line -> line.startsWith("    "))
            .map(String::strip)
            .toList();
    assertThat(commands).anyMatch(command -> command.endsWith("demo")).contains("./mvnw verify");
    assertThat(Files.readAllLines(Path.of("../.ci/run")).stream().map(String::strip))
        .containsSubsequence(commands);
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

  /** The example is compiled and tested. A quote may leave lines out. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "docs/start/applications.md",
        "docs/guides/testing.md",
        "docs/reference/testing.md"
      })
  void everyQuoteIsInTheExample(String page) throws IOException {
    List<String> quotes = quotes(Files.readString(Path.of("..", page)));
    assertThat(quotes).isNotEmpty();
    assertInExample(quotes);
  }

  @Test
  void theGuideForExistingApplicationsQuotesTheAcceptanceTests() throws IOException {
    Path tests = Path.of("sdk/spring-boot-starter/acceptance");
    String mail = new GuidePage("guides/channels").text().split("## Send mail", -1)[1];
    List<String> quotes =
        quotes(
            new GuidePage("start/existing").text()
                + new GuidePage("guides/interceptors").text()
                + mail);

    assertThat(quotes).isNotEmpty();
    assertIn(
        quotes,
        tests.resolve("store/boot4/pom.xml"),
        tests.resolve("store/src"),
        tests.resolve("src"));
  }

  @Test
  void theReadmeBeginsWithCodeOfTheExample() throws IOException {
    String readme = Files.readString(Path.of("../README.md"));
    List<String> quotes = quotes(readme.substring(0, readme.indexOf("\n## Try it")));
    assertThat(quotes).isNotEmpty();
    assertInExample(quotes);
  }

  private record Link(Path file, String anchor) {

    boolean resolves() throws IOException {
      return Files.exists(file) && (anchor.isEmpty() || anchors().contains(anchor));
    }

    /** As GitHub derives them from the headings. */
    private List<String> anchors() throws IOException {
      return HEADING
          .matcher(Files.readString(file))
          .results()
          .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
          .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
          .toList();
    }
  }

  private static List<Link> links(Path page) throws IOException {
    List<Link> links = new ArrayList<>();
    for (MatchResult link : LINK.matcher(Files.readString(page)).results().toList()) {
      Path file = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
      links.add(new Link(file.normalize(), link.group(2)));
    }
    return links;
  }

  private static List<Path> pagesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".md")).toList();
    }
  }

  /** The sources have a property where the docs have this build's version. */
  private static List<String> quotes(String text) throws IOException {
    String version =
        Pattern.compile("<version>.*</version>")
            .matcher(Files.readString(Path.of("../pom.xml")))
            .results()
            .findFirst()
            .orElseThrow()
            .group();
    return QUOTE
        .matcher(text)
        .results()
        .map(quote -> quote.group(1).replace(version, "<version>${escapement.version}</version>"))
        .toList();
  }

  private static void assertInExample(List<String> quotes) throws IOException {
    assertIn(quotes, EXAMPLE.resolve("pom.xml"), EXAMPLE.resolve("src"));
  }

  private static void assertIn(List<String> quotes, Path... places) throws IOException {
    List<List<String>> sources = new ArrayList<>();
    for (Path place : places) {
      try (Stream<Path> files = Files.walk(place)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          sources.add(lines(Files.readString(file)));
        }
      }
    }
    assertThat(quotes.stream().flatMap(quote -> Stream.of(quote.split("\n\n", -1))))
        .filteredOn(part -> sources.stream().noneMatch(source -> isIn(lines(part), source)))
        .as("quoted, but not in the example")
        .isEmpty();
  }

  private static List<String> lines(String text) {
    return text.lines().map(String::strip).toList();
  }

  private static boolean isIn(List<String> quoted, List<String> source) {
    int found = 0;
    for (String line : source) {
      if (found < quoted.size() && line.equals(quoted.get(found))) {
        found++;
      }
    }
    return found == quoted.size();
  }
}
