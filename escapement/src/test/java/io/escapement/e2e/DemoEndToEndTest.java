package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** CI runs the demo itself, as the README does. */
class DemoEndToEndTest {

  @TempDir private Path scratch;

  @Tag("long")
  @Test
  void theArchiveHasTheFilesOfTheDirectoryAndRuns() throws Exception {
    Distribution built = Distribution.full(scratch);
    Path home = unpackArchive();

    Process diff =
        new ProcessBuilder("diff", "-rq", built.home().toString(), home.toString()).start();
    assertThat(diff.inputReader().lines()).isEmpty();
    assertThat(diff.waitFor()).isZero();
    assertThat(built.at(home).run("demo", "--help").out()).contains("Starts a temporary");
  }

  @Test
  void anUnsupportedPlatformGetsOneLineWithTheAlternative() throws Exception {
    Path temporary = Files.createDirectories(scratch.resolve("tmp"));
    Result demo =
        Distribution.full(scratch)
            .with("ESCAPEMENT_JAVA_OPTS", "-Dos.arch=s390x -Djava.io.tmpdir=" + temporary)
            .run("demo");

    assertThat(demo.exit()).isEqualTo(1);
    assertThat(demo.err()).hasLineCount(1).contains("(s390x); use Docker Compose or your own");
    assertThat(temporary).isEmptyDirectory();
  }

  private Path unpackArchive() throws Exception {
    Path archive = Distribution.full(scratch).home().resolveSibling("escapement.tar.gz");
    Path home = Files.createDirectories(scratch.resolve("my programs")).toRealPath();
    Process tar =
        new ProcessBuilder("tar", "xzf", archive.toString(), "--strip-components=1")
            .directory(home.toFile())
            .start();
    assertThat(tar.waitFor()).isZero();
    return home;
  }
}
