package io.escapement.text;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A file can't be read. The message is one line with the file, the line if any, and the cause. */
public final class TextFileException extends Exception {

  private static final long serialVersionUID = 1L;

  TextFileException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  public TextFileException(Path file, int line, String problem) {
    super(file + ":" + line + ": " + problem);
  }
}
