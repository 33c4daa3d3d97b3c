package io.escapement.ledger;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The same batches give the same answers and rows with the fast path of admission and without. */
class AdmissionPathsPostgresTest {
  private static final Logger LOG = LoggerFactory.getLogger(AdmissionPathsPostgresTest.class);
  private static final long SEED = Long.getLong("ledger.seed", new Random().nextLong());
  private static final long CONTROL_SEED = 1;

  private static final Pattern TASK_ID = Pattern.compile("(?<!\\d)7000000\\d{3}(?!\\d)");
  private static final Pattern CLOCK =
      Pattern.compile("(\"(?:updated_at|held_since|finished_at|at)\":)\"[^\"]+\"");

  /** Why a batch may not be for the fast path: a change of the ledger, and of one request. */
  private record Oddity(String sql, String fields) {}

  private static final List<Oddity> ODDITIES =
      List.of(
          new Oddity("", "'refused': 'invalid'"),
          new Oddity("", "'event_id': ''"),
          new Oddity("", "'kind': 'undefined'"),
          new Oddity("", "'kind': 'gone'"),
          new Oddity("", "'kind': 'note', 'subject': null"),
          new Oddity("", "'issued': -700000"),
          new Oddity("", "'value': '" + "x".repeat(101) + "'"),
          new Oddity("", "'event_id': 'known', 'source': '/s', 'kind': 'work'"),
          new Oddity("", "'event_id': '1-0', 'source': '/s', 'kind': 'work'"),
          new Oddity("", "'tenant': 'new'"),
          new Oddity("", "'tenant': 'new', 'kind': 'note', 'subject': 'nobody'"),
          new Oddity("", "'tenant': 'small', 'kind': 'work', 'value': 'four'"),
          new Oddity("select submit('/s', 'only', 'few', 'work', 'x')", "'tenant': 'few'"),
          new Oddity("select set_limits(3)", "'kind': 'work'"),
          new Oddity(
              "select set_limits(40), set_tenant('kept', p_reserved_tasks => 40)",
              "'kind': 'work'"),
          new Oddity(
              "select set_tenant('acme', p_reserved_tasks => 100, p_reserved_bytes => 300)",
              "'tenant': 'acme', 'kind': 'work'"),
          // The reservation is short: the ledger was full before it.
          new Oddity(
              """
              select set_limits(p_max_bytes => 10000);
              update budget set used_bytes = 10000 where tenant = '';
              update budget set reserved_bytes = 5000 where tenant in ('acme', 'a/b')""",
              "'tenant': 'acme', 'kind': 'work', 'value': 'x'"),
          new Oddity("select set_key_mode('work', 'REPLACE')", "'kind': 'work', 'subject': 'one'"),
          new Oddity("select set_key_mode('note', 'ORDERED')", "'kind': 'note', 'subject': 'two'"),
          new Oddity(
              "select set_limits(p_tenant_tasks => 0)",
              "'tenant': 'guest', 'kind': 'note', 'subject': 'nobody'"),
          new Oddity(
              "update ingest_position set held_since = now(), held_for = 'global_full'",
              "'kind': 'work'"));

  private static TestLedger db;
  private static OwnerSession sql;

  @BeforeAll
  static void open() {
    db = TestLedger.create();
    sql = new OwnerSession(db);
    sql.run(SqlScript.textOf("plans", "admission_paths.sql"));
  }

  @AfterAll
  static void close() {
    sql.close();
    db.drop();
  }

  @Test
  void bothPathsWriteTheSameRows() throws SQLException {
    LOG.info("-Dledger.seed={}", SEED);
    Random random = new Random(SEED);
    long before = sql.number("select nextval('fast_batches')");
    for (Oddity oddity : ODDITIES) {
      List<String> script = script(random, oddity);
      Runs runs = run(script);
      assertThat(runs.fast()).as("-Dledger.seed=%d: %s", SEED, script).isEqualTo(runs.general());
      assertThat(runs.general()).noneMatch(line -> line.startsWith("ERROR"));
    }
    assertThat(sql.number("select nextval('fast_batches')") - before)
        .as("batches that the fast path wrote")
        .isGreaterThan(ODDITIES.size());
  }

  @Test
  void aReservationKeepsABatchOnTheFastPathWhenNoSharedRoomIsLeft() {
    String fast =
        """
        select real_fast('{}', array_agg(jsonb_populate_record(null::request, jsonb_build_object(
          'ord', n, 'source', '/s', 'event_id', n, 'tenant', '%s', 'kind', 'work', 'value', 'x',
          'issued', to_micros(now()))))) from generate_series(1, 2) n""";
    sql.run("begin; select set_limits(40), set_tenant('kept', p_reserved_tasks => 40)");
    List<String> others = sql.run(fast.formatted("acme"));
    List<String> own = sql.run(fast.formatted("kept"));
    sql.run("rollback");
    assertThat(others).containsExactly("f");
    assertThat(own).containsExactly("t");
  }

  @Test
  void aPartitionThatIsHeldAloneSaysWhichBudgetItWaitsFor() {
    sql.run(
        """
        begin; call restart(true);
        select admit_json('[{"partition_index": 2, "record_offset": 4, "source": "/s", "issued": 0,
          "event_id": "1", "tenant": "few", "kind": "work", "value": "x"}, {"partition_index": 2,
          "record_offset": 5, "source": "/s", "issued": 0, "event_id": "2", "tenant": "few",
          "kind": "work", "value": "x"}]', 'tenant')""");
    List<String> positions = sql.run("select (partition, position, held_for) from ingest_position");
    sql.run("rollback");
    assertThat(positions).containsExactlyInAnyOrder("(0,10,)", "(1,5,tenant_full)");
  }

  /**
   * A guard or a value of the fast path, what stands there without it, and the oddity to try first.
   */
  record Guard(String guard, String without, int oddity) {}

  static List<Guard> guards() {
    return List.of(
        new Guard("r.refused is not null", "false", 0),
        new Guard("fault_of(r, k, l, c_now) is not null", "false", 1),
        new Guard("obstacle_of(r, k, l, c_now) is not null", "false", 3),
        new Guard("k.key_mode is not null", "false", 17),
        new Guard("when unique_violation", "when division_by_zero", 7),
        new Guard("not found or not has_room", "found and not has_room", 9),
        new Guard("has_room(b, p_tasks[n], p_bytes[n])", "true", 11),
        new Guard("has_room(b, v_all_tasks, v_all_bytes)", "true", 16),
        new Guard("v_all_tasks - v_own_tasks, v_all_bytes - v_own_bytes", "0, 0", 14),
        new Guard("held_since is not null", "false", 20),
        new Guard("from_micros(issued), traceparent", "from_micros(issued), null", 0),
        new Guard("from_micros(r.expires)", "null", 0),
        new Guard("v_sources <> v_namespaces", "false", 0),
        new Guard("v_lines[r.ord]", "v_lines[-r.ord]", 0));
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("guards")
  void aGuardThatIsTakenOutIsMissed(Guard guard) throws SQLException {
    String original =
        String.join(
            ";",
            sql.run("select pg_get_functiondef(unnest('{real_fast,fitting_charges}'::regproc[]))"));
    assertThat(original).contains(guard.guard());
    sql.run(original.replace(guard.guard(), guard.without()));
    try {
      Random random = new Random(CONTROL_SEED);
      List<List<String>> scripts = ODDITIES.stream().map(one -> script(random, one)).toList();
      boolean found = false;
      for (int i = 0; i < scripts.size() && !found; i++) {
        Runs runs = run(scripts.get((guard.oddity() + i) % scripts.size()));
        found = !runs.fast().equals(runs.general());
      }
      assertThat(found).isTrue();
    } finally {
      sql.run(original);
    }
  }

  /** An ordinary batch, then one with the oddity, and a single request with it. */
  private static List<String> script(Random random, Oddity oddity) {
    String first = "'source': '/s', 'kind': 'work'";
    return List.of(
        batch(random, 0, 2 + random.nextInt(6), first, first),
        oddity.sql(),
        batch(random, 1, 2 + random.nextInt(6), first, oddity.fields()),
        batch(random, 2, 1, oddity.fields(), ""));
  }

  private static String batch(Random random, int number, int size, String first, String last) {
    List<String> requests = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      // Of two equal keys, the later one counts.
      requests.add(
          "{'event_id': '%d-%d', 'record_offset': %d, %s, %s}"
              .formatted(
                  number,
                  i,
                  10 * number + i,
                  ordinaryFields(random),
                  i == 0 ? first : i == size - 1 ? last : "'ord': null"));
    }
    return "select admit_json('%s', %s)"
        .formatted(
            requests.toString().replace('\'', '"'), pick(random, "null", "'global'", "'tenant'"));
  }

  private static String ordinaryFields(Random random) {
    String trace = "'00-%032x-%016x-01'".formatted(random.nextLong(), random.nextLong());
    return String.join(
        ", ",
        "'partition_index': " + pick(random, "1", "1", "2", "null"),
        "'source': " + pick(random, "'/s'", "'/t\\\\u'"),
        "'tenant': " + pick(random, "'acme'", "'acme'", "'a/b'"),
        "'kind': " + pick(random, "'work'", "'other'", "'note'"),
        "'subject': " + pick(random, "'nobody'", "'one'", "'two'"),
        "'issued': " + pick(random, "0", "-3600", "60"),
        "'due': " + pick(random, "null", "-5", "100", "7200"),
        "'expires': " + pick(random, "null", "9000"),
        "'max_attempts': " + pick(random, "null", "7"),
        "'content_type': " + pick(random, "null", "'text/plain'"),
        "'value': '" + "x".repeat(random.nextInt(101)) + "'",
        "'baggage': " + pick(random, "null", "''", "'user=anna'"),
        "'traceparent': " + pick(random, "null", "'malformed'", trace));
  }

  private static String pick(Random random, String... values) {
    return values[random.nextInt(values.length)];
  }

  private record Runs(List<String> fast, List<String> general) {}

  /** In one transaction, so that both runs have the same now(). */
  private static Runs run(List<String> script) throws SQLException {
    sql.run("begin; savepoint start");
    try {
      return new Runs(run(script, true), run(script, false));
    } finally {
      sql.run("rollback");
    }
  }

  /** The answers and all rows. Ids are drawn in another order, so tasks get names instead. */
  private static List<String> run(List<String> script, boolean fast) throws SQLException {
    try {
      sql.run("call restart(" + fast + ")");
      List<String> lines = new ArrayList<>();
      script.forEach(statement -> lines.add(String.join(" ", sql.run(statement))));
      Map<String, String> names =
          sql
              .run(
                  """
                  select concat(first_task + n, ' ', md5(namespace || event_id), '#', n)
                  from intent, generate_series(0, greatest(task_count, 1) - 1) n""")
              .stream()
              .map(row -> row.split(" ", 2))
              .collect(toMap(row -> row[0], row -> row[1]));
      sql.image()
          .forEach(
              (table, rows) ->
                  rows.stream()
                      .map(row -> TASK_ID.matcher(row).replaceAll(id -> names.get(id.group())))
                      .map(row -> table + CLOCK.matcher(row).replaceAll("$1 set"))
                      .sorted()
                      .forEach(lines::add));
      return lines;
    } catch (IllegalStateException e) {
      return List.of(e.getMessage());
    } finally {
      sql.run("rollback to start");
    }
  }
}
