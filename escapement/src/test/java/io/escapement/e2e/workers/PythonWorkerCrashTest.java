package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PythonWorkerCrashTest extends WorkerConformance {
  PythonWorkerCrashTest() {
    super(Library.PYTHON);
  }

  @Test
  void aRollbackThatPsycopgSwallowsIsAFailure() throws Exception {
    worker();
    schedule(1, 1, "give up");
    assertOneEffectEach(1);
    assertThat(outcomes()).containsExactly("FAILED", "COMPLETED");
  }

  @Test
  void commonMistakesAreNamedBeforeAWorkerRuns(@TempDir Path directory) throws Exception {
    Path program = Library.PYTHON.project().resolve("mistakes.py");
    Files.writeString(
        program,
        """
        import django.db
        from escapement import Tasks, Worker

        async def coroutine(task, connection): ...

        tasks = Tasks("shop")
        job = tasks.kind("job")
        for wrong in (coroutine, lambda task: None):
            try:
                job.handler(wrong)
            except TypeError as error:
                print(error)
        Worker(tasks)
        """);
    try (var mistakes = Library.PYTHON.start(program, directory)) {
      assertThat(mistakes.finish()).contains("remove its `async`", "must take (task, connection)");
      assertThat(mistakes.err()).content().contains("give Worker a `transaction`");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"django", "sqlalchemy"})
  void theWritesOfAnOrmCommitWithTheirTasks(String orm, @TempDir Path directory) throws Exception {
    Path program = Library.PYTHON.project().resolve("with_" + orm + ".py");
    Files.copy(Path.of("sdk/python/tests/orms.py"), program);
    try (var worker = Library.PYTHON.start(program, directory, url(), orm)) {
      awaitLine(worker, "scheduled");
      admit();
      assertThat(worker.finish()).contains("results [2, 3]");
    }
    // Job 1 was rolled back, job 3 has failed once, job 4 was cancelled, and job 5 tried to commit.
    assertThat(effects()).containsExactly("2/0", "2/1", "3/0", "3/2", "4/0", "5/0");
    assertThat(
            db.column("select distinct idle_timeout::interval from shop.effect where attempt > 0"))
        .isEqualTo(db.column("select timeout from escapement.kind"));
  }
}
