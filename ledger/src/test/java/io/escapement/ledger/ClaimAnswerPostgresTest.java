package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All functions that hand out claimed tasks answer in one shape, which can grow. */
class ClaimAnswerPostgresTest {

  @RegisterExtension final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession worker = new OwnerSession(db);

  private int requests;

  @Test
  void theColumnsOfALeasedTaskAreThoseOfTheType() {
    assertThat(
            worker.run(
                "select unnest(proargnames[pronargs + 1:]) from pg_proc where proname = 'lease_of'"))
        .isEqualTo(
            worker.run(
                "select attname from pg_attribute where attrelid = 'task_lease'::regclass order by attnum"));
  }

  @Test
  void anAppendedAttributeNeedsOneFileAndStopsNoRunningWorker() {
    worker.run(
        """
        prepare by_id as select (leased).task_id from internal_claim_tasks($1, null, array[$2::bigint], null, null, 0);
        prepare due as select split_part(token, ':', 2) from worker_fetch($1, 'default');
        prepare repeated as select task_id from internal_repeat_claim($1, internal_tasks_of_claim($1, 'default', 0)) where task_id = $2;
        prepare released as select task_id from claimed_by($1, array[$2::bigint]);
        set plan_cache_mode = force_generic_plan""");
    assertClaimsWork();

    db.execute(
        """
        alter table escapement.intent add column colour text default 'red';
        alter type escapement.task_lease add attribute colour text""");
    assertClaimsWork();

    String file =
        SqlScript.textOf("migration", "R__lease_tasks.sql")
            .replace(
                "text)\nlanguage sql stable\nbegin",
                "text, colour text)\nlanguage sql stable\nbegin")
            .replace(
                "\n  from escapement.intent i where",
                ", i.colour\n  from escapement.intent i where");
    db.execute("do $file$ begin execute $sql$" + file + "$sql$; end $file$");
    worker.run("discard plans"); // as the end of a migration does
    assertClaimsWork();

    String task = submit();
    for (String call :
        List.of(
            "(leased).colour from internal_claim_tasks('new', null, '{%s}', null, null, 0)",
            "colour from internal_repeat_claim('new', internal_tasks_of_claim('new', 'default', 0))")) {
      assertThat(worker.run("select " + call.formatted(task))).containsExactly("red");
    }
  }

  @Test
  void aHandlersLeaseHasItsKindsTimeoutExceptInReleasedAnswers() {
    worker.run("select define_kind('work', p_timeout => '17 minutes')");
    String task = submit();
    for (String call :
        List.of(
            "(leased).timeout_micros from internal_claim_tasks('me', null, '{%s}', null, null, 0)",
            "timeout_micros from internal_repeat_claim('me', '{%s}')")) {
      assertThat(worker.number("select " + call.formatted(task))).isEqualTo(17 * 60_000_000L);
    }
    assertThat(worker.run("select timeout_micros is null from claimed_by('me', '{" + task + "}')"))
        .containsExactly("t");
  }

  /** With a limit or an old snapshot, that call could lock a row. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          select                                       | read committed  | 1
          select                                       | repeatable read | 0
          select set_dispatch_limit('kind', 'work', 1) | read committed  | 0
          """)
  void anIdleSearchPlansTheLease(String setUp, String isolation, int calls) {
    worker.run(setUp);
    worker.run("set track_functions = 'pl'; begin isolation level " + isolation);
    assertThat(worker.run("select event_id from worker_fetch('me', 'default')")).isEmpty();
    assertThat(
            worker.number(
                "select coalesce(sum(calls), 0) from pg_stat_xact_user_functions where funcname = 'lease_tasks'"))
        .isEqualTo(calls);
    worker.run("rollback");
  }

  /** Plans are kept until the tables are analyzed again. */
  @Test
  void aClaimThatWasPlannedForNearlyEmptyTablesLooksUpIntentsAndPreferences() {
    String fill =
        """
        select set_preference('acme', n::text, 'local', null, true) from generate_series(%d, %d) n;
        select enqueue('/s', n::text, 'note', 'x', 'acme', p_subject => n::text)
        from generate_series(%1$d, %2$d) n;
        select decide_enqueued(null, false, 250), decide_enqueued(null, false, 250);""";
    String claim = "select internal_claim_tasks('me', null, '{%d}', null, null, 0)";
    worker.run("select define_kind('note', p_routing => 'PREFERENCE')");
    worker.run(fill.formatted(1, 2) + "analyze task, intent, preference");
    worker.run(claim.formatted(worker.number("select min(id) from task")));
    worker.run(fill.formatted(3, 500));

    long last = worker.number("select max(id) from task");
    assertThat(worker.rowsRead(claim.formatted(last), "intent|preference")).isLessThan(100);
    assertThat(worker.number("select count(*) from task where state = 'CLAIMED'")).isEqualTo(2);
  }

  private void assertClaimsWork() {
    for (String claim : List.of("by_id('me', %s)", "due('me')")) {
      String task = submit();
      for (String call : List.of(claim, "repeated('me', %s)", "released('me', %s)")) {
        assertThat(worker.run("execute " + call.formatted(task))).containsExactly(task);
      }
    }
  }

  private String submit() {
    try (var ingest = db.ingest()) {
      db.submit(ingest, request("r" + ++requests).build());
    }
    return worker.run("select max(id) from task").getFirst();
  }
}
