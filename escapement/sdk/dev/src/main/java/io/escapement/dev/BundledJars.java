package io.escapement.dev;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The jars of the distribution, which this library contains. */
final class BundledJars {

  private static final String DISTRIBUTION = "/io/escapement/dev/distribution";

  private BundledJars() {}

  static String classPath() throws IOException {
    Path directory = directory();
    return Stream.of("app", "lib")
        .map(name -> directory.resolve(name) + File.separator + "*")
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static Path directory() throws IOException {
    URL found = Objects.requireNonNull(BundledJars.class.getResource(DISTRIBUTION));
    try {
      if (found.getProtocol().equals("file")) {
        return Path.of(found.toURI());
      }
      Path jar =
          Path.of(BundledJars.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      Path unpacked =
          Path.of(
              System.getProperty("java.io.tmpdir"),
              "escapement-" + System.getProperty("user.name"),
              "distribution-" + Files.getLastModifiedTime(jar).toMillis());
      unpackMissing(jar, unpacked);
      return unpacked;
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Checks each file, because macOS deletes old temporary files but keeps their directories. */
  static void unpackMissing(Path jar, Path target) throws IOException {
    try (FileSystem files = FileSystems.newFileSystem(jar);
        Stream<Path> all = Files.walk(files.getPath(DISTRIBUTION))) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Path copy = target.resolve(files.getPath(DISTRIBUTION).relativize(file).toString());
        if (!Files.exists(copy)) {
          copyAtomically(file, copy);
        }
      }
    }
  }

  private static void copyAtomically(Path file, Path copy) throws IOException {
    Path directory = Files.createDirectories(Objects.requireNonNull(copy.getParent()));
    Path partial = Files.createTempFile(directory, "unpacking", ".tmp");
    try {
      Files.copy(file, partial, StandardCopyOption.REPLACE_EXISTING);
      Files.move(partial, copy);
    } catch (IOException e) {
      Files.deleteIfExists(partial);
      // Another JVM may have been faster.
      if (!Files.exists(copy)) {
        throw e;
      }
    }
  }
}
