package io.escapement.assembly;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of the deprecated setting {@code health.file}: one line with {@code running} or {@code
 * stopping}, and the time in seconds since 1970. Not thread-safe.
 */
final class HealthFile {

  private static final Logger LOG = LoggerFactory.getLogger(HealthFile.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Path file;
  private @Nullable Instant written;

  /** Removes the file that a killed process has left. Throws if it can't be written. */
  HealthFile(Path file) {
    this.file = file;
    try {
      Files.writeString(file, "");
      Files.delete(file);
    } catch (IOException e) {
      throw new CommandFailure(
          "health.file: %s can't be written; name a file in a writable directory".formatted(file),
          e);
    }
  }

  /** Writes only if the interval has passed. */
  void running(Instant now) {
    if (written == null || Duration.between(written, now).abs().compareTo(INTERVAL) >= 0) {
      write("running", now);
    }
  }

  void stopping(Instant now) {
    // A process that failed to start must not look healthy.
    if (written != null) {
      write("stopping", now);
    }
  }

  /** Readers never see half a line, and a full disk stops no part. */
  private void write(String state, Instant now) {
    written = now;
    Path next = file.resolveSibling(file.getFileName() + ".next");
    try {
      Files.writeString(next, state + " " + now.getEpochSecond() + "\n");
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.warn("health.file: {} can't be written: {}", file, e.toString());
    }
  }

  void remove() {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.warn("health.file: {} can't be removed: {}", file, e.toString());
    }
  }
}
