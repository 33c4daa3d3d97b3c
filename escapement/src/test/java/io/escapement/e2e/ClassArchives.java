package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.ScratchDirectory;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.condition.OS;

/**
 * Class data sharing for the distributions' processes, which then start with less CPU time. The
 * archives are new in each run: Java would not notice a changed jar with the same size and time.
 */
final class ClassArchives {
  /**
   * Java neither verifies classes, nor moves the archive to a random address, nor collects garbage
   * because it has loaded classes. Only Linux knows the option for huge pages, which halves the
   * page faults.
   */
  private static final String QUICK_START =
      " -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:ArchiveRelocationMode=0 -XX:MetaspaceSize=128m"
          + (OS.LINUX.isCurrentOs() ? " -XX:+UseTransparentHugePages" : "");

  private static final Path DIRECTORY = ScratchDirectory.create("classes").deleteAtExit();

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

  /** Settings for one process, which writes the archive when it stops. */
  private static Distribution recording(Distribution distribution) {
    return distribution
        .at(distribution.home())
        .with("ESCAPEMENT_CLASSPATH", "")
        .with(
            Distribution.JAVA_OPTIONS,
            Distribution.JIT
                + " -XX:MetaspaceSize=256m -Xlog:disable -XX:ArchiveClassesAtExit="
                + file(distribution));
  }

  /** Lets later processes use what was recorded. */
  private static void publish(Distribution distribution) {
    assertThat(file(distribution)).isNotEmptyFile();
    ARCHIVES.put(distribution.home(), file(distribution));
  }

  /** Records a server of the slim distribution, once. Other classes wait for that. */
  static synchronized void recordParts() throws Exception {
    if (ARCHIVES.containsKey(Distribution.slim(DIRECTORY).home())) {
      return;
    }
    try (TestServers servers = TestServers.start();
        Pipeline pipeline = Pipeline.createWithoutProcesses(servers, "classes", DIRECTORY);
        PartProcess server =
            PartProcess.start(
                recording(pipeline.distribution()),
                "server runs",
                "server",
                "--console-listen=127.0.0.1:0",
                "--http-listen=127.0.0.1:0")) {
      // The first receipt may come from the table instead of the stream.
      for (int i = 0; i < 2; i++) {
        pipeline.awaitDecisions(pipeline.send(Event.of("any", "north", "undefined")));
      }
      assertThat(server.stop().exit()).isZero();
      publish(pipeline.distribution());
    }
  }

  private static Path file(Distribution distribution) {
    return DIRECTORY.resolve(distribution.home().getFileName() + ".jsa");
  }
}
