package io.escapement.ledger;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mark has the same fence as {@code observe}, and leaves the same rows once it is finalized. Each
 * random batch goes down every path and is rolled back. The ledger's clock stands still, so times
 * are compared too.
 */
class CompletionPathsPostgresTest {

  private static final Logger LOG = LoggerFactory.getLogger(CompletionPathsPostgresTest.class);

  /** Repeat a run with {@code -Dledger.seed=…}. */
  private static final long SEED =
      Long.getLong("ledger.seed", ThreadLocalRandom.current().nextLong());

  /** Fixed, because a control must find its fault in every run. */
  private static final long CONTROL_SEED = 1;

  private static final int BATCHES = Integer.getInteger("ledger.batches", 30);
  private static final String NOW = "2100-01-01T12:00:00Z";
  private static final String LOGIN = "paths_" + Long.toHexString(new Random().nextLong());

  /** What a rollback does not repeat: ids from sequences, and defaults from the server's clock. */
  private static final Pattern UNREPEATABLE =
      Pattern.compile(
          "(?<=^escapement\\.(outbox|release_slip) \\{)\"id\":\\d+|\"20\\d\\d-[^\"]+\"");

  /** Why a report must not complete its task. */
  private enum Flaw {
    NONE,
    OTHER_ATTEMPT,
    LEASE_ENDS_NOW,
    CANCEL_REQUESTED,
    EXTERNAL_CALL,
    NOT_GRANTED,
    COMPLETED_BEFORE
  }

  private record Report(String task, int attempt, Flaw flaw, String effect) {}

  /**
   * What a call did.
   *
   * @param answers its rows, or the SQLSTATE of its error
   */
  private record Result(List<String> answers, List<String> rows) {}

  private static TestLedger db;
  private static Connection connection;

  private final Set<String> paths = new TreeSet<>();

  @BeforeAll
  static void claimTasks() throws SQLException {
    db = TestLedger.create();
    connection = db.connection();
    run(
        """
        set search_path = escapement, public;
        select define_channel('mail', 'OPAQUE', '10 seconds');
        select define_kind('work', p_backoff_base => '0', p_backoff_jitter => 0);
        select define_kind('other'), define_kind('call', p_channels => '{mail}', p_lease => '5 minutes');
        select set_key_mode('work', 'ORDERED');
        create role %1$s in role escapement_dispatcher;
        select grant_kind('%1$s', 'work'), grant_kind('%1$s', 'call');
        select submit('/shop', k || E'\\\\' || n, 'tenant' || n %% 3, k, convert_to(repeat('x', n), 'UTF8'),
          case when n %% 2 = 0 then n::text end)
        from unnest('{work,other,call}'::text[]) k, generate_series(1, 8) n;
        update intent set traceparent = '00-' || md5(event_id) || '-b7ad6b7169203331-01'
        where length(value) <> 2;
        update task set due_at = timestamptz '%2$s' - bytes * interval '1.5 seconds'"""
            .formatted(LOGIN, NOW));
    DatabaseClock.stop(db).set(Instant.parse(NOW));
    run(
        """
        select observe(array[task_id], '{1}', '{FAILED}')
        from claim_next('first', 'default', 3, '{work}');
        select claim_next('second', 'default', 100)""");
  }

  @AfterAll
  static void drop() throws SQLException {
    connection.close();
    db.drop();
  }

  @BeforeEach
  void begin() throws SQLException {
    run("begin");
  }

  @AfterEach
  void rollBack() throws SQLException {
    run("rollback");
  }

  @Test
  void allPathsLeaveTheSameRows() throws SQLException {
    LOG.info("-Dledger.seed={}", SEED);
    compare(SEED);
    assertThat(paths).containsExactly("complete", "mark", "mark one", "observe");
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} without {1}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          may_complete      | (t).attempt = p_attempt         | true
          may_complete      | (t).action = 'RUN'::task_action | true
          may_complete      | (t).lease_until > p_now         | true
          may_complete      | NOT (t).cancel_requested        | true
          internal_mark     | may_use_kind('claim', k)        | true
          internal_mark_one | may_use_kind('claim', v_kind)   | true
          """)
  void aGuardThatIsTakenOutIsMissed(String function, String guard, String without)
      throws SQLException {
    change(function, guard, without);
    assertThatThrownBy(() -> compare(CONTROL_SEED))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("differs from transition");
  }

  /** The first batches have each flaw once alone and once among sound reports. */
  private void compare(long seed) throws SQLException {
    Random random = new Random(seed);
    Flaw[] flaws = Flaw.values();
    for (int i = 0; i < BATCHES; i++) {
      boolean planned = i < 2 * flaws.length;
      int size = planned ? 1 + i % 2 * (1 + random.nextInt(5)) : 1 + random.nextInt(6);
      run("savepoint batch");
      List<Report> batch = new ArrayList<>();
      for (int n = 1; n <= size; n++) {
        Flaw flaw = Flaw.NONE;
        if (planned && n == size) {
          flaw = flaws[i / 2];
        } else if (!planned && random.nextInt(8) == 0) {
          flaw = flaws[random.nextInt(flaws.length)];
        }
        batch.add(report(random, flaw, batch));
      }
      compare(batch, "batch %d of -Dledger.seed=%d".formatted(i, seed));
      run("rollback to batch; release batch");
    }
  }

  private void compare(List<Report> batch, String name) throws SQLException {
    String keys = array(batch, Report::task) + "::bigint[], " + array(batch, r -> "" + r.attempt());
    String effects = "p_effects => " + array(batch, Report::effect) + "::bytea[]";
    String observe =
        "select o::text from observe(%s, %s, %s) o"
            .formatted(keys, array(batch, r -> "'COMPLETED'"), effects);
    Result observed = call("observe", observe);
    List<Result> marked = new ArrayList<>();
    marked.add(call("complete", "select 'ok' from complete(" + keys + ", " + effects + ")"));
    // A finalization writes its events in the order of the tasks' ids.
    List<Report> byId = batch.stream().sorted(comparing(r -> Long.valueOf(r.task()))).toList();
    if (batch.equals(byId)) {
      marked.add(call("mark", "select 'ok' from complete_tasks(" + keys + ", " + effects + ")"));
    } else {
      compare(byId, name + " by id");
    }
    if (batch.size() == 1) {
      Report one = batch.getFirst();
      marked.add(
          call(
              "mark one",
              "select internal_mark_one(%s, %d, null, %s, now(), null); select internal_finalize_marks('{%1$s}')"
                  .formatted(one.task(), one.attempt(), one.effect())));
    }
    String difference = name + " differs from transition: " + observe;
    for (Result result : marked) {
      if (observed.answers().equals(Collections.nCopies(batch.size(), "(APPLIED,DONE,,)"))) {
        assertThat(result.rows()).as("%s", difference).isEqualTo(observed.rows());
      } else {
        assertThat(result.answers()).as("%s", difference).containsExactly("ES003");
      }
    }
  }

  /** Chooses a task that is not in the batch yet, and gives it the flaw. */
  private static Report report(Random random, Flaw flaw, List<Report> batch) throws SQLException {
    String kind = flaw == Flaw.EXTERNAL_CALL ? "call" : flaw == Flaw.NOT_GRANTED ? "other" : "work";
    List<String> free = run("select id from task where kind = '" + kind + "' order by id");
    batch.forEach(report -> free.remove(report.task()));
    String task = free.get(random.nextInt(free.size()));
    int attempt = Integer.parseInt(run("select attempt from task where id = " + task).getFirst());
    switch (flaw) {
      case OTHER_ATTEMPT -> attempt += random.nextBoolean() ? 1 : -1;
      case LEASE_ENDS_NOW -> run("update task set lease_until = '" + NOW + "' where id = " + task);
      case CANCEL_REQUESTED -> run("update task set cancel_requested = true where id = " + task);
      case COMPLETED_BEFORE ->
          run("select complete_tasks('{%s}', '{%d}')".formatted(task, attempt));
      default -> {}
    }
    List<String> effects = List.of("null", "''", "'\\x00ff'", "'done'");
    return new Report(task, attempt, flaw, effects.get(random.nextInt(effects.size())));
  }

  private Result call(String name, String query) throws SQLException {
    run("savepoint call");
    try {
      List<String> answers = run("set local session authorization " + LOGIN + "; " + query);
      run("reset session authorization; update effect set created_at = '2000-01-01'");
      paths.add(name);
      // The tasks of a budget delta are in no order.
      run(
          """
          update release_slip set task_ids = array(select unnest(task_ids) order by 1)
          where task_ids is not null""");
      List<String> rows = new ArrayList<>();
      LedgerImage.of(connection)
          .forEach(
              (table, all) ->
                  all.forEach(
                      row -> rows.add(UNREPEATABLE.matcher(table + " " + row).replaceAll(""))));
      Collections.sort(rows);
      return new Result(answers, rows);
    } catch (SQLException e) {
      if (!String.valueOf(e.getSQLState()).startsWith("ES")) {
        throw new AssertionError(name + " differs from transition: " + query, e);
      }
      return new Result(List.of(e.getSQLState()), List.of());
    } finally {
      run("rollback to call; release call");
    }
  }

  private static String array(List<Report> batch, Function<Report, String> element) {
    return batch.stream().map(element).collect(joining(", ", "array[", "]"));
  }

  private static void change(String function, String from, String to) throws SQLException {
    String original = run("select pg_get_functiondef('" + function + "'::regproc)").getFirst();
    assertThat(original).contains(from);
    run(original.replace(from, to));
  }

  private static List<String> run(String sql) throws SQLException {
    return Sql.list(connection, String.class, sql);
  }
}
