package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A data directory that is locked for this process. The operating system releases the lock when the
 * process ends, even if it is killed.
 */
final class DataDirectory implements AutoCloseable {

  private static final String LOCK_FILE = "escapement.lock";

  private final Path path;
  private final FileChannel channel;

  private DataDirectory(Path path, FileChannel channel) {
    this.path = path;
    this.channel = channel;
  }

  /**
   * Locks the directory; creates it if it is missing.
   *
   * @throws EmbeddedStartException if it can't be written or another process has locked it
   */
  static DataDirectory lock(Path directory) {
    Path path = directory.toAbsolutePath().normalize();
    FileChannel channel = open(path);
    boolean locked = false;
    try {
      if (!tryLock(channel)) {
        throw new EmbeddedStartException(
            Reason.DIRECTORY_IN_USE, path + " is in use by " + holder(path));
      }
      String pid = Long.toString(ProcessHandle.current().pid());
      channel.truncate(0);
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      channel.force(false);
      locked = true;
      return new DataDirectory(path, channel);
    } catch (IOException e) {
      throw EmbeddedStartException.notWritable(path, e);
    } finally {
      if (!locked) {
        Utils.closeQuietly(channel, LOCK_FILE);
      }
    }
  }

  Path path() {
    return path;
  }

  /** Returns a directory below this one; creates it if it is missing. */
  Path subdirectory(String name) {
    try {
      return Files.createDirectories(path.resolve(name));
    } catch (IOException e) {
      throw EmbeddedStartException.notWritable(path.resolve(name), e);
    }
  }

  /** Deletes the directory with its contents; call it before {@link #close}. */
  void delete() throws IOException {
    Utils.delete(path.toFile());
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static FileChannel open(Path path) {
    try {
      Files.createDirectories(path);
      return FileChannel.open(
          path.resolve(LOCK_FILE),
          StandardOpenOption.CREATE,
          StandardOpenOption.READ,
          StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw EmbeddedStartException.notWritable(path, e);
    }
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      @Nullable FileLock lock = channel.tryLock();
      return lock != null;
    } catch (OverlappingFileLockException e) {
      // Locked by this process.
      return false;
    }
  }

  private static String holder(Path path) {
    try {
      String pid = Files.readString(path.resolve(LOCK_FILE)).strip();
      return pid.isEmpty() ? "another process" : "process " + pid;
    } catch (IOException e) {
      return "another process";
    }
  }
}
