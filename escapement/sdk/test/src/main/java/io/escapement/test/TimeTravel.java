package io.escapement.test;

import java.time.Duration;

/**
 * Lets time pass. The database's clock can't move, so the deadlines in the ledger move towards it,
 * and {@link TestClock} moves ahead of it by the same amount.
 */
record TimeTravel(Servers servers) {

  /** The tasks in the queues of running dispatchers, and whether one of them can run the task. */
  private static final String TASKS =
      """
      with task as (
        select t.*, p.served and not escapement.is_paused(t.queue, t.tenant, t.kind, t.channel,
                      array(select scope || ' ' || name from escapement.pause)) as runnable
        from escapement.outstanding t cross join lateral (
          select bool_or(escapement.serves(t.kind, t.channel, p.kinds, p.channels,
                   t.channel = any(escapement.local_channels()))) as served
          from escapement.process p where p.part = 'dispatcher' and t.queue = any(p.queues)) p
        where p.served is not null)
      """;

  /** Not now(): a request that was accepted just before the snapshot may be due after that. */
  private static final String UNFINISHED =
      TASKS
          + unfinished(
              """
              task where state = 'CLAIMED'
                or state in ('SCHEDULED', 'UNKNOWN') and runnable and due_at <= clock_timestamp()
                or state = 'SCHEDULED' and expires_at <= clock_timestamp()""");

  /** Milliseconds until the next task is due; null if there is none. */
  private static final String NEXT =
      TASKS
          + """
          select ceil(extract(epoch from min(due_at) - now()) * 1000)::bigint
          from task where state in ('SCHEDULED', 'UNKNOWN') and runnable""";

  /** As in reschedule(), a due time does not move into the past, where no scan would look. */
  private static final String SHIFT =
      """
      with step as (select ? * interval '1 ms' as length),
      requests as (
        update escapement.enqueued
        set due_at = due_at - length, expires_at = expires_at - length from step),
      moved as (
        update escapement.task t
        set due_at = case when due_at > now() then greatest(due_at - length, now()) else due_at end,
            expires_at = expires_at - length, first_sent_at = first_sent_at - length
        from step where state < 'DONE'
        returning escapement.task_hint(t) as hint, state, due_at)
      insert into escapement.outbox (events)
      select string_agg(hint, chr(10)) from moved
      where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null having count(*) > 0
      returning id""";

  /** A query that describes what ingest has left to do, and the tasks of a FROM clause. */
  static String unfinished(String tasks) {
    return """
        select string_agg(what, ', ') from (
          select requests - waiting_for_room || ' undecided requests of tenant ' || tenant as what
          from escapement.undecided where requests > waiting_for_room
          union all
          select count(*) || ' deferred tasks' from escapement.deferred having count(*) > 0
          union all
          select count(*) || ' stored commands' from escapement.stored_command
          where run_at is not null having count(*) > 0
          union all
          select count(*) || ' of kind ' || kind || ' on channel ' || channel
            || case state when 'CLAIMED' then ' (running)' else ' (due)' end
          from %s group by kind, channel, state
        ) left_to_do"""
        .formatted(tasks);
  }

  void advance(Duration time) {
    servers.awaitNone(UNFINISHED);
    long leftMillis = time.toMillis();
    while (leftMillis > 0) {
      String next = servers.query(NEXT);
      long stepMillis = next == null ? leftMillis : Math.clamp(Long.parseLong(next), 1, leftMillis);
      // The clock first, so that no handler sees a time before its task is due.
      TestClock.advance(stepMillis);
      servers.query(SHIFT, stepMillis);
      leftMillis -= stepMillis;
      servers.awaitNone(UNFINISHED);
    }
  }
}
