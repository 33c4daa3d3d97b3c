package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Order(0)
class DemoEndToEndTest {

  @TempDir private Path scratch;

  @Tag("long")
  @Test
  void theDemoOfTheUnpackedArchiveKeepsItsPromisesAndLeavesNothingBehind() throws Exception {
    Path temporary = Files.createDirectories(scratch.resolve("tmp"));
    Path home = unpackArchive();
    Path classes = scratch.resolve("classes.txt");
    Distribution escapement =
        Distribution.full(scratch)
            .at(home)
            .with(
                "ESCAPEMENT_JAVA_OPTS",
                "-Djava.io.tmpdir=" + temporary + " -XX:DumpLoadedClassList=" + classes);

    Result demo = escapement.run("demo");

    assertThat(demo.exit()).as(demo.toString()).isZero();
    assertThat(demo.err()).isEmpty();
    assertThat(demo.out())
        .contains("Every accepted task was done with exactly one effect")
        .contains("audit      nothing found")
        .containsPattern("accepted +\\d{4} ")
        .containsPattern("replay +\\d+ ")
        .containsPattern("conflict +\\d+ ")
        .containsPattern("invalid +\\d+ ")
        .containsPattern("\n  tenant_full +\\d+ ")
        .containsPattern("lateness   p50 \\d+ ms, p99 \\d+ ms, max \\d+ ms")
        .contains("Try next:", "'" + home + "/bin/escapement' up");
    // Not a terminal: nothing is redrawn.
    assertThat(demo.out()).doesNotContain("\u001b");
    try (var left = Files.list(temporary)) {
      List<String> names = left.map(path -> path.getFileName().toString()).toList();
      assertThat(names).noneMatch(name -> name.startsWith("escapement-demo"));
    }
    ClassArchives.create(classes);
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
