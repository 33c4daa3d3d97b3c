package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.clients.Tool;
import io.escapement.e2e.workers.Library;
import io.escapement.ledger.LedgerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The programs of the workers' guide run as they are written, beside ingest and the relay. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class WorkerGuideEndToEndTest {

  @TempDir private Path scratch;
  private String database;

  @Test
  void theFirstTasksInPythonAndNodeEndOnTheOutcomesTopic() throws Exception {
    Pipeline pipeline = SharedPipeline.get();
    LedgerConfig login = pipeline.superuser();
    database =
        pipeline
            .ledgerUrl()
            .replace(
                "jdbc:postgresql://",
                "postgresql://%s:%s@".formatted(login.user(), login.password()));

    try (Tool worker = start(Library.PYTHON, "shop.py")) {
      await().until(() -> Files.readString(worker.err()), log -> log.contains(" runs "));
      assertThat(start(Library.PYTHON, "order.py").finish()).isEqualTo("{'amount': 42}\n");
    }
    try (Tool node = start(Library.NODE, "shop.mjs")) {
      await().until(node::lines, lines -> lines.contains("{ amount: 42 }"));
      await()
          .until(
              () -> pipeline.read(pipeline.topics().outcomes()),
              all ->
                  all.stream()
                          .filter(one -> one.path("kind").asText().startsWith("invoice."))
                          .count()
                      == 2);
      node.process().destroy();
      node.finish();
    }
    assertThat(
            pipeline.text("select string_agg(id || ': ' || amount, ', ' order by id) from invoice"))
        .isEqualTo("1: 42, 2: 42");
  }

  /** Runs the block that follows the file's name. */
  private Tool start(Library library, String file) throws Exception {
    Path script = Files.writeString(library.project().resolve(file), block(file));
    return library.start(script, scratch);
  }

  private String block(String file) throws IOException {
    Matcher block =
        Pattern.compile(Pattern.quote(file) + "`.*?```\\w+\n(.*?)\n *```", Pattern.DOTALL)
            .matcher(Files.readString(Path.of("../docs/guides/workers.md")));
    assertThat(block.find()).as(file).isTrue();
    return block
        .group(1)
        .stripIndent()
        .replace("postgresql://postgres@127.0.0.1:15432/escapement", database);
  }
}
