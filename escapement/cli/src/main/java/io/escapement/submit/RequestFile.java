package io.escapement.submit;

import io.escapement.assembly.CommandFailure;
import io.escapement.event.EventLimits;
import io.escapement.text.TextFile;
import io.escapement.text.TextFileException;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A file or pipe with structured CloudEvents.
 *
 * <p>Only one event is in memory at a time. Errors are {@link CommandFailure}s with the file and
 * the line.
 */
public final class RequestFile implements AutoCloseable {

  private static final int MAX_EVENTS = 1_000_000;

  private final Path file;

  /** Null if the lines are not checked. */
  private final @Nullable RereadableFile checked;

  private RequestFile(Path file, @Nullable RereadableFile checked) {
    this.file = file;
    this.checked = checked;
  }

  /**
   * Reads the whole file, so that a truncated or wrong one is refused before a part of it is sent.
   * Ingest validates the attributes.
   */
  public static RequestFile checked(Path file) {
    RequestFile events;
    try {
      events = new RequestFile(file, new RereadableFile(file));
    } catch (IOException e) {
      throw unreadable(file, e);
    }
    try {
      events.forEach(line -> {});
      return events;
    } catch (CommandFailure e) {
      events.close();
      throw e;
    }
  }

  /** Each line that is not empty is an event, whatever its bytes are, without carriage returns. */
  public static RequestFile raw(Path file) {
    return new RequestFile(file, null);
  }

  public void forEach(Consumer<Line> action) {
    try {
      if (checked == null) {
        forEachRawLine(action);
      } else {
        forEachEvent(checked, action);
      }
    } catch (TextFileException e) {
      throw CommandFailure.usageError(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  private void forEachEvent(RereadableFile bytes, Consumer<Line> action)
      throws IOException, TextFileException {
    EventScanner events = new EventScanner(file, TextFile.decode(bytes));
    int count = 0;
    for (Line line = events.next(); line != null; line = events.next()) {
      requireFew(++count, line.location().line());
      action.accept(line);
    }
    bytes.rewind();
  }

  private void forEachRawLine(Consumer<Line> action) throws IOException, TextFileException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file), 64 * 1024)) {
      ByteArrayOutputStream line = new ByteArrayOutputStream(1024);
      int number = 1;
      int count = 0;
      int b;
      do {
        b = in.read();
        if (b == '\n' || b < 0) {
          if (line.size() > 0) {
            requireFew(++count, number);
            action.accept(new Line(new EventLocation(number, 1), line.toByteArray()));
            line.reset();
          }
          number++;
        } else if (b != '\r') {
          if (line.size() == EventLimits.MAX_BYTES) {
            throw new TextFileException(file, number, EventScanner.TOO_LARGE);
          }
          line.write(b);
        }
      } while (b >= 0);
    }
  }

  private void requireFew(int events, int line) throws TextFileException {
    if (events > MAX_EVENTS) {
      throw new TextFileException(file, line, "more than 1,000,000 events; split the file");
    }
  }

  private static CommandFailure unreadable(Path file, IOException e) {
    return CommandFailure.usageError(
        new TextFileException(file, e).getMessage() + "; name a file of events", e);
  }

  @Override
  public void close() {
    try {
      if (checked != null) {
        checked.close();
      }
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }
}
