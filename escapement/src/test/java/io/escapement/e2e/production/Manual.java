package io.escapement.e2e.production;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.GuidePage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Settings and SQL from the docs, so that the tests do what users do. */
final class Manual {

  private static final GuidePage RUNNING = new GuidePage("start/running");
  private static final GuidePage FAILOVER = new GuidePage("guides/failover");
  private static final GuidePage ACCESS = new GuidePage("reference/access");
  private static final Pattern PASSWORD = Pattern.compile("(create role (\\w+) [^;]*)'…'");

  private Manual() {}

  /** The password of a login or a principal. */
  static String password(String user) {
    return "secret-of-" + user;
  }

  /** What an administrator runs before {@code migrate}. */
  static String ownerSql() {
    return sql(RUNNING, "create role owner");
  }

  /** What an administrator runs after {@code migrate}. */
  static String loginsSql() {
    return sql(RUNNING, "create role server") + sql(ACCESS, "create role ingest");
  }

  /** Creates a standby's slot on the primary. */
  static String standbySlotSql(String standby) {
    return sql(FAILOVER, "pg_create_physical_replication_slot").replace("db_b", standby);
  }

  /** Finds a row on the standby once its copy of the relay's slot is usable. */
  static String readySlotQuery() {
    return "select slot_name from (%s) slots where ready"
        .formatted(sql(FAILOVER, "as ready").replace(";", ""));
  }

  static String afterPromotionSql() {
    return sql(FAILOVER, "synchronous_standby_names = ''");
  }

  /** The first settings file, with its examples replaced. */
  static Map<String, String> settings(Map<String, String> replacements) {
    String file =
        String.join(
            "\n",
            RUNNING
                .text()
                .lines()
                .dropWhile(line -> !line.startsWith("ledger.url="))
                .takeWhile(line -> !line.equals("```"))
                .toList());
    for (Map.Entry<String, String> replacement : replacements.entrySet()) {
      assertThat(file).contains(replacement.getKey());
      file = file.replace(replacement.getKey(), replacement.getValue());
    }
    Map<String, String> settings = new LinkedHashMap<>();
    file.lines().map(line -> line.strip().split("=", 2)).forEach(s -> settings.put(s[0], s[1]));
    return settings;
  }

  /** The arguments of a program of a backup or a restore. */
  static List<String> arguments(String program) {
    return FAILOVER.command(program + " ").words().stream().skip(1).toList();
  }

  private static String sql(GuidePage page, String part) {
    return PASSWORD.matcher(page.sql(part)).replaceAll("$1'" + password("$2") + "'");
  }
}
