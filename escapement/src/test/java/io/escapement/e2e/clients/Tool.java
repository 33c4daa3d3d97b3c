package io.escapement.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A running program of the machine, and the files that it prints to. */
public record Tool(Process process, Path out, Path err) implements AutoCloseable {

  /** Without the program the test is skipped; with {@code CI=true} it fails. */
  public static void require(String program, String debianPackage) {
    boolean exists =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
    String missing = program + " is missing; install the package " + debianPackage;
    assumeTrue(exists || Boolean.parseBoolean(System.getenv("CI")), missing);
    assertThat(exists).withFailMessage(missing).isTrue();
  }

  public static Tool start(ProcessBuilder command, String input, Path scratch) throws IOException {
    Path in = Files.writeString(Files.createTempFile(scratch, "tool", ".in"), input);
    Path out = Files.createTempFile(scratch, "tool", ".out");
    Path err = Files.createTempFile(scratch, "tool", ".err");
    command.redirectInput(in.toFile()).redirectOutput(out.toFile()).redirectError(err.toFile());
    return new Tool(command.start(), out, err);
  }

  /** Waits for its successful end, and returns its output. */
  public String finish() throws IOException, InterruptedException {
    try {
      int exit = process.waitFor();
      assertThat(exit).as(Files.readString(err)).isZero();
      return Files.readString(out);
    } finally {
      close();
    }
  }

  /** The whole lines of output so far. Throws if the program has ended. */
  public List<String> lines() throws IOException {
    if (!process.isAlive()) {
      throw new IllegalStateException("the client has ended: " + Files.readString(err));
    }
    String text = Records.text(Files.readAllBytes(out));
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
