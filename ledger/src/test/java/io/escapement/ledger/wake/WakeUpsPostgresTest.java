package io.escapement.ledger.wake;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which commits send which wake-ups. */
class WakeUpsPostgresTest {

  private static final String IDLE = "select setval('next_wake_up', 1); ";
  private static final String ENQUEUE =
      IDLE + "select enqueue('/app', random()::text, 'work', 'a', 'acme'); ";
  private static final String XACT = "select pg_current_xact_id()";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private OwnerSession sql;
  private Notifications heard;

  @BeforeEach
  void listen() throws SQLException {
    sql = new OwnerSession(db);
    heard = new Notifications(db);
  }

  @AfterEach
  void close() throws SQLException {
    sql.close();
    heard.close();
  }

  @Test
  void aCommitNamesItsTransactionAndTheQueuesOfItsDueRequests() throws SQLException {
    long xact = sql.number("begin; " + ENQUEUE + ENQUEUE + XACT);
    assertThat(heard.take()).isEmpty();
    sql.run("commit");
    assertThat(heard.take()).containsExactly("requests " + xact + " default");

    xact =
        sql.number(
            IDLE
                + "select enqueue('/app', 'later', 'work', 'a', 'acme', now() + '1 day'); "
                + XACT);
    assertThat(heard.take()).containsExactly("requests " + xact);
    assertThat(db.number("select count(*) from escapement.wake_up")).isZero();
  }

  @Test
  void aRollbackSendsNothingAndLeavesTheNextWakeUpAlone() throws SQLException {
    sql.run("begin; " + ENQUEUE + "rollback");
    sql.run("begin; savepoint s; " + ENQUEUE + "rollback to s; commit");
    assertThat(heard.take()).isEmpty();

    sql.run("begin; savepoint s; " + ENQUEUE + "rollback to s; " + ENQUEUE + "commit");
    assertThat(heard.take()).hasSize(1);
  }

  /** The limit's state is set in the statement that reads it, so no time passes in between. */
  @Test
  void beyondTheRateNothingIsSentUnlessTheClockWasSetBack() throws SQLException {
    String enqueue =
        """
        select enqueue('/app', setval('next_wake_up', to_micros(clock_timestamp() + '%s'))::text,
          'work', 'a', 'acme')""";
    sql.run(enqueue.formatted("1 second"));
    sql.run("select wake_ingest('{}', 100000)"); // as an operator's retry does
    assertThat(heard.take()).isEmpty();

    sql.run(enqueue.formatted("1 hour"));
    assertThat(heard.take()).hasSize(1);
    assertThat(
            sql.run(
                """
                select from_micros(last_value) - enqueued_at between '10 milliseconds' and '1 minute'
                from next_wake_up, enqueued order by id desc limit 1"""))
        .containsExactly("t");
  }

  @ParameterizedTest
  @CsvSource({"-5000, 10000", "38000, 48000", "39900, 239900"})
  void onlyABusyLedgerWaitsLongerForItsNextWakeUp(long aheadMicros, long nextMicros) {
    long before = sql.number("select to_micros(clock_timestamp())");
    sql.run("select wake_ingest('{}', %d)".formatted(aheadMicros));
    long after = sql.number("select to_micros(clock_timestamp())");
    assertThat(sql.number("select last_value from next_wake_up") - nextMicros)
        .isBetween(before, after);
  }

  @Test
  void aCommitDropsItsWakeUpInsteadOfWaitingForAnotherThatNotifies() throws SQLException {
    try (OwnerSession other = new OwnerSession(db)) {
      long open = other.number("begin; " + ENQUEUE + XACT);
      sql.run(ENQUEUE);
      assertThat(heard.take()).as("an open transaction is no obstacle").hasSize(1);

      other.run("set constraints all immediate"); // as at the start of its commit
      sql.run(ENQUEUE);
      other.run("commit");
      assertThat(heard.take()).containsExactly("requests " + open + " default");
    }
  }

  @Test
  void aLockTimeoutHoldsUntilTheEndOfTheCommitAndNotForTheNotification() throws SQLException {
    String timeout = "begin; set local lock_timeout = '100ms'; ";
    assertThat(sql.run(timeout + ENQUEUE + "set constraints all immediate; show lock_timeout"))
        .containsExactly("100ms");
    sql.run("commit");
    assertThat(heard.take()).isEmpty();

    sql.run(
        """
        create table public.own (n int);
        create function public.tell() returns trigger language plpgsql as $$
          begin perform pg_notify('escapement_ends', current_setting('lock_timeout')); return null; end $$;
        create constraint trigger own after insert on public.own initially deferred
          for each row execute function public.tell();
        create or replace function internal_send_wake_ups(p_lines text) returns void language sql
          as $$ select pg_notify('escapement_requests', current_setting('lock_timeout')) $$""");
    sql.run(timeout + ENQUEUE + "insert into public.own values (1); commit");
    assertThat(heard.take()).containsExactly("ends 100ms", "requests 0");
  }

  @Test
  void serializableTransactionsDontConflict() {
    try (OwnerSession other = new OwnerSession(db)) {
      sql.run("begin isolation level serializable; " + ENQUEUE);
      other.run("begin isolation level serializable; " + ENQUEUE);
      sql.run("commit");
      other.run("commit");
    }
    assertThat(db.number("select count(*) from escapement.enqueued")).isEqualTo(2);
  }

  @Test
  void aCallerThatTakesItsWakeUpsCommitsWithoutANotification() throws SQLException {
    List<String> taken = new ArrayList<>();
    sql.run(IDLE);
    try (Connection connection = db.connection()) {
      List<Integer> rows =
          Sql.takingWakeUps(
              taken::add,
              () -> {
                try {
                  return Sql.list(
                      connection,
                      Integer.class,
                      "select 7 from escapement.enqueue('/app', 'a', 'work', 'a', 'acme')");
                } catch (SQLException e) {
                  throw new AssertionError(e);
                }
              });
      assertThat(rows).containsExactly(7);
    }
    assertThat(taken).singleElement().asString().matches("requests \\d+ default\n");
    assertThat(heard.take()).isEmpty();
  }

  @Test
  void ingestTellsItsProcessAfterTheCommitAndThenTheOthers() throws SQLException {
    List<String> told = new ArrayList<>();
    IngestLedger ingest = db.ingest();
    WakeUps process = new ProcessWakeUps(db.config());
    Runnable unsubscribe =
        process.subscribe(
            (line, own) -> {
              if (own) {
                assertThat(db.number("select count(*) from escapement.task"))
                    .isEqualTo(told.size() + 1);
                told.add(line);
              }
              return false;
            });
    ingest.announceTo(process);

    db.submit(ingest, request("a").build());
    sql.run(ENQUEUE);
    ingest.decideEnqueued(null, false, 10);
    unsubscribe.run();

    assertThat(told)
        .isEqualTo(
            sql.run(
                "select format('tasks default %s:%s:%s:0', id, slot, to_micros(due_at)) from task order by id"));
    assertThat(heard.take()).filteredOn(line -> line.startsWith("tasks")).isEqualTo(told);
  }

  @Test
  void eachQueueLearnsOfItsTasksOfTheNextHourOrOnlyThatThereAreMany() throws SQLException {
    sql.run(
        """
        select define_kind('mail', 'mail');
        select enqueue('/app', 'soon', 'work', 'a', 'acme', now() + '10 minutes'),
          enqueue('/app', 'late', 'work', 'a', 'acme', now() + '2 hours'),
          enqueue('/app', 'now', 'mail', 'a', 'acme')""");
    heard.take();
    db.ingest().decideEnqueued(null, false, 100);
    assertThat(heard.take())
        .satisfiesExactly(
            line -> assertThat(line).matches("tasks default \\d+:\\d+:\\d+:[456]\\d{5}"),
            line -> assertThat(line).matches("tasks mail \\d+:\\d+:\\d+:0"));

    sql.run(
        """
        select enqueue_all('/app', array_agg(n::text), 'work', array_agg(n::text), 'acme')
        from generate_series(1, 500) n""");
    heard.take();
    db.ingest().decideEnqueued(null, false, 500);
    assertThat(heard.take()).containsExactly("tasks default");

    sql.run("select reschedule_request('/app', 'late', now())");
    assertThat(heard.take()).singleElement().asString().endsWith(":0");
  }

  @Test
  void aTransactionWithThousandsOfHintsStillCommitsAndWakesTheirQueue() throws SQLException {
    sql.run(
        """
        insert into outbox (events)
        select hint_line('default', n, 'acme', 1, 1) from generate_series(1, 3000) n""");
    assertThat(heard.take()).containsExactly("tasks default");
  }

  @Test
  void anEndIsAnnouncedOnlyWhileSomebodyWaits() throws Exception {
    sql.run(
        """
        select schedule_task('/app', id, 'work', '1', 'acme') from unnest('{a,b}'::text[]) id;
        select internal_replace_task('/app', 'b', 'work', '2', 'acme', null, null, null, null, null, null, null, '{}');
        select decide_enqueued(null, false, 10); select setval('awaited_at', 1)""");
    heard.take();
    sql.run("select cancel_task('/app', 'a', 'work')");
    assertThat(heard.take()).isEmpty();

    sql.run(
        "select from internal_poll_result('/app', 'b', 'work'); select cancel_task('/app', 'b', 'work')");
    String line = heard.take().getFirst();

    assertThat(sql.run("select newest_id('/app', 'b')")).doesNotContain("b");
    try (TaskEnds ends = new TaskEnds()) {
      ends.watch("/app", "b");
      TaskEnds.receive(line);
      ends.pause(Duration.ofHours(1));
    }
    assertThat(line).doesNotContain(sql.run("select end_token('/app', 'a')").getFirst());
  }

  @ParameterizedTest
  @CsvSource({"true, 1, 1", "true, 2, 0", "false, 1, 0"})
  void aWorkersCompletionWakesWaitersIfNothingElseRuns(boolean awaited, int running, int wakeUps)
      throws SQLException {
    sql.run(
        "select submit('/app', 'a', 'acme', 'work', 'a'), submit('/app', 'b', 'acme', 'work', 'b')");
    String[] task =
        sql.run(
                "select token || ' ' || end_token(source, event_id) from worker_fetch('w', 'default', %d)"
                    .formatted(running))
            .getFirst()
            .split(" ", -1);
    heard.take();

    sql.run(
        "select setval('awaited_at', %s); select worker_finish('%s')"
            .formatted(awaited ? "to_micros(clock_timestamp())" : "1", task[0]));

    assertThat(heard.take()).hasSize(wakeUps).isSubsetOf("ends " + task[1]);
  }

  @Test
  void aReadOnlyTransactionCanWaitToo() {
    sql.run("select schedule_task('/app', 'a', 'work', '1', 'acme')");
    assertThat(
            sql.run("begin read only; select state from internal_poll_result('/app', 'a', 'work')"))
        .containsExactly("SCHEDULED");
  }

  @Test
  void forgedLinesAreNoWakeUps() {
    assertThat(
            List.of("", "requests", "requests x", "tasks", "tasks q 1:2", "tasks q 1:2:x:0", "x 1"))
        .map(WakeUp::parse)
        .containsOnly(new WakeUp.Unknown());
  }
}
