package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Distribution.Started;
import io.escapement.ledger.AwaitDefaults;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the smoke test says where it can't be run. */
class ComposeSmokeEndToEndTest {

  @TempDir private Path scratch;
  private Path bin;

  @BeforeEach
  void aPathOfItsOwn() throws Exception {
    bin = Files.createDirectory(scratch.resolve("bin"));
    script("dirname", "exec /usr/bin/dirname \"$@\"");
  }

  @Test
  void withoutDocker() throws Exception {
    expect("docker is not on the PATH; install Docker with Compose");
  }

  @Test
  void withoutAnEngine() throws Exception {
    script("docker", "exit 1");
    expect("Docker does not answer; start it, or set DOCKER_HOST");
  }

  @Test
  void withoutCompose() throws Exception {
    script("docker", "[ \"$1\" = info ]");
    expect("Docker Compose is missing; install docker-compose-plugin");
  }

  private void expect(String complaint) throws Exception {
    Distribution slim = Distribution.slim(scratch).with("PATH", bin.toString());
    Started test = slim.start(slim.home().resolve("bin/compose-smoke-test"));
    assertThat(test.process().waitFor(AwaitDefaults.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();
    Result result = test.read();
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).isEqualTo("compose-smoke-test: " + complaint + "\n");
    assertThat(result.out()).isEmpty();
  }

  private void script(String name, String body) throws Exception {
    Path file = Files.writeString(bin.resolve(name), "#!/bin/sh\n" + body + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
