package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.JavaProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Starts a main class that tests need many times. The first process lists the classes that it
 * loads. Later ones map them from an archive, which takes far less CPU time. Thread-safe.
 */
public final class ChildJvms {

  /** For fewer processes, the archive would cost more than it saves. */
  private static final int STARTS_WITHOUT_ARCHIVE = 2;

  /** Java archives only the classes of jars that come before every directory. */
  private static final List<Path> CLASS_PATH =
      Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
          .map(Path::of)
          .sorted(Comparator.comparing(entry -> !Files.isRegularFile(entry)))
          .toList();

  private final Class<?> main;
  private Path classes;
  private Path archive;
  private JavaProcess first;
  private int starts;

  public ChildJvms(Class<?> main) {
    this.main = main;
  }

  public synchronized JavaProcess start(
      UnaryOperator<JavaProcess.Builder> settings, Object... arguments) {
    JavaProcess.Builder child =
        settings.apply(JavaProcess.on(CLASS_PATH, main.getName(), arguments));
    if (++starts == 1) {
      classes = ScratchDirectory.create("classes").deleteAtExit().resolve("classes.txt");
      first = child.moreOptions("-XX:DumpLoadedClassList=" + classes).start();
      return first;
    }
    if (archive == null && starts > STARTS_WITHOUT_ARCHIVE && !first.isAlive()) {
      archive = dump();
    }
    return (archive == null ? child : child.moreOptions("-XX:SharedArchiveFile=" + archive))
        .start();
  }

  /** The main class does not run. */
  private Path dump() {
    Path file = classes.resolveSibling("classes.jsa");
    List<Path> jars = CLASS_PATH.stream().filter(Files::isRegularFile).toList();
    try {
      // The process may have been killed in the middle of a line.
      String listed = Files.exists(classes) ? Files.readString(classes) : "";
      Files.writeString(classes, listed.substring(0, listed.lastIndexOf('\n') + 1));
      Path log = classes.resolveSibling("dump.log");
      Process dump =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xshare:dump",
                  "-Xmx256m",
                  "--enable-native-access=ALL-UNNAMED",
                  "-XX:SharedClassListFile=" + classes,
                  "-XX:SharedArchiveFile=" + file,
                  "-cp",
                  String.join(File.pathSeparator, jars.stream().map(Path::toString).toList()))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      assertThat(dump.waitFor()).as("%s", Files.readString(log)).isZero();
      return file;
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("the class archive can't be created", e);
    }
  }
}
