package io.escapement.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Passes a class path of any length to a new JVM. */
final class ClassPathOption {

  /** Windows allows 32,767 characters for the whole command line. */
  private static final int MAX_LENGTH = 30_000;

  private ClassPathOption() {}

  static List<String> of(String classPath) {
    if (classPath.length() <= MAX_LENGTH) {
      return List.of("-cp", classPath);
    }
    try {
      Path file = Files.createTempFile("escapement", ".arguments");
      file.toFile().deleteOnExit();
      Files.writeString(
          file,
          "-cp \"" + classPath.replace("\\", "\\\\").replace("\"", "\\\"") + "\"",
          Charset.forName(System.getProperty("native.encoding")));
      return List.of("@" + file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
