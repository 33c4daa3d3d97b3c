package io.escapement.submit;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A file that can be read to its end and then again. What comes from a pipe is copied to a
 * temporary file, which only its owner can read and which is deleted when it is closed.
 */
final class RereadableFile extends InputStream {

  private final FileChannel original;
  private final @Nullable FileChannel copy;

  /** The initial position. It can be above 0 if /dev/stdin shares its position with the caller. */
  private final long start;

  private FileChannel source;

  RereadableFile(Path file) throws IOException {
    original = FileChannel.open(file, READ);
    source = original;
    try {
      copy = Files.isRegularFile(file) ? null : temporaryFile();
      start = copy == null ? original.position() : 0;
    } catch (IOException e) {
      original.close();
      throw e;
    }
  }

  private static FileChannel temporaryFile() throws IOException {
    try {
      return FileChannel.open(
          Files.createTempFile("escapement-submit", null), READ, WRITE, DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw noCopy(e);
    }
  }

  void rewind() throws IOException {
    source = copy == null ? original : copy;
    source.position(start);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    int count = source.read(ByteBuffer.wrap(bytes, offset, length));
    if (copy != null && source.equals(original) && count > 0) {
      try {
        for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, count); rest.hasRemaining(); ) {
          copy.write(rest);
        }
      } catch (IOException e) {
        throw noCopy(e);
      }
    }
    return count;
  }

  private static IOException noCopy(IOException cause) {
    return new IOException(
        "a pipe is copied to %s, which is full or not writable"
            .formatted(System.getProperty("java.io.tmpdir")),
        cause);
  }

  @Override
  public void close() throws IOException {
    try (original) {
      if (copy != null) {
        copy.close();
      }
    }
  }
}
