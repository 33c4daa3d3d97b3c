package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One task in each state, and what each reader says about it. */
class TaskStatesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final OwnerSession sql = new OwnerSession(db);

  /** A request's id and key are the name of its state. */
  private static final String TASKS =
      """
      select define_channel('mail', 'IDEMPOTENT', '1 s'), define_kind('call', p_channels => '{mail}'),
        define_kind('job'), set_key_mode('job', 'ORDERED'), set_key_mode('call', 'ORDERED');
      create function public.id(text) returns bigint language sql
        return (select first_task from intent where event_id = $1);
      create function public.ids(text) returns bigint[] language sql
        return array(select id(name) from string_to_table($1, ' ') name);
      select submit('/t', 'head', 'acme', 'job', 'x', 'FOLLOWER');
      select submit('/t', id, 'acme', case when id in ('UNKNOWN', 'PARKED') then 'call' else 'job' end, 'x', id)
      from string_to_table('SCHEDULED DEFERRED FOLLOWER REPLACED UNKNOWN PARKED CLAIMED CANCELLING MARKED'
        ' UNFINALIZED QUARANTINED DONE FAILED CANCELLED SUPPRESSED', ' ') id;
      select enqueue('/t', 'UNDECIDED', 'job', 'x', 'acme');
      select claim('w', null, ids('UNKNOWN PARKED CLAIMED CANCELLING MARKED UNFINALIZED DONE'));
      select internal_mark(ids('MARKED UNFINALIZED DONE'), '{1,1,1}', null, null, null, null);
      select transition(ids('UNKNOWN PARKED DONE FAILED SUPPRESSED'),
        '{TIMEOUT,TIMEOUT,COMPLETED,TTL_EXPIRED,PREFERENCE_OFF}');
      select cancel_one(id('CANCELLING')), cancel_one(id('CANCELLED')), quarantine(id('QUARANTINED')),
        defer_tasks(ids('DEFERRED'), array[gen_random_uuid()], '{0}', array[now()], '{/t}', '{DEFERRED}');
      update task set due_at = null where id = id('PARKED');
      update task set due_at = now() + interval '1 hour' where id = id('UNKNOWN');
      update task set lease_until = unfinalized_lease() where id = id('UNFINALIZED');
      insert into key_slip (key_hash, replaced) select key_hash, id from task where id = id('REPLACED')""";

  private static final String STORED =
      """
      state       | state_of    | find_task   | task_result | receipt
      UNDECIDED   | -           | SCHEDULED + | SCHEDULED   | -
      SCHEDULED   | SCHEDULED   | SCHEDULED + | SCHEDULED   | SCHEDULED +
      DEFERRED    | SCHEDULED   | SCHEDULED + | SCHEDULED   | SCHEDULED +
      FOLLOWER    | SCHEDULED   | SCHEDULED + | SCHEDULED   | SCHEDULED +
      REPLACED    | CANCELLED   | CANCELLED   | CANCELLED   | CANCELLED
      UNKNOWN     | UNKNOWN     | UNKNOWN +   | UNKNOWN     | UNKNOWN +
      PARKED      | UNKNOWN     | UNKNOWN     | UNKNOWN     | UNKNOWN
      CLAIMED     | CLAIMED     | RUNNING     | RUNNING     | CLAIMED +
      CANCELLING  | CLAIMED     | CANCELLED   | CANCELLED   | CLAIMED +
      MARKED      | DONE        | DONE        | DONE        | DONE
      UNFINALIZED | DONE        | DONE        | DONE        | DONE
      QUARANTINED | QUARANTINED | QUARANTINED | QUARANTINED | QUARANTINED
      DONE        | DONE        | DONE        | DONE        | DONE
      FAILED      | FAILED      | FAILED      | FAILED      | FAILED
      CANCELLED   | CANCELLED   | CANCELLED   | CANCELLED   | CANCELLED
      SUPPRESSED  | SUPPRESSED  | FAILED      | FAILED      | SUPPRESSED
      """;

  /** The lists of ended tasks get a task when its row ends. */
  private static final String SHOWN =
      """
      state       | requests    | history     | task_summaries | find_tasks                        | views        | key_heads
      UNDECIDED   | UNDECIDED + | ENQUEUED    | -              | -                                 | -            | -
      SCHEDULED   | SCHEDULED + | SCHEDULED   | SCHEDULED      | outstanding waiting due scheduled | -            | DUE
      DEFERRED    | SCHEDULED + | SCHEDULED   | SCHEDULED      | outstanding waiting scheduled     | -            | DEFERRED
      FOLLOWER    | SCHEDULED + | SCHEDULED   | SCHEDULED      | outstanding waiting scheduled     | -            | -
      REPLACED    | CANCELLED   | CANCELLED   | CANCELLED      | -                                 | -            | -
      UNKNOWN     | UNKNOWN +   | UNKNOWN     | RETRYING       | outstanding waiting retrying      | -            | RETRYING
      PARKED      | UNKNOWN     | UNKNOWN     | PARKED         | outstanding waiting parked        | needs_review | PARKED
      CLAIMED     | CLAIMED +   | CLAIMED     | RUNNING        | outstanding running               | in_flight    | RUNNING
      CANCELLING  | CLAIMED +   | CLAIMED     | RUNNING        | outstanding running               | in_flight    | RUNNING
      MARKED      | DONE        | DONE        | DONE           | -                                 | -            | -
      UNFINALIZED | DONE        | DONE        | DONE           | -                                 | -            | -
      QUARANTINED | QUARANTINED | QUARANTINED | QUARANTINED    | outstanding quarantined           | quarantine   | QUARANTINED
      DONE        | DONE        | DONE        | DONE           | finished done                     | -            | -
      FAILED      | FAILED      | FAILED      | FAILED         | finished failed                   | -            | -
      CANCELLED   | CANCELLED   | CANCELLED   | CANCELLED      | finished cancelled                | -            | -
      SUPPRESSED  | SUPPRESSED  | SUPPRESSED  | SUPPRESSED     | finished suppressed               | -            | -
      """;

  private static final String CHANGED =
      """
      state       | cancel              | quarantine          | reschedule  | run_now     | redrive         | resolve
      SCHEDULED   | CANCELLED_UNSTARTED | QUARANTINED         | RESCHEDULED | RESCHEDULED | NOT_QUARANTINED | NOT_PARKED
      DEFERRED    | CANCELLED_UNSTARTED | QUARANTINED         | RESCHEDULED | RESCHEDULED | NOT_QUARANTINED | NOT_PARKED
      FOLLOWER    | CANCELLED_UNSTARTED | QUARANTINED         | RESCHEDULED | RESCHEDULED | NOT_QUARANTINED | NOT_PARKED
      REPLACED    | CANCELLED_UNSTARTED | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      UNKNOWN     | REQUESTED           | QUARANTINED         | RESCHEDULED | RESCHEDULED | NOT_QUARANTINED | NOT_PARKED
      PARKED      | REQUESTED           | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | DONE
      CLAIMED     | REQUESTED           | RUNNING             | RUNNING     | RUNNING     | NOT_QUARANTINED | NOT_PARKED
      CANCELLING  | REQUESTED           | RUNNING             | RUNNING     | RUNNING     | NOT_QUARANTINED | NOT_PARKED
      MARKED      | TOO_LATE            | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      UNFINALIZED | TOO_LATE            | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      QUARANTINED | CANCELLED_UNSTARTED | ALREADY_QUARANTINED | NOT_WAITING | NOT_WAITING | REDRIVEN        | NOT_PARKED
      DONE        | TOO_LATE            | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      FAILED      | TOO_LATE            | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      CANCELLED   | ALREADY_CANCELLED   | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      SUPPRESSED  | TOO_LATE            | NOT_WAITING         | NOT_WAITING | NOT_WAITING | NOT_QUARANTINED | NOT_PARKED
      """;

  @AfterEach
  void close() {
    sql.close();
  }

  @Test
  void applicationsSeeEachStateInTheirWords() {
    sql.run(TASKS);
    assertTable(STORED);
  }

  @Test
  void operatorsSeeEachStateInTheirWords() {
    sql.run(TASKS);
    sql.run("set role escapement_reader");
    assertTable(SHOWN);
    sql.run("reset role");
  }

  @Test
  void changesAnswerByTheState() {
    sql.run(TASKS);
    assertTable(CHANGED);
  }

  @Test
  void eachStateHasItsName() {
    sql.run(TASKS);
    assertThat(
            sql.run(
                """
                select event_id || ' ' || internal_state(t) from requests r left join task t on t.id = r.task
                where event_id <> 'head'"""))
        .containsExactlyInAnyOrderElementsOf(
            STORED
                .lines()
                .skip(1)
                .map(line -> cells(line).getFirst())
                .map(s -> s + " " + s)
                .toList());
  }

  @Test
  void aListOfAllTasksHasEachOnce() {
    sql.run(TASKS);
    assertThat(sql.run("select unnest(tasks) from find_tasks()"))
        .containsExactlyInAnyOrderElementsOf(sql.run("select id from task"));
  }

  @Test
  void aQuarantinedTaskThatIsReplacedStaysCancelled() {
    sql.run(TASKS);
    sql.run(
        "insert into key_slip (key_hash, replaced) select key_hash, id from task where id = id('QUARANTINED')");
    assertThat(sql.run("select redrive(id('QUARANTINED'), 0)")).containsExactly("NOT_QUARANTINED");
    assertThat(sql.run("select from quarantine")).isEmpty();
    assertThat(sql.number("select sum(quarantined) from failures()")).isZero();
  }

  @Test
  void statusOfStillNamesARow() {
    assertThat(
            sql.run(
                """
                select status_of(s::task_state, due, attempt) from (values ('SCHEDULED', now(), 0),
                  ('SCHEDULED', null, 1), ('SCHEDULED', now(), 1), ('UNKNOWN', now(), 1), ('UNKNOWN', null, 1),
                  ('CLAIMED', now(), 1), ('FAILED', null, 1)) v(s, due, attempt)"""))
        .containsExactly(
            "SCHEDULED", "SCHEDULED", "RETRYING", "RETRYING", "PARKED", "RUNNING", "FAILED");
  }

  @Test
  void theStateIsInlinedAlsoForReaders() {
    assertInlined("select state_of(t) from task t");
    assertInlined("table key_heads");
    sql.run("set role escapement_reader");
    Stream.of("requests", "task_summaries", "in_flight").forEach(v -> assertInlined("table " + v));
    sql.run("reset role");
  }

  private void assertInlined(String query) {
    assertThat(String.join("\n", sql.run("explain verbose " + query)))
        .contains("'CANCELLING'")
        .doesNotContain("internal_state(", "internal_status(", "state_of(");
  }

  private void assertTable(String table) {
    List<String> readers = cells(table.lines().findFirst().orElseThrow());
    List<String> expected = new ArrayList<>();
    List<String> actual = new ArrayList<>();
    for (String line : table.lines().skip(1).toList()) {
      List<String> cells = cells(line);
      for (int i = 1; i < readers.size(); i++) {
        String about = cells.getFirst() + " in " + readers.get(i) + ": ";
        expected.add(about + cells.get(i));
        actual.add(about + ask(readers.get(i), cells.getFirst()));
      }
    }
    actual.removeAll(expected);
    assertThat(actual).as("answers that differ from the table").isEmpty();
  }

  /** A plus stands for a due time. */
  private String ask(String reader, String id) {
    String withDue = "state || case when due_at is null then '' else ' +' end";
    String query =
        switch (reader) {
          case "state_of" -> "state_of(t) from r, task t where t.id = r.task";
          case "find_task" -> withDue + " from r, find_task('/t', event_id, r.kind)";
          case "task_result" -> "state from r, task_result('/t', event_id, kind)";
          case "receipt" ->
              """
              regexp_replace(regexp_replace(substring(events from '\\t[0-9]+:([A-Z]+:[0-9]*)'), ':$', ''), ':.*', ' +')
              from r, outbox where task is not null order by id desc limit 1""";
          case "requests" -> withDue + " from requests join r using (event_id)";
          case "history" ->
              "event from r, history('/t', event_id) with ordinality order by ordinality desc limit 1";
          case "task_summaries" -> "status from r join task_summaries using (task)";
          case "find_tasks" ->
              """
              s from r, string_to_table('outstanding waiting due scheduled running retrying parked quarantined'
                ' finished done failed cancelled suppressed', ' ') with ordinality s, find_tasks(s)
              where task = any(tasks) order by ordinality""";
          case "views" ->
              """
              name from r join (select task, 'in_flight' as name from in_flight
                union all select task, 'quarantine' from quarantine
                union all select task, 'needs_review' from needs_review) v using (task)""";
          case "key_heads" -> "reason from r join key_heads using (task)";
          case "cancel" -> "cancel_one(task) from r";
          case "quarantine" -> "quarantine(task) from r";
          case "reschedule" -> "reschedule(task, attempt, now()) from r";
          case "run_now" -> "run_now(task, attempt) from r";
          case "redrive" -> "redrive(task, attempt) from r";
          case "resolve" -> "resolve(task, 'DONE') from r";
          default -> throw new IllegalArgumentException(reader);
        };
    String before =
        switch (reader) {
          case "receipt" ->
              """
              select admit('{t}', array[gen_random_uuid()], '{0}', '{null}', '{1}', '{null}', '{1}', '{0}',
                '{null}', '{null}', '{/t}', array[event_id], '{acme}', array[kind], array[subject],
                array[to_micros(now())], '{null}', '{null}', '{null}', array[content_type], '{x}', '{x}')
              from intent where event_id = '%s';"""
                  .formatted(id);
          case "key_heads" -> "set local role none;";
          default -> "";
        };
    List<String> answer =
        sql.run(
            """
            begin; %s
            with r as (select event_id, kind, task, attempt from requests where event_id = '%s') select %s;
            rollback"""
                .formatted(before, id, query));
    return answer.isEmpty() ? "-" : String.join(" ", answer);
  }

  private static List<String> cells(String line) {
    return Stream.of(line.split("\\|", -1)).map(String::strip).toList();
  }
}
