package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The product calls no function of the folder {@code compat}. */
class CompatFolderTest {

  private static final Path MAIN = Path.of("src/main");
  private static final Pattern DEFINED = Pattern.compile("replace function escapement\\.(\\w+)");

  private final List<Path> files = files();
  private final List<String> compat =
      files.stream()
          .filter(CompatFolderTest::isCompat)
          .flatMap(file -> DEFINED.matcher(read(file)).results())
          .map(found -> found.group(1))
          .toList();

  @Test
  void noOtherSqlAndNoJavaCallsThem() {
    assertThat(compat).contains("claim_due", "horizon", "lanes_of", "fence", "complete");
    assertThat(files.stream().filter(file -> !isCompat(file)).flatMap(this::calls)).isEmpty();
  }

  @Test
  void aCallIsFound() {
    assertThat(files.stream().flatMap(this::calls)).contains("R__claim_by_id.sql: oldest_due");
  }

  private Stream<String> calls(Path file) {
    boolean java = file.toString().endsWith(".java");
    String text = java ? read(file) : read(file).replaceAll("--.*|'[^'\\n]*'", "");
    return compat.stream()
        .filter(name -> text.contains(name + "("))
        .filter(
            name ->
                Pattern.compile((java ? "escapement\\." : "\\b") + name + "\\(")
                    .matcher(text)
                    .find())
        .map(name -> file.getFileName() + ": " + name);
  }

  private static boolean isCompat(Path file) {
    return file.getParent().endsWith("compat");
  }

  private static List<Path> files() {
    try (Stream<Path> all = Files.walk(MAIN)) {
      return all.filter(file -> file.getFileName().toString().matches("R__.*|.*\\.java")).toList();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
