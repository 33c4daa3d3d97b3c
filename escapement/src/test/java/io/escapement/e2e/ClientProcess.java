package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * {@link ClientProgram} with a heap of 64 MiB. It has the client's jar, kafka-clients and
 * slf4j-api: no Jackson, no other module and no compression library.
 */
final class ClientProcess implements AutoCloseable {

  private final Process process;
  private final Path log;

  ClientProcess(Path scratch, String brokers, String prefix) throws IOException {
    Distribution slim = Distribution.slim(scratch);
    String classPath =
        String.join(
            File.pathSeparator,
            "target/test-classes",
            jar(slim, "app", "escapement-client").toString(),
            jar(slim, "lib", "kafka-clients").toString(),
            jar(slim, "lib", "slf4j-api").toString());
    log = Files.createTempFile(scratch, "client", ".log");
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                // This collector compacts fully, so a large array finds contiguous room.
                "-XX:+UseSerialGC",
                "-Xmn8m",
                "-cp",
                classPath,
                ClientProgram.class.getName(),
                brokers,
                prefix)
            .redirectError(log.toFile())
            .start();
  }

  static Path jar(Distribution distribution, String directory, String name) throws IOException {
    try (Stream<Path> jars = Files.list(distribution.home().resolve(directory))) {
      List<Path> found =
          jars.filter(jar -> jar.getFileName().toString().matches(name + "-\\d.*\\.jar")).toList();
      assertThat(found).as(name + " in " + distribution.home()).hasSize(1);
      return found.getFirst();
    }
  }

  /** Returns the receipt as text. */
  String submit(String line) throws IOException {
    BufferedWriter input = process.outputWriter(UTF_8);
    input.write(line + "\n");
    input.flush();
    String receipt = process.inputReader(UTF_8).readLine();
    assertThat(receipt).as("the program logged: %s", Files.readString(log)).isNotNull();
    return receipt;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
