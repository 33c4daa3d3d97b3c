package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The ledger of each release opens whole, and its work goes on. */
@Tag("long")
class ReleasedDataPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.createEmpty();

  @AutoClose("drop")
  private static final TestLedger FRESH = TestLedger.createPlain();

  @ParameterizedTest
  @EnumSource
  void aReleasedLedgerGetsTheSchemaOfANewOneAndKeepsItsWork(ReleasedLedger release)
      throws Exception {

    release.restore(db.config());
    assertThat(db.column("select distinct state from escapement.task"))
        .hasSameSizeAs(TaskState.values());
    if (release.compareTo(ReleasedLedger.FORMAT_3) >= 0) {
      db.execute(
          "select escapement.declare_schedule('/billing', 'billing.close', p_every => '3660 days')");
    }
    if (release.compareTo(ReleasedLedger.FORMAT_4) >= 0) {
      // As after a dispatcher's report. The migration from format 3 assumes one.
      db.execute("update escapement.schedule set declared_until = 'infinity' where declared");
    }
    String everyRow = queryOfStoredRows();
    List<String> before = db.column(everyRow);

    List<String> pending = Migrator.schema(db.config()).pending();
    assertThat(pending.isEmpty() || pending.stream().anyMatch(SqlScript::isVersioned))
        .as("without a new V file, this release's migrate would undo %s in a new ledger", pending)
        .isTrue();

    Migrator.migrate(db.config());

    assertSchemaIsNew();
    assertThat(db.column(everyRow))
        .filteredOn(row -> !row.matches("enqueued.*withdrawn.*")) // from cancelled_request
        .containsExactlyInAnyOrderElementsOf(before);
    assertThat(db.column("select tenant from escapement.budget where configured"))
        .containsExactly("north");
    assertThat(db.reader().queues())
        .filteredOn(queue -> !queue.equals("workers"))
        .containsExactly("default", "former");
    assertThat(db.events().stream().map(event -> event.getClass().getSimpleName()))
        .contains("Receipt", "CommandReceipt", "DeadLetter", "Hint", "Outcome");
    assertTasksAreListed();
    assertReplaysAreKnown();
    assertOldTasksKeepTheirKeys();
    assertANewTaskGetsTodaysKey();
    if (release.compareTo(ReleasedLedger.FORMAT_3) >= 0) {
      assertKeysLimitsAndSchedulesGoOn();
    }
    if (release.compareTo(ReleasedLedger.FORMAT_4) >= 0) {
      assertWorkersRecordsAndReusedIdsGoOn();
    }
    assertThat(db.operator().audit()).isEmpty();
  }

  @Test
  void copiesCancellationsAndOccurrencesOfFormat3FollowTodaysRules() throws Exception {
    ReleasedLedger.FORMAT_3.restore(db.config());
    String retry = "select (retry(task, attempt)).result from requests where event_id = 'a'";
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run(
          """
          select define_kind('once', 'own', p_exhaustion => 'FAILED'), submit('/s', 'a', 't', 'once', '1');
          select observe(array[task_id], '{1}', '{POISONED}') from claim_due('w', 'own', null, null, 1);
          select schedule_task('/s', 'b', 'debounced', '{}', 'north', 'key'),
                 cancel_task('/s', 'b', 'debounced');
          select define_schedule('/s', 'n', 'once', p_every => '1 day'), run_schedule('/s', 'n');
          select decide_enqueued(null, false, 100);"""
              + retry);

      Migrator.migrate(db.config());
      sql.run("select decide_enqueued(null, false, 100)");

      assertThat(sql.run(retry)).containsExactly("ALREADY_COPIED");
      assertThat(sql.run("select cancel_task('/s', 'a', 'once')")).containsExactly("CANCELLED");
      assertThat(sql.run("select state from requests where event_id = 'replacing'"))
          .containsExactly("SCHEDULED");
      assertThat(sql.run("select run_schedule('/s', 'n')")).containsExactly("SKIPPED");
    }
  }

  @Test
  void aScheduleThatWasPausedInFormat3DropsItsLateOccurrence() throws Exception {
    ReleasedLedger.FORMAT_3.restore(db.config());
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run(
          """
          select define_kind('own'), define_schedule('/s', 'n', 'own', p_every => '1 second', p_missed => 'NONE');
          update ledger set clock_ahead = clock_ahead + '1 second';
          select fire_schedules(100), decide_enqueued(null, false, 100), pause_schedule('/s', 'n')""");

      Migrator.migrate(db.config());
      sql.run("update ledger set clock_ahead = clock_ahead + '2 min'; select fire_schedules(100)");

      assertThat(sql.run("select outcome from requests where kind = 'own'"))
          .containsExactly("MISSED");
    }
  }

  /**
   * Reads the columns that exist now. Budgets are read from their view, which adds the budget
   * deltas.
   */
  private String queryOfStoredRows() {
    return String.join(
        " union all ",
        db.column(
            """
            select format('select %L || row(%s)::text from escapement.%1$I', relname,
              string_agg(quote_ident(attname), ', '))
            from pg_class c join pg_attribute on attrelid = c.oid and attnum > 0
            where relnamespace = 'escapement'::regnamespace
              and (relkind = 'r' or relname in ('budgets', 'task_counts'))
              and relname not in ('budget', 'release_slip', 'rule', 'flyway_schema_history',
                'cancelled_request')
            group by relname"""));
  }

  private void assertSchemaIsNew() throws SQLException {
    assertThat(schemaOf(db)).containsExactlyElementsOf(schemaOf(FRESH));
    for (String query :
        List.of(
            "select r::text from escapement.rule r",
            "select nspname from pg_namespace where nspname like 'escapement%'",
            "select conname || description from pg_constraint join pg_description on objoid = oid")) {
      assertThat(db.column(query))
          .as(query)
          .containsExactlyInAnyOrderElementsOf(FRESH.column(query));
    }
    // The history also keeps the repeatable migrations that were renamed or given up since.
    String history =
        "select distinct on (description) (version, description, type, checksum, success)"
            + " from escapement.flyway_schema_history order by description, installed_rank desc";
    assertThat(db.column(history)).containsAll(FRESH.column(history));
    assertThat(Migrator.schema(db.config())).isEqualTo(new SchemaState(List.of(), List.of()));
    assertThat(Migrator.migrate(db.config())).isZero();
  }

  /** Dump and restore remove redundant parentheses from conditions, and name unnamed columns. */
  private static List<String> schemaOf(TestLedger ledger) throws SQLException {
    return SchemaDump.of(ledger)
        .lines()
        .map(line -> isRegrouped(line) ? line.replaceAll("[()]", "") : line)
        .map(line -> line.replace("::text AS text", "::text"))
        .toList();
  }

  /** Where AND meets OR, parentheses count, except in two conditions that a restore regroups. */
  private static boolean isRegrouped(String line) {
    return line.contains(" AND ") != line.contains(" OR ")
        || line.contains("channels_fit_routing")
        || line.endsWith("THEN 'PAUSED'::text");
  }

  private void assertTasksAreListed() {
    String listed = "select unnest(tasks) from escapement.find_tasks('%s', p_limit => 1000)";
    assertThat(db.column(listed.formatted("failed")))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(
            db.column("select id from escapement.task where state = 'FAILED'"));
    assertThat(db.column(listed.formatted("outstanding")))
        .containsExactlyInAnyOrderElementsOf(
            db.column(
                "select id from escapement.outstanding except select task_id from escapement.effect"));
  }

  private void assertReplaysAreKnown() {
    assertThat(
            db.column(
                """
                select decision from unnest(array['{}', 'other']::bytea[]) value,
                  escapement.submit('/shop', 'sent', 'north', 'hook', value)"""))
        .containsExactly("replay", "conflict");
    assertThat(
            db.column(
                """
                select decision from (values (1, 'local'), (2, 'fax')) c(at, channel),
                  escapement.command('escapement.commands', '00000000-0000-0000-0000-000000000002',
                    0, at, at + 1, at, null, null, '/ops', 'c-1', 'define_kind',
                    format('{"name":"moved","queue":"default","channels":[ "%s" ]}', channel),
                    '', '', now(), 0)"""))
        .containsExactly("replay", "invalid");
  }

  private void assertOldTasksKeepTheirKeys() {
    String withOldKey = " join handed_out using (event_id) where key = idempotency_key";
    assertThat(db.column("select event_id from escapement.needs_review" + withOldKey))
        .containsExactly("parked");
    assertThat(db.column("select event_id from escapement.quarantine" + withOldKey))
        .contains("set-aside");
    db.execute(
        "select escapement.reclaim(queue, array(select generate_series(0, 255)), 100)"
            + " from escapement.queues");
    db.execute(
        "update escapement.task set due_at = now() where attempt > 0 and due_at is not null");
    assertThat(
            db.column(
                "select event_id || ' ' || action"
                    + " from escapement.claim_due('new', 'default', null, null, 100)"
                    + withOldKey))
        .containsExactlyInAnyOrder(
            "running RUN",
            "retried RUN",
            "sending SEND",
            "refused SEND",
            "unanswered SEND",
            "to-query QUERY");
  }

  private void assertKeysLimitsAndSchedulesGoOn() {
    db.execute("select escapement.declare_schedule('/billing', 'billing.close')");
    assertThat(db.column("select state from escapement.schedules where declared"))
        .containsExactly("PAUSED");
    // The occurrence would be missed if its minute ended before its claim.
    db.execute(
        "update escapement.ledger set clock_ahead = date_trunc('minute', now()) + '1 min' - now()");
    assertThat(db.number("select fired from escapement.fire_schedules(10)")).isPositive();
    db.execute("select escapement.decide_enqueued(null, false, 100)");
    assertThat(completeDueTasks())
        .as("the first task of the key, one within the limit, the undecided one and the schedule's")
        .containsExactlyInAnyOrder("ordered", "limited", "report", "report");
    db.execute(
        "select escapement.release_deferred(topic_id, partition, 1, clock_timestamp(), 10)"
            + " from escapement.ingest_position where partition = 1");
    List<String> later = new ArrayList<>();
    // The limit has a rate too.
    await().until(() -> later.addAll(completeDueTasks()) && later.contains("limited"));
    assertThat(later)
        .as("those that waited for the key, for the limit and for ingest")
        .containsExactlyInAnyOrder("ordered", "limited", "report");
    assertThat(db.column("select reserved_tasks from escapement.budgets where tenant = 'north'"))
        .containsExactly("50");
    assertThat(db.column("select escapement.cancel_task('/billing', 'withdrawn', 'billing.close')"))
        .containsExactly("CANCELLED");
  }

  private void assertWorkersRecordsAndReusedIdsGoOn() {
    try (OwnerSession sql = new OwnerSession(db)) {
      String work =
          "select event_id from worker_fetch('new', 'workers', 9), worker_finish(token, '43')";
      List<String> run = new ArrayList<>(sql.run(work));
      sql.run("update task set due_at = now() where kind = 'total' and state = 'SCHEDULED'");
      run.addAll(sql.run(work));

      assertThat(run).containsExactlyInAnyOrder("fetched", "still-undecided");
      assertThat(
              sql.run(
                  """
                  select convert_from(result, 'UTF8')
                  from unnest('{finalized,marked,fetched}'::text[]) id, task_result('/shop', id, 'total')"""))
          .containsExactly("42", "42", "43");
      assertThat(
              sql.run(
                  "select convert_from(data, 'UTF8') from find_task('/billing', 'reused', 'billing.remind')"))
          .containsExactly("2");
      assertThat(sql.run("select state from requests where event_id = 'cancelled-early'"))
          .containsExactly("CANCELLED");
      assertThat(
              sql.run(
                  "select event_id from claim_due('new', 'workers', null, '{kafka}', 9, '{kafka}')"))
          .containsExactlyInAnyOrder("record-1", "record-2");
    }
  }

  /** Returns their kinds. */
  private List<String> completeDueTasks() {
    return db.column(
        """
        select c.kind from escapement.claim_due('new', 'former', null, null, 100) c,
          escapement.observe(array[c.task_id], array[c.attempt], '{COMPLETED}', p_effects => '{x}') o
        where c.answer = 'CLAIMED' and o.state = 'DONE'""");
  }

  private void assertANewTaskGetsTodaysKey() {
    db.execute("select escapement.submit('/shop', 'new', 'north', 'hook', '{}')");
    assertThat(
            db.column(
                "select idempotency_key from escapement.claim_due('n', 'default', null, null, 9)"))
        .hasSize(1)
        .isEqualTo(
            db.column(
                "select escapement.idempotency_key(l.id, namespace, event_id, issued_at, 'hook')"
                    + " from escapement.ledger l, escapement.intent where event_id = 'new'"));
  }
}
