package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The reason for the functions' planner settings: no call reads a table or an index that has grown
 * since its statistics were taken. The calls are in {@code growing_calls.sql}. Those in {@code
 * growing_bounds.sql} also meet many definitions and dead rows.
 */
@Tag("long")
class GrowingLedgerPlanPostgresTest {
  /** The ledger grows by this many rows of each sort. A call that reads as many has scanned. */
  private static final int ROWS = 400;

  private static final String CONTROL = "select from task where tries_left < 0";
  private static final String GENERIC = "force_generic_plan";
  private static final String READ =
      "select pg_stat_get_xact_tuples_returned(relation) from measured order by name";
  private static final Pattern BOUND = Pattern.compile("(pages:|calls:)?(\\w+)<(\\d+)");

  /** Vacuum can't always truncate a table. With pages and no rows, it looks smallest. */
  private static final Map<String, String> PREPARATIONS =
      Map.of(
          "none", "call seed()",
          "small", "call seed(); vacuum analyze",
          "emptied",
              "begin; call seed(); call grow(3); rollback; vacuum (analyze, truncate false); call seed()",
          "bloated",
              "call seed(); begin; call grow(400); call diversify(400); call add_former_rows(400); rollback; analyze",
          "current", "call seed()");

  /** Not shared: changes of the catalogs in other databases can make sessions discard plans. */
  @AutoClose
  private static final EmbeddedDatabase SERVER =
      MigratedServer.start(Map.of("autovacuum", "off", "track_functions", "pl"));

  @AutoClose private final TestLedger db = TestLedger.createOn(SERVER).withClaims();
  @AutoClose private final OwnerSession owner = new OwnerSession(db);
  @AutoClose private final OwnerSession oldSnapshot = new OwnerSession(db);
  private final Map<OwnerSession, List<String>> sessions = new LinkedHashMap<>();

  @AfterEach
  void closeSessions() {
    sessions.keySet().forEach(OwnerSession::close);
  }

  @ParameterizedTest(name = "{0}")
  @ValueSource(strings = {"none", "small", "emptied"})
  void noCallReadsWhatHasGrown(String statistics) {
    prepare(statistics);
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

  @ParameterizedTest(name = "{0}")
  @ValueSource(strings = {"none", "small", "emptied", "bloated", "current"})
  void callsKeepTheirBoundsAmongManyDefinitionsAndDeadRows(String statistics) {
    prepare(statistics);
    SqlScript.textOf("plans", "growing_bounds.sql")
        .lines()
        .dropWhile(line -> !line.equals("-- " + statistics))
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .forEach(call -> sessions.put(new OwnerSession(db), List.of(call)));
    assertThat(sessions).isNotEmpty();
    sessions.forEach(
        (session, calls) -> excesses(session, calls.getFirst(), GENERIC)); // makes the plans

    owner.run("call grow(" + ROWS + "); call diversify(1000)");
    if (statistics.equals("current")) {
      owner.run("analyze");
    }

    List<String> excesses = new ArrayList<>();
    sessions.forEach(
        (session, calls) -> {
          String call = calls.getFirst();
          if (call.contains(" -- dead ")) {
            owner.run("begin; call add_former_rows(1000); rollback");
            excesses(
                session, call, GENERIC); // an index scan marks dead entries, a bitmap scan does not
          }
          excesses.addAll(excesses(session, call, GENERIC));
          session.run("discard plans");
          excesses.addAll(excesses(session, call, "auto"));
        });
    assertThat(excesses).isEmpty();
    assertThat(excesses(owner, CONTROL + " -- task<400 pages:task<40", "auto")).hasSize(2);
    assertThat(
            excesses(owner, "select may_use_kind('claim', 'work') -- calls:may_use_kind<1", "auto"))
        .hasSize(1);
  }

  private void prepare(String statistics) {
    owner.run(SqlScript.textOf("plans", "growing_ledger.sql"));
    List.of(PREPARATIONS.get(statistics).split(";", -1)).forEach(owner::run);
  }

  /** Makes a call and undoes it. Returns the bounds in its comment that it has reached. */
  private static List<String> excesses(OwnerSession session, String call, String planCacheMode) {
    List<MatchResult> bounds =
        BOUND.matcher(call.substring(call.indexOf(" -- "))).results().toList();
    assertThat(bounds).as(call).isNotEmpty();
    session.run("begin; select setseed(0); set local plan_cache_mode = " + planCacheMode);
    List<Long> before = bounds.stream().map(bound -> read(session, bound)).toList();
    session.run(call);
    List<String> excesses = new ArrayList<>();
    for (int i = 0; i < bounds.size(); i++) {
      MatchResult bound = bounds.get(i);
      long read = read(session, bound) - before.get(i);
      if (read >= Long.parseLong(bound.group(3))) {
        excesses.add("%d for %s with %s: %s".formatted(read, bound.group(), planCacheMode, call));
      }
    }
    session.run("rollback");
    return excesses;
  }

  private static long read(OwnerSession session, MatchResult bound) {
    if ("calls:".equals(bound.group(1))) {
      return session.number(
          "select coalesce(pg_stat_get_xact_function_calls('%s'::regproc), 0)"
              .formatted(bound.group(2)));
    }
    return session.number(
        """
        select sum(pg_stat_get_xact_%s(relation))
        from (select '%s'::regclass::oid union all
              select indexrelid from pg_index where indrelid = '%2$s'::regclass) r(relation)"""
            .formatted(
                bound.group(1) == null ? "tuples_returned" : "blocks_fetched", bound.group(2)));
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
