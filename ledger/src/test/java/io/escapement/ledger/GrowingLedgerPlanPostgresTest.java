package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The reason for the functions' planner settings: no call reads a table or an index that has grown
 * since its statistics were taken. The calls are in {@code growing_calls.sql}.
 */
@Tag("long")
class GrowingLedgerPlanPostgresTest {
  /** The ledger grows by this many rows of each sort. A call that reads as many has scanned. */
  private static final int ROWS = 400;

  private static final String CONTROL = "select from task where tries_left < 0";
  private static final String GENERIC = "force_generic_plan";
  private static final String READ =
      "select pg_stat_get_xact_tuples_returned(relation) from measured order by name";

  /** Not shared: changes of the catalogs in other databases can make sessions discard plans. */
  @AutoClose
  private static final EmbeddedDatabase SERVER = MigratedServer.start(Map.of("autovacuum", "off"));

  @AutoClose private final TestLedger db = TestLedger.createOn(SERVER);
  @AutoClose private final OwnerSession owner = new OwnerSession(db);
  @AutoClose private final OwnerSession oldSnapshot = new OwnerSession(db);
  private final Map<OwnerSession, List<String>> sessions = new LinkedHashMap<>();

  @AfterEach
  void closeSessions() {
    sessions.keySet().forEach(OwnerSession::close);
  }

  /** Vacuum can't always truncate a table. With pages and no rows, it looks smallest. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          none    | call seed()
          small   | call seed(); vacuum analyze
          emptied | begin; call seed(); call grow(3); rollback; vacuum (analyze, truncate false); call seed()
          """)
  void noCallReadsWhatHasGrown(String statistics, String preparation) {
    owner.run(SqlScript.textOf("plans", "growing_ledger.sql"));
    List.of(preparation.split(";", -1)).forEach(owner::run);
    for (String paragraph : SqlScript.textOf("plans", "growing_calls.sql").split("\n\n", -1)) {
      List<String> calls = paragraph.lines().filter(line -> !line.startsWith("--")).toList();
      if (!calls.isEmpty()) {
        sessions.put(new OwnerSession(db), calls);
      }
    }
    sessions.put(new OwnerSession(db), List.of(CONTROL));
    List<String> smallPlan = owner.run("prepare kept as table task; explain execute kept");
    scans(GENERIC, statistics); // makes the plans

    oldSnapshot.run("begin isolation level repeatable read; select");
    owner.run("call grow(" + ROWS + ")");

    assertThat(owner.run("explain execute kept")).as("plans are kept").isEqualTo(smallPlan);
    assertThat(scans(GENERIC, statistics)).as("old plans").containsExactly("task: " + CONTROL);
    sessions.keySet().forEach(session -> session.run("discard plans"));
    assertThat(scans("auto", statistics)).as("new plans").containsExactly("task: " + CONTROL);
  }

  /** Makes all calls and undoes them. Returns the scans that their comments do not allow. */
  private List<String> scans(String planCacheMode, String statistics) {
    List<String> names = owner.run("select name from measured order by name");
    List<String> scans = new ArrayList<>();
    sessions.forEach(
        (session, calls) -> {
          session.run("begin; select setseed(0); set local plan_cache_mode = " + planCacheMode);
          List<String> before = session.run(READ);
          for (String call : calls) {
            List<String> allowed = List.of(call.replaceFirst("^.*?( -- |$)", "").split(" ", -1));
            session.run(call);
            List<String> after = session.run(READ);
            for (int i = 0; i < names.size(); i++) {
              String name = names.get(i);
              long rows = Long.parseLong(after.get(i)) - Long.parseLong(before.get(i));
              if (rows >= ROWS
                  && !allowed.contains(name)
                  && !allowed.contains(statistics + ":" + name)) {
                scans.add(name + ": " + call);
              }
            }
            before = after;
          }
          session.run("rollback");
        });
    return scans;
  }
}
