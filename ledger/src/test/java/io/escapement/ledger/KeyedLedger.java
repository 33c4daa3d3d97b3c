package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One ledger for the tests of a class, with the kinds {@code ordered}, {@code latest} (REPLACE),
 * {@code call} (ORDERED, opaque) and {@code note} (ORDERED, by preference). It is emptied before
 * each test and audited afterwards. Tasks are named by the ids of their requests.
 */
final class KeyedLedger implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

  private static final String RESET =
      """
      delete from task; delete from intent; delete from intent_source; delete from attempt;
      delete from effect; delete from keyed_task; delete from key_slip; delete from deferred;
      delete from enqueued; delete from outbox; delete from release_slip; delete from pause;
      delete from timer_slip; delete from timer_count; delete from timer_total;
      delete from stored_lane; delete from worker_cursor; delete from process;
      delete from preference; delete from ingest_position; update ended set tasks = 0;
      delete from budget; insert into budget (tenant, max_tasks, max_bytes) values ('', 1000, 100000);
      delete from kind where name <> 'work';
      select define_kind(k, p_backoff_base => '1 hour', p_backoff_cap => '1 hour', p_lease => '5 min')
      from unnest('{ordered,latest}'::text[]) k;
      select define_kind('call', p_channels => '{mail}', p_lease => '5 min'),
             define_kind('note', p_channels => '{local,mail}', p_routing => 'PREFERENCE');
      select set_key_mode(k, 'ORDERED') from unnest('{ordered,call,note}'::text[]) k;
      select set_key_mode('latest', 'REPLACE');
      select set_preference('acme', 'k', c, 'address', true) from unnest('{local,mail}'::text[]) c""";

  private final TestLedger db = TestLedger.create();
  private final IngestLedger ingest = db.ingest();
  private final OwnerSession sql = new OwnerSession(db);
  private final OwnerSession other = new OwnerSession(db);

  KeyedLedger() {
    sql.run("select define_channel('mail', 'OPAQUE', '1 second')");
    // A call that waits for the other session fails instead of hanging.
    sql.run("set lock_timeout = '10s'");
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    sql.run(RESET);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    other.run("rollback");
    sql.run("rollback");
    assertThat(audit()).isEmpty();
    assertThat(sql.run("select state || ' ' || tasks from task_counts order by state"))
        .isEqualTo(
            sql.run("select state || ' ' || count(*) from task group by state order by state"));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    sql.close();
    other.close();
    db.drop();
  }

  /** A request of the kind {@code ordered} with the key {@code k}. */
  static Requests ordered(String id) {
    return Requests.request(id).kind("ordered").subject("k");
  }

  /** A request of the kind {@code latest} with the key {@code k}. */
  static Requests latest(String id) {
    return ordered(id).kind("latest");
  }

  /** SQL for the id of a request's first task. */
  static String task(String id) {
    return "(select first_task from intent where event_id = '" + id + "')";
  }

  /** SQL that submits a request with the key {@code k}. */
  static String submit(String kind, String id) {
    return "select decision from submit('/test', '%s', 'acme', '%s', '{}', 'k')"
        .formatted(id, kind);
  }

  /** SQL that completes the running task of a request. */
  static String complete(String id) {
    return "select complete_tasks(array[id], array[attempt]) from task where id = " + task(id);
  }

  TestLedger db() {
    return db;
  }

  IngestLedger ingest() {
    return ingest;
  }

  List<String> run(String statements) {
    return sql.run(statements);
  }

  /** Runs statements in a second session, which may keep a transaction open. */
  List<String> elsewhere(String statements) {
    return other.run(statements);
  }

  /** Admits one batch. */
  List<Decision> admit(Requests... requests) {
    return db.submit(
        ingest, Arrays.stream(requests).map(Requests::build).toArray(Submission.Request[]::new));
  }

  /** Calls advance_keys(), and answers with the tasks that it returns. */
  List<String> advance() {
    return run(
        """
        select (select event_id from task t join intent i on i.id = t.intent_id where t.id = task_id)
        from advance_keys(1000) where task_id is not null order by 1""");
  }

  /** Advances the keys, and claims all that is due. */
  List<String> start() {
    advance();
    return run(
        "select event_id from claim_next(gen_random_uuid()::text, 'default', 1000) order by 1");
  }

  /** Reports the end of a request's running attempts. */
  void observe(String id, String seen) {
    assertThat(
            run(
                """
                select o.answer from task t, observe(array[t.id], array[t.attempt], '{%s}') o
                where t.state = 'CLAIMED' and t.intent_id = (select id from intent where event_id = '%s')"""
                    .formatted(seen, id)))
        .containsOnly("APPLIED");
  }

  /** Runs all that can run. Tasks that ran at the same time share an element, joined by "+". */
  List<String> drain() {
    List<String> rounds = new ArrayList<>();
    for (List<String> started = start(); !started.isEmpty(); started = start()) {
      rounds.add(String.join("+", started));
      run(
          """
          select observe(array[id], array[attempt],
            array[case action when 'RUN' then 'COMPLETED' else 'ACCEPTED' end])
          from task where state = 'CLAIMED' and lease_owner = (
            select lease_owner from task where state = 'CLAIMED' order by claimed_at desc limit 1)""");
    }
    return rounds;
  }

  /** Like "a DONE", by id. */
  List<String> states() {
    return run("select event_id || ' ' || state from requests order by event_id, channel");
  }

  List<String> audit() {
    return run(
        """
        select invariant || ': ' || detail from audit()
        union select invariant || ': ' || detail from audit(0, 1000000000)""");
  }

  /** Replaces text in a function, and answers with the SQL that restores it. */
  String change(String function, String from, String to) {
    String original = run("select pg_get_functiondef('" + function + "'::regproc)").getFirst();
    assertThat(original).contains(from);
    run(original.replace(from, to));
    return original;
  }
}
