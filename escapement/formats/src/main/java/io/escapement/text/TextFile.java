package io.escapement.text;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads a text file without its byte order mark. */
public final class TextFile {

  private TextFile() {}

  /** For small files. */
  public static String read(Path file) throws TextFileException {
    try {
      String text = Files.readString(file);
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (NoSuchFileException e) {
      throw new TextFileException(file + " does not exist", e);
    } catch (IOException e) {
      throw new TextFileException(file + " can't be read: " + e.getMessage(), e);
    }
  }
}
