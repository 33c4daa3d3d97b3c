package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestLedger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the Python library's own tests against its installed package. They include the guide's. */
@Tag("long")
@Order(2)
class PythonStacksEndToEndTest {

  /** No Python of conda-forge has asyncpg and the latest psycopg and Django together. */
  @ParameterizedTest
  @CsvSource({"python3, not asyncpg, ", "python3.11, asyncpg, --ignore=test_django.py"})
  void pytestPasses(String python, String chosen, String option, @TempDir Path scratch)
      throws Exception {
    Path project = Library.PYTHON.project();
    Tool.require(python, python);
    List<String> command = new ArrayList<>(List.of(python, "-m", "pytest", "-k", chosen));
    command.addAll(
        List.of("-pno:cacheprovider", "-pno:django", "--basetemp=" + scratch + "/tests"));
    if (option != null) {
      command.add(option);
    }
    try (EmbeddedDatabase server = MigratedServer.start(Map.of());
        TestLedger db = TestLedger.createOn(server)) {
      LedgerConfig login = db.config();
      ProcessBuilder pytest =
          new ProcessBuilder(command).directory(Path.of("sdk/python/tests").toFile());
      pytest.environment().put("PYTHONPATH", project.toString());
      pytest
          .environment()
          .put(
              "TEST_SERVER_URL",
              "postgresql://%s:%s@127.0.0.1:%d"
                  .formatted(login.user(), login.password(), server.port()));
      try (Tool tests = Tool.start(pytest, "", scratch)) {
        int exit = tests.process().waitFor();
        String output = Files.readString(tests.out()) + Files.readString(tests.err());
        assertThat(exit).as(output).isZero();
        assertThat(output).contains(" passed").doesNotContain(" skipped");
      }
    }
  }
}
