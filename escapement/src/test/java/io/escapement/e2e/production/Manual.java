package io.escapement.e2e.production;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Settings and SQL from the docs, so that the tests do what users do. */
final class Manual {

  private static final Path RUNNING = Path.of("../docs/start/running.md");
  private static final Path FAILOVER = Path.of("../docs/guides/failover.md");
  private static final Pattern SQL = Pattern.compile("```sql\n(.*?)```", Pattern.DOTALL);
  private static final Pattern PASSWORD = Pattern.compile("(create role (\\w+) [^;]*)'…'");

  private Manual() {}

  /** The password of a login or a principal. */
  static String password(String user) {
    return "secret-of-" + user;
  }

  /** What an administrator runs before {@code migrate}. */
  static String ownerSql() throws IOException {
    return sql(RUNNING, "create role owner");
  }

  /** What an administrator runs after {@code migrate}. */
  static String loginsSql() throws IOException {
    return sql(RUNNING, "create role server");
  }

  /** Creates a standby's slot on the primary. */
  static String standbySlotSql(String standby) throws IOException {
    return sql(FAILOVER, "pg_create_physical_replication_slot").replace("db_b", standby);
  }

  /** Finds a row on the standby once its copy of the relay's slot is usable. */
  static String readySlotQuery() throws IOException {
    return "select slot_name from (%s) slots where ready"
        .formatted(sql(FAILOVER, "as ready").replace(";", ""));
  }

  static String afterPromotionSql() throws IOException {
    return sql(FAILOVER, "synchronous_standby_names = ''");
  }

  /** The first settings file, with other text in the place of its examples. */
  static Map<String, String> settings(Map<String, String> replacements) throws IOException {
    String file =
        String.join(
            "\n",
            Files.readAllLines(RUNNING).stream()
                .dropWhile(line -> !line.startsWith("    ledger.url="))
                .takeWhile(line -> !line.isBlank())
                .toList());
    for (Map.Entry<String, String> replacement : replacements.entrySet()) {
      assertThat(file).contains(replacement.getKey());
      file = file.replace(replacement.getKey(), replacement.getValue());
    }
    Map<String, String> settings = new LinkedHashMap<>();
    file.lines().map(line -> line.strip().split("=", 2)).forEach(s -> settings.put(s[0], s[1]));
    return settings;
  }

  private static String sql(Path page, String part) throws IOException {
    List<String> blocks =
        SQL.matcher(Files.readString(page))
            .results()
            .map(block -> block.group(1))
            .filter(block -> block.contains(part))
            .toList();
    assertThat(blocks).as("the SQL blocks of %s with '%s'", page, part).hasSize(1);
    return PASSWORD.matcher(blocks.getFirst()).replaceAll("$1'" + password("$2") + "'");
  }
}
