package io.escapement.e2e.workers;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.clients.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Order(2)
class PythonWorkerCrashTest extends WorkerConformance {
  PythonWorkerCrashTest() {
    super(Library.PYTHON);
  }

  @ParameterizedTest(name = "on the application's connections: {0}")
  @ValueSource(booleans = {false, true})
  void aSwallowedRollbackAndAnUnfinishedStreamAreFailures(boolean connects) throws Exception {
    worker(Map.of("concurrency", 1, "connects", connects));
    List<String> actions = List.of("give up", "throw while streaming", "return while streaming");
    for (int n = 1; n <= actions.size(); n++) {
      schedule(n, n, actions.get(n - 1));
      assertOneEffectEach(n);
    }
    assertThat(effects()).containsExactly("1/2", "2/2", "3/2");
  }

  @Test
  void anotherClientEncodingChangesNoResult() throws Exception {
    awaitLog(start(url() + "?client_encoding=latin1"), " runs job");
    schedule(1, 1, "throw");
    schedule(2, 2, "change the encoding");
    assertOneEffectEach(2);
    assertThat(db.column("select convert_from(bytes, 'UTF8') from escapement.effect"))
        .allMatch(result -> result.contains("'é"));
  }

  @Test
  void commonMistakesAreNamedBeforeAWorkerRuns(@TempDir Path directory) throws Exception {
    Path program = Library.PYTHON.project().resolve("mistakes.py");
    Files.writeString(
        program,
        """
        import django.db
        from escapement import Tasks, Worker

        tasks = Tasks("shop")
        job = tasks.kind("job")
        try:
            job.handler(lambda task: None)
        except TypeError as error:
            print(error)
        Worker(tasks)
        """);
    try (var mistakes = Library.PYTHON.start(program, directory)) {
      assertThat(mistakes.finish()).contains("must take (task, connection)");
      assertThat(mistakes.err()).content().contains("give Worker a `transaction`");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"django", "sqlalchemy"})
  void theWritesOfAnOrmCommitWithTheirTasks(String orm, @TempDir Path directory) throws Exception {
    assertThat(startOrm(orm, "five jobs", directory).finish()).contains("results [2, 3]");
    // Job 1 was rolled back, job 3 has failed once, job 4 was cancelled, and job 5 tried to commit.
    assertThat(effects()).containsExactly("2/0", "2/1", "3/0", "3/2", "4/0", "5/0");
    assertThat(
            db.column("select distinct idle_timeout::interval from shop.effect where attempt > 0"))
        .isEqualTo(db.column("select timeout from escapement.kind"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"django", "sqlalchemy"})
  void anOrmLeavesAServerThatIsReadOnly(String orm, @TempDir Path directory) throws Exception {
    startOrm(orm, "read-only", directory).finish();
    assertThat(outcomes()).containsExactly("RELEASED", "COMPLETED");
    assertThat(effects()).containsExactly("2/2");
  }

  @Test
  void aTransactionThatDoesNotCommitIsExplained(@TempDir Path directory) throws Exception {
    try (Tool worker = startOrm("sqlalchemy", "no commit", directory)) {
      awaitLog(worker, "`transaction` has not committed");
      awaitTasks("QUARANTINED", 1);
    }
    assertThat(outcomes()).containsExactly("FAILED", "FAILED");
    assertThat(effects()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"django", "sqlalchemy"})
  void aWaitOnTheConnectionOfAnOrmListens(String orm, @TempDir Path directory) throws Exception {
    startOrm(orm, "wait", directory);
    awaitListeners(1);
    awaitPollOfListeningWaiter();
  }

  @Test
  void aWaitInAForkedProcessHasItsOwnListener() throws Exception {
    call("'declare'");
    schedule(1, 2, "");
    notifyOfEnds(true);
    Tool parent = startCalls(RARE_POLLS, "'wait for each', [1]", "'wait in a child', 2");
    awaitListeners(1);
    java().cancel(Job.class, 1);
    awaitListeners(2);
    java().cancel(Job.class, 2);
    assertThat(parent.finish().lines()).containsExactly("1", "null", "2", "0");
  }

  /** Returns when its tasks are admitted. */
  private Tool startOrm(String orm, String scenario, Path directory) throws Exception {
    Path program = Library.PYTHON.project().resolve("orms.py");
    Files.copy(Path.of("sdk/python/tests/orms.py"), program, REPLACE_EXISTING);
    Tool worker = closedAfterTest(Library.PYTHON.start(program, directory, url(), orm, scenario));
    awaitLine(worker, "scheduled");
    admit();
    return worker;
  }
}
