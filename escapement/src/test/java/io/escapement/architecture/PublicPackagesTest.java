package io.escapement.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.architecture.Modules.MavenModule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The comment of each package says whether it is public, as releases/public.txt does. */
class PublicPackagesTest {

  @Test
  void eachPackageSaysWhetherItIsPublic() throws Exception {
    assertThat(wronglyMarked(comments())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "io.escapement.added, ''",
    "io.escapement.cli, /** The command line. */",
    "io.escapement.cli, /** Public API. */",
    "io.escapement.api, /** Internal. */",
    "io.escapement.kafka, /** Internal. Does not name its public exception. */"
  })
  void aWrongMarkIsFound(String name, String comment) throws Exception {
    Map<String, String> comments = comments();
    comments.put(name, comment);

    assertThat(wronglyMarked(comments)).containsExactly(name);
  }

  private static List<String> wronglyMarked(Map<String, String> comments) throws Exception {
    List<String> listed =
        Files.readAllLines(Path.of("releases/public.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    List<String> wrong = new ArrayList<>();
    comments.forEach(
        (name, comment) -> {
          String mark = listed.contains(name) ? "Public API." : "Internal.";
          if (!comment.replaceFirst("^/\\*\\*[\\s*]*", "").startsWith(mark)) {
            wrong.add(name);
          }
        });
    // The other lines are single types, which their package must name.
    for (String type : listed) {
      int dot = type.lastIndexOf('.');
      String name = type.substring(0, dot);
      if (!comments.containsKey(type)
          && !comments.getOrDefault(name, "").contains(type.substring(dot + 1))) {
        wrong.add(name);
      }
    }
    return wrong;
  }

  /** The package-info.java of each package of main code, or an empty text if it has none. */
  private static Map<String, String> comments() throws Exception {
    Map<String, String> comments = new TreeMap<>();
    for (MavenModule module : Modules.all()) {
      Path sources = Modules.ROOT.resolve(module.folder()).resolve("src/main/java");
      if (!Files.exists(sources.resolve("io/escapement"))) {
        continue;
      }
      try (Stream<Path> files = Files.walk(sources)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String name = sources.relativize(file.getParent()).toString().replaceAll("[/\\\\]", ".");
          if (file.endsWith("package-info.java")) {
            comments.put(name, Files.readString(file));
          } else {
            comments.putIfAbsent(name, "");
          }
        }
      }
    }
    return comments;
  }
}
