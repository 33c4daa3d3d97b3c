package io.escapement.e2e;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The reference has exactly the metrics of the sources. A scrape can't show that, because many
 * appear only with their first value. {@link UpEndToEndTest} compares the labels with a scrape.
 */
class MetricsDocsTest {

  private static final Pattern ROW = Pattern.compile("(?m)^\\| `(escapement_\\w+)` \\|([^|]*)\\|");
  private static final Pattern LABEL = Pattern.compile("`(\\w+)`");
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(escapement_\\w+)(\\{.*})? ");
  private static final Pattern SAMPLE_LABEL = Pattern.compile("(\\w+)=\"");

  /** A call of {@code Meters} with a name and a help text, or of Micrometer with a whole name. */
  private static final Pattern IN_JAVA =
      Pattern.compile(
          "\\.(gauge|count|counter|timer|registered|sizes|builder)\\(\\s*(?:registry,\\s*)?"
              + "(?:\"([a-z.]+)\",\\s*\"[A-Z1]|\"escapement\\.([a-z.]+)\",)");

  /** A row of {@code figures()}: a name and a help text. */
  private static final Pattern IN_SQL = Pattern.compile("'([a-z.]+)', '[A-Z]\\w* ");

  private static final Pattern FIGURES =
      Pattern.compile("(?s)create or replace function escapement\\.\\w*figures\\(.*?\\$\\$;");

  @Test
  void theDocumentedMetricsAreThoseOfTheSources() throws IOException {
    Set<String> names = new TreeSet<>();
    Files.walkFileTree(
        Path.of(".."),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return folder
                    .toString()
                    .matches(".*/(target|node_modules|\\.git|\\.\\w+_cache|tools|src/test)")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (file.toString().matches(".*\\.(java|sql)")) {
              addMetrics(Files.readString(file), names);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    assertThat(documented().keySet()).containsExactlyInAnyOrderElementsOf(names);
  }

  private static void addMetrics(String source, Set<String> names) {
    for (var call : IN_JAVA.matcher(source).results().toList()) {
      String suffix =
          switch (call.group(1)) {
            case "count", "counter" -> ".total";
            case "timer", "registered" -> ".seconds";
            default -> "";
          };
      names.add(inPrometheus((call.group(2) == null ? call.group(3) : call.group(2)) + suffix));
    }
    FIGURES
        .matcher(source)
        .results()
        .flatMap(function -> IN_SQL.matcher(function.group()).results())
        .forEach(row -> names.add(inPrometheus(row.group(1))));
  }

  private static String inPrometheus(String name) {
    return "escapement_" + name.replace('.', '_');
  }

  /** Each sample of a scrape belongs to a documented metric, and has its labels. */
  static void assertDocumented(String scrape) throws IOException {
    Map<String, Set<String>> documented = documented();
    assertThat(SAMPLE.matcher(scrape).results())
        .isNotEmpty()
        .allSatisfy(
            sample ->
                assertThat(
                        documented.get(sample.group(1).replaceAll("_(bucket|count|sum|max)$", "")))
                    .as(sample.group())
                    .isEqualTo(firstGroups(SAMPLE_LABEL, sample.group().replace("le=", ""))));
  }

  private static Map<String, Set<String>> documented() throws IOException {
    return ROW.matcher(Files.readString(Path.of("../docs/reference/metrics.md")))
        .results()
        .collect(toMap(row -> row.group(1), row -> firstGroups(LABEL, row.group(2))));
  }

  private static Set<String> firstGroups(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).collect(toSet());
  }
}
