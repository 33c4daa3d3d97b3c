package io.escapement.e2e;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Builds a release from the history of this checkout. It never changes, so all checkouts share it.
 */
final class ReleasedDistribution {

  private static final Path CACHE =
      Path.of(System.getProperty("user.home"), ".cache/escapement/releases");

  private static final String BUILD =
      """
      top=$(git rev-parse --show-toplevel)
      git -C "$top" archive "$1" | tar x --exclude='*/src/test/java/*'
      # Its checks take most of the build's time, and may not run on this JDK.
      sed -i.orig -e '/-Xplugin:/d' -e '/-Werror/d' -e '/<fork>/d' pom.xml
      cp "$top/.mvn/jvm.config" .mvn
      ./mvnw --batch-mode -T1 -DskipTests -Dspotless.check.skip -Denforcer.skip -Dmaven.javadoc.skip \\
        -Dmaven.source.skip -Darchive.phase=none package -pl escapement -am > build.log
      cp -R escapement/target/escapement-slim "$2"
      """;

  private ReleasedDistribution() {}

  /** The home of its slim distribution. */
  static Path slim(String commit) throws Exception {
    Path home = CACHE.resolve(commit);
    if (Files.exists(home)) {
      return home;
    }
    Path sources = Files.createDirectories(Path.of("target/old-" + commit.substring(0, 7)));
    boolean present = run(sources, "git cat-file -e \"$1\"", commit, "");
    String missing = "this checkout lacks the commit " + commit + "; run git fetch --unshallow";
    assumeTrue(present || Boolean.parseBoolean(System.getenv("CI")), missing);
    assertThat(present).as(missing).isTrue();

    Path partial = Files.createTempDirectory(Files.createDirectories(CACHE), "partial");
    assertThat(run(sources, BUILD, commit, partial + "/home"))
        .as("see %s/build.log", sources)
        .isTrue();
    Files.move(partial.resolve("home"), home, ATOMIC_MOVE);
    Files.delete(partial);
    return home;
  }

  private static boolean run(Path directory, String script, String commit, String target)
      throws Exception {
    return new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", script, "bash", commit, target)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }
}
