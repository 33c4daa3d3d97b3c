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
  }
}
