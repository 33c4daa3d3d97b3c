package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Started;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.condition.OS;

/**
 * Class data sharing for the distributions' processes, which then start with 40 % less CPU time.
 *
 * <p>Creating the archives takes most of a minute. So they are used only with {@code
 * -Dincluded.tests=long}, or {@code -Dclass.archives=true}. Other runs test the launcher's own
 * archive.
 */
final class ClassArchives {

  private static final boolean WANTED =
      Boolean.getBoolean("class.archives") || "long".equals(System.getProperty("included.tests"));

  /**
   * Java neither moves the archive to a random address nor collects garbage because it has loaded
   * classes. Only Linux knows the option for huge pages, which halves the page faults.
   */
  private static final String QUICK_START =
      " -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 -XX:MetaspaceSize=128m"
          + (OS.LINUX.isCurrentOs() ? " -XX:+UseTransparentHugePages" : "");

  /** By the distribution's home. */
  private static @Nullable Map<Path, Path> archives;

  private ClassArchives() {}

  /** JVM options, each after a space; empty if there is no archive for this distribution. */
  static synchronized String options(Path home) {
    if (!WANTED) {
      return "";
    }
    if (archives == null) {
      try {
        archives = create();
      } catch (IOException | InterruptedException e) {
        throw new IllegalStateException("the class archives can't be created", e);
      }
    }
    Path archive = archives.get(home);
    // Without its log, Java silently ignores an archive if a test changes the class path.
    return archive == null
        ? ""
        : QUICK_START
            + " -XX:-AutoCreateSharedArchive -Xlog:disable -XX:SharedArchiveFile="
            + archive;
  }

  /** Anew in each run: Java would not notice a changed jar with the same size and time. */
  private static Map<Path, Path> create() throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("escapement-classes");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
    Path classes = directory.resolve("classes.txt");
    // up loads the classes of all parts, of the migration and of the broker.
    Distribution training =
        Distribution.full(directory)
            .with(
                Distribution.JAVA_OPTIONS,
                Distribution.JIT + " -XX:DumpLoadedClassList=" + classes);
    try (PartProcess up =
        PartProcess.start(
            training, "Ctrl-C stops it.", "up", "--up-postgres-port=0", "--up-kafka-port=0")) {
      assertThat(up.stop().exit()).isZero();
    }

    Map<Path, Path> created = new HashMap<>();
    List<Started> dumps =
        List.of(
            dump(
                Distribution.full(Files.createDirectory(directory.resolve("full"))),
                classes,
                created),
            dump(
                Distribution.slim(Files.createDirectory(directory.resolve("slim"))),
                classes,
                created));
    for (Started dump : dumps) {
      assertThat(dump.process().waitFor()).as("%s", dump.read().err()).isZero();
    }
    return created;
  }

  /** Through the launcher, which chooses Java and the class path. The command is not run. */
  private static Started dump(Distribution distribution, Path classes, Map<Path, Path> created)
      throws IOException {
    Path archive = classes.resolveSibling(created.size() + ".jsa");
    created.put(distribution.home(), archive);
    String options =
        " -Xshare:dump -XX:SharedClassListFile=%s -XX:SharedArchiveFile=%s"
            .formatted(classes, archive);
    return distribution.with(Distribution.JAVA_OPTIONS, options).start("dispatch");
  }

  private static void delete(Path directory) {
    try (var files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
