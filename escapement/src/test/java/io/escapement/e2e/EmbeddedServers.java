package io.escapement.e2e;

import io.escapement.e2e.TestServers.Addresses;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.EmbeddedStack;
import java.nio.file.Path;
import java.util.Map;

/** Servers in this process and beside it, without Docker. */
final class EmbeddedServers {

  private static final String NAME = "escapement";

  /** Benchmarks count statements. */
  private static final Map<String, String> SETTINGS =
      Map.of("shared_preload_libraries", "pg_stat_statements");

  private EmbeddedServers() {}

  static TestServers start(Path scratch) {
    EmbeddedStack stack =
        EmbeddedStack.start(
            new EmbeddedStack.Config(scratch.resolve("stack"), NAME, 0, 0, false), SETTINGS);
    String url = stack.jdbcUrl();
    return new TestServers(
        NAME,
        new Addresses(
            url.substring(0, url.length() - NAME.length()),
            "",
            EmbeddedDatabase.USER,
            "",
            stack.bootstrapServers()),
        stack);
  }
}
