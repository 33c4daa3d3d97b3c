package io.escapement.ledger;

import java.util.List;

/** Plays ingest, a dispatcher and the clock for the schedules of one source. */
final class ScheduleSession implements AutoCloseable {

  /** Times without a date are on this day, in UTC. */
  static final String DAY = "2027-01-04T";

  private final OwnerSession sql;
  private final String source;

  ScheduleSession(TestLedger db, String source) {
    this.sql = new OwnerSession(db);
    this.source = source;
  }

  /** Runs statements in which {@code :source} stands for the source. */
  List<String> run(String statements) {
    return sql.run(statements.replace(":source", "'" + source + "'"));
  }

  String one(String query) {
    return run(query).getFirst();
  }

  /** Calls a function of a schedule. */
  String call(String function, String name) {
    return one("select %s(:source, '%s')".formatted(function, name));
  }

  /** Defines a schedule of the kind {@code work}. */
  String define(String name, String arguments) {
    return one("select define_schedule(:source, '%s', 'work', %s)".formatted(name, arguments));
  }

  /** Sets the clock of all schedules, which runs on from there. */
  void setClock(String time) {
    String instant = (time.contains("T") ? time : DAY + time) + "Z";
    run("update ledger set clock_ahead = '%s' - clock_timestamp()".formatted(instant));
  }

  /** Sets the clock, fires what is due, and decides the requests. */
  void fireAt(String time) {
    setClock(time);
    fire();
    decide();
  }

  void fire() {
    run("do $$ begin while (fire_schedules(100)).wait_micros = 0 loop end loop; end $$");
  }

  void decide() {
    run("select try_apply_budget_deltas()");
    run("select decide_enqueued(null, true, 1000), decide_enqueued(null, false, 1000)");
  }

  /** Completes the tasks that are due. */
  void work() {
    run(
        """
        select advance_keys(1000);
        select o.state from claim_next(gen_random_uuid()::text, 'default', 1000) c,
          observe(array[c.task_id], array[c.attempt], '{COMPLETED}', p_effects => '{x}') o""");
  }

  /** The ids of decided and undecided requests, sorted, without {@link #DAY} and zero seconds. */
  List<String> requests() {
    return run(
            """
            select event_id collate "C" from intent where namespace = :source
            union all select event_id from enqueued where source = :source order by 1""")
        .stream()
        .map(id -> id.replace(DAY, "").replace(":00Z", ""))
        .toList();
  }

  /** An expression over a schedule's row of the view. */
  String read(String name, String expression) {
    return one("select %s from find_schedule(:source, '%s')".formatted(expression, name));
  }

  List<String> problems() {
    return run("select problem || ': ' || detail from problems() where problem ~ '^SCHEDULE'");
  }

  List<String> violations() {
    return run("select invariant || ': ' || detail from audit()");
  }

  OwnerSession owner() {
    return sql;
  }

  @Override
  public void close() {
    sql.close();
  }
}
