package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Processes of an earlier version and of this one share a ledger under load, and lose nothing. */
@Tag("long")
@Order(1)
class RollingUpgradeCrashTest {

  private static final String KIND = "demo.invoice.issue";

  /** The releases that can be upgraded while their parts run. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "c457f33f27a8e4f02be98cdf557663b85db9416f",
        "6ea69604d569a5062bf757c25bac51d41094ef77"
      })
  void oldAndNewProcessesWorkSideBySide(String commit, @TempDir Path scratch) throws Exception {
    Path oldHome = build(commit);
    AtomicBoolean sending = new AtomicBoolean(true);
    try (TestServers servers = TestServers.start(scratch);
        Pipeline pipeline = Pipeline.create(servers, "upgrade", servers.slim(scratch).at(oldHome));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        PartProcess oldRelay = pipeline.relay();
        PartProcess oldIngest = pipeline.ingest();
        PartProcess oldDispatcher = pipeline.dispatcher();
        PartProcess killed = pipeline.dispatcher()) {
      pipeline.operate(ledger -> ledger.defineKind(KindDefinition.local(KIND), "test"));
      Future<Integer> load = threads.submit(() -> send(pipeline, sending));
      try {
        Event stored =
            Event.of("stored", "north", KIND).with("\"delayms\":3600000,\"data\":[12500000.50]");
        assertThat(pipeline.awaitDecisions(pipeline.send(stored))).containsExactly("accepted");
        awaitMore(pipeline, 200);
        Distribution current = pipeline.distribution().at(Distribution.slim(scratch).home());
        Distribution.Result migrated = current.run("migrate");
        assertThat(migrated.exit()).as(migrated.err()).isZero();
        killed.kill();
        awaitMore(pipeline, 200);
        try (PartProcess relay = PartProcess.start(current, "relay runs", "relay");
            PartProcess ingest = PartProcess.start(current, "ingest runs", "ingest");
            PartProcess dispatcher = PartProcess.start(current, "dispatcher runs", "dispatch")) {
          awaitMore(pipeline, 1_000);
          for (PartProcess old : new PartProcess[] {oldRelay, oldIngest, oldDispatcher}) {
            assertThat(old.stop().exit()).isZero();
            awaitMore(pipeline, 200);
          }
          sending.set(false);
          Event retry = Event.of("stored", "north", KIND).with("\"data\" : [12500000.50]");
          assertThat(pipeline.awaitDecisions(pipeline.send(retry))).containsExactly("replay");
          assertEachWasDoneOnce(pipeline, load.get());
          assertThat(current.run("audit").out()).isEqualTo("audit: nothing found\n");
          for (PartProcess part : new PartProcess[] {relay, ingest, dispatcher}) {
            assertThat(part.stop().exit()).isZero();
          }
        }
      } finally {
        sending.set(false);
      }
    }
  }

  private static void assertEachWasDoneOnce(Pipeline pipeline, int sent) throws Exception {
    pipeline.awaitNumber("select count(*) from escapement.task where state = 'DONE'", sent);
    assertThat(pipeline.number("select count(*) from escapement.effect")).isEqualTo(sent);
    await()
        .until(
            () ->
                pipeline.read(pipeline.topics().outcomes()).stream()
                        .map(outcome -> outcome.path("id").asText())
                        .distinct()
                        .count()
                    == sent);
  }

  /** Asks for up to 100 tasks per second, half of them in SQL; returns how many. */
  private static int send(Pipeline pipeline, AtomicBoolean sending) throws Exception {
    int sent = 0;
    while (sending.get()) {
      pipeline.send(
          IntStream.range(sent, sent + 5)
              .mapToObj(n -> Event.of("n-" + n, "north", KIND))
              .toList());
      String enqueue =
          "select escapement.enqueue('/e2e', 'n-' || n, '%s', '{}', 'north')".formatted(KIND)
              + " from generate_series(%d, %d) n".formatted(sent + 5, sent + 9);
      // A call fails if its function is replaced at that moment. Applications try again.
      await()
          .pollDelay(Duration.ofMillis(100))
          .ignoreExceptions()
          .until(
              () -> {
                pipeline.execute(enqueue);
                return true;
              });
      sent += 10;
    }
    return sent;
  }

  private static void awaitMore(Pipeline pipeline, int tasks) throws Exception {
    String done = "select count(*) from escapement.task where state = 'DONE'";
    long before = pipeline.number(done);
    await()
        .forever() // Much work: only the timeout of the test applies.
        .until(() -> pipeline.number(done) >= before + tasks);
  }

  /** Builds the old version from the history of this checkout, once. */
  private static Path build(String commit) throws Exception {
    Path directory = Path.of("target/old-" + commit.substring(0, 7)).toAbsolutePath();
    Path home = directory.resolve("escapement/target/escapement-slim");
    if (!Files.exists(home.resolve("bin/escapement"))) {
      Files.createDirectories(directory);
      boolean present = run(directory, "git cat-file -e " + commit);
      String missing = "this checkout lacks the commit " + commit + "; run git fetch --unshallow";
      assumeTrue(present || Boolean.parseBoolean(System.getenv("CI")), missing);
      assertThat(present).as(missing).isTrue();
      String build =
          "git -C \"$(git rev-parse --show-toplevel)\" archive "
              + commit
              + " | tar x --exclude='*/src/test/*'"
              // Its checks take most of the build's time, and may not run on this JDK.
              + " && sed -i.orig -e '/-Xplugin:/d' -e '/-Werror/d' -e '/<fork>/d' pom.xml"
              + " && MAVEN_OPTS=\"$MAVEN_OPTS -XX:TieredStopAtLevel=1\" ./mvnw --batch-mode -T2"
              + " -DskipTests -Dspotless.check.skip -Denforcer.skip -Dmaven.javadoc.skip"
              + " -Dmaven.source.skip -Darchive.phase=none package -pl escapement -am"
              + " > build.log";
      assertThat(run(directory, build)).as("see %s/build.log", directory).isTrue();
    }
    return home;
  }

  private static boolean run(Path directory, String command) throws Exception {
    return new ProcessBuilder("bash", "-o", "pipefail", "-c", command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }
}
