package io.escapement.ledger;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * A directory that lasts as long as this JVM. It is in memory if there is room, because tests
 * create and delete hundreds of databases and topics.
 */
public record ScratchDirectory(Path path) {

  /** Not for benchmarks and for runs with much data. */
  static final boolean IN_MEMORY = Boolean.getBoolean("scratch.in.memory");

  private static final File MEMORY = new File("/dev/shm");
  private static final long MIN_FREE_BYTES = 6L << 30;

  public static ScratchDirectory create(String name) {
    boolean fits = IN_MEMORY && MEMORY.canWrite() && MEMORY.getUsableSpace() > MIN_FREE_BYTES;
    Path parent = fits ? MEMORY.toPath() : Path.of(System.getProperty("java.io.tmpdir"));
    try {
      return new ScratchDirectory(Files.createTempDirectory(parent, "escapement-" + name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes it at the end of this JVM. */
  public Path deleteAtExit() {
    deleteAtExitAfter((AutoCloseable) () -> {});
    return path;
  }

  /** The same, after closing the server that uses it. Returns that server. */
  <T extends AutoCloseable> T deleteAtExitAfter(T server) {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> deleteAfter(server)));
    return server;
  }

  private void deleteAfter(AutoCloseable server) {
    try {
      server.close();
      delete(path);
    } catch (Exception e) {
      throw new IllegalStateException(path + " is left over", e);
    }
  }

  static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.deleteIfExists(file);
        }
      }
    }
  }
}
