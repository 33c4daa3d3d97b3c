package io.escapement.text;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A file can't be read. The message is one line with the file, the line if any, and the cause. */
public final class TextFileException extends Exception {

  private static final long serialVersionUID = 1L;

  TextFileException(String message) {
    super(message);
  }

  public TextFileException(Path file, IOException cause) {
    super(file + " " + explain(file, cause), cause);
  }

  public TextFileException(Path file, int line, String problem) {
    super(file + ":" + line + ": " + problem);
  }

  private static String explain(Path file, IOException cause) {
    if (Files.isDirectory(file)) {
      return "is a directory, not a file";
    }
    return switch (cause) {
      case NoSuchFileException absent -> "does not exist";
      case AccessDeniedException denied -> "can't be read: permission denied";
      case FileSystemException other -> "can't be read: " + other.getReason();
      default -> "can't be read: " + cause.getMessage();
    };
  }
}
