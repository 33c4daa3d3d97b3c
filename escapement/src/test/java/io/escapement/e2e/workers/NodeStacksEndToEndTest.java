package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests in escapement/sdk/node/test/stacks, with the packed library. */
@Tag("long")
@Order(2)
class NodeStacksEndToEndTest {

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void theLibraryWorksWithOrmsExpressAndTestRunners(@TempDir Path scratch) throws Exception {
    Path stacks = Library.NODE.sources().resolve("test/stacks");
    Library.run(stacks, "npm", "ci");
    Library.run(stacks, "node", "generate.cjs");
    // A link would use the other project's pg.
    Path installed = Library.NODE.project().resolve("node_modules/escapement");
    Library.run(stacks, "cp", "-R", installed.toString(), "node_modules");

    try (EmbeddedDatabase server = MigratedServer.start()) {
      ProcessBuilder command =
          new ProcessBuilder("node", "node_modules/vitest/vitest.mjs", "run")
              .directory(stacks.toFile());
      String url =
          "postgresql://%s@127.0.0.1:%d/%s"
              .formatted(EmbeddedDatabase.USER, server.port(), MigratedServer.DATABASE);
      command.environment().put("LEDGER_URL", url);
      command.environment().put("GUIDE", Path.of("../docs/guides/node.md").toRealPath().toString());
      command.environment().put("NO_COLOR", "1");
      try (Tool vitest = Tool.start(command, "", scratch)) {
        int exit = vitest.process().waitFor();
        String output = Files.readString(vitest.out()) + Files.readString(vitest.err());
        assertThat(exit).as(output).isZero();
        assertThat(output).containsPattern("Tests +\\d+ passed \\(");
      }
    }
  }
}
