package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.condition.OS;

/**
 * Class data sharing for the distributions' processes, which then start with 40 % less CPU time.
 *
 * <p>The long test of {@link DemoEndToEndTest} starts early and creates them, because the demo
 * loads the classes of all parts and of the broker. Until then, processes use the launcher's own
 * archive, or none.
 */
final class ClassArchives {

  /**
   * Java neither moves the archive to a random address nor collects garbage because it has loaded
   * classes. Only Linux knows the option for huge pages, which halves the page faults.
   */
  private static final String QUICK_START =
      " -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 -XX:MetaspaceSize=128m"
          + (OS.LINUX.isCurrentOs() ? " -XX:+UseTransparentHugePages" : "");

  /** By the distribution's home. */
  private static final Map<Path, Path> ARCHIVES = new ConcurrentHashMap<>();

  private ClassArchives() {}

  /** JVM options, each after a space. */
  static String options(Path home) {
    Path archive = ARCHIVES.get(home);
    // Without its log, Java silently ignores an archive if a test changes the class path.
    return archive == null
        ? QUICK_START
        : QUICK_START
            + " -XX:-AutoCreateSharedArchive -Xlog:disable -XX:SharedArchiveFile="
            + archive;
  }

  /** Anew in each run: Java would not notice a changed jar with the same size and time. */
  static void create(Path classList) throws IOException, InterruptedException {
    Path directory = ScratchDirectory.create("classes").deleteAtExit();
    for (Distribution one : List.of(Distribution.slim(directory), Distribution.full(directory))) {
      Path archive = directory.resolve(one.home().getFileName() + ".jsa");
      String options =
          "-Xshare:dump -XX:SharedClassListFile=%s -XX:SharedArchiveFile=%s"
              .formatted(classList, archive);
      // Through the launcher, which chooses Java and the class path. The command is not run.
      Distribution.Result dump = one.with(Distribution.JAVA_OPTIONS, options).run("dispatch");
      assertThat(dump.exit()).as("%s", dump).isZero();
      ARCHIVES.put(one.home(), archive);
    }
  }
}
