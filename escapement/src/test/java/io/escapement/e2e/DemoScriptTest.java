package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When examples/demo builds. A script stands in for Maven here; CI runs the real build. */
class DemoScriptTest {

  private static final String SOURCE = "ledger/src/main/A.java";
  private static final String PROGRESS = "  Escapement: ledger [1/2]\n";
  private static final String DEMO = "demo|--file|my events|";

  @TempDir private Path scratch;

  @BeforeEach
  void checkOut() throws IOException {
    write("examples/demo", Files.readString(Path.of("../examples/demo")));
    write(SOURCE, "first");
    write("launcher", "#!/bin/sh\nprintf '%s|' \"$@\"\n");
    write(
        "mvnw",
        """
        echo '[INFO] Building Escapement: ledger [1/2]'
        echo '[INFO] details'
        if grep -rq broken ledger; then echo '[ERROR] A.java is broken'; exit 1; fi
        mkdir -p escapement/target/escapement/bin
        install launcher escapement/target/escapement/bin/escapement
        """);
  }

  @Test
  void itBuildsWithProgressOnlyIfTheSourcesHaveChanged() throws Exception {
    assertThat(run(0)).endsWith(PROGRESS + DEMO);
    assertThat(run(0)).isEqualTo(DEMO);

    Path oldJar = write("escapement/target/escapement/lib/old.jar", "");
    Path usersJar = write("escapement/target/escapement/handlers/mine.jar", "");
    Path source = write(SOURCE, "other");
    assertThat(run(0)).endsWith(PROGRESS + DEMO);
    assertThat(oldJar).doesNotExist();
    assertThat(usersJar).exists();

    Files.delete(source);
    assertThat(run(0)).endsWith(PROGRESS + DEMO);
  }

  @Test
  void afterAFailedBuildItShowsTheErrorAndDoesNotRunTheOldDemo() throws Exception {
    run(0);
    write(SOURCE, "broken");

    assertThat(run(1)).contains("A.java is broken", "demo-build.log").doesNotContain(DEMO);
    assertThat(run(1)).contains("A.java is broken");
  }

  private Path write(String name, String text) throws IOException {
    Path file = scratch.resolve("my checkout").resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private String run(int exit) throws Exception {
    Process script =
        new ProcessBuilder("sh", "my checkout/examples/demo", "--file", "my events")
            .directory(scratch.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(script.getInputStream().readAllBytes(), UTF_8);
    assertThat(script.waitFor()).as(output).isEqualTo(exit);
    return output;
  }
}
