package io.escapement.test;

import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Lets time pass. The database's clock can't move, so the deadlines in the ledger are moved earlier
 * instead. The clocks of the test and of schedules advance by the same amount.
 *
 * @param tasks a query for outstanding tasks, with whether to wait until they are {@code runnable}
 *     or {@code expired}
 * @param shiftTasks moves their deadlines by {@code :step}
 * @param clock is told each step, in milliseconds
 * @param listeners waits for the application's Kafka listeners, and tells whether they had new
 *     records
 */
record TimeTravel(
    Servers servers,
    String tasks,
    String shiftTasks,
    LongConsumer clock,
    BooleanSupplier listeners) {

  private static final System.Logger LOG = System.getLogger(TimeTravel.class.getName());

  /** Each occurrence takes real time, and a schedule may have one every second. */
  private static final int MAX_OCCURRENCES = 100;

  /** Tasks and listeners may go on giving each other work. */
  private static final int MAX_ROUNDS = 20;

  /**
   * The tasks in the queues of running dispatchers. A follower, which has no due time, can't
   * expire.
   */
  private static final String SERVED_TASKS =
      """
      select t.*,
        state = 'SCHEDULED' and due_at is not null and expires_at <= clock_timestamp() as expired,
        p.served and not escapement.is_paused(t.queue, t.tenant, t.kind, t.channel,
          array(select scope || ' ' || name from escapement.pause)) as runnable
      from escapement.outstanding t cross join lateral (
        select bool_or(escapement.serves(t.kind, t.channel, p.kinds, p.channels,
                 t.channel = any(escapement.local_channels()))) as served
        from escapement.process p where p.part = 'dispatcher' and t.queue = any(p.queues)) p
      where p.served is not null""";

  private static final String ALL_TASKS =
      "select *, false as expired, true as runnable from escapement.outstanding";

  /** As in reschedule(), a due time does not move into the past, where no scan would look. */
  private static final String SHIFT_DEADLINES =
      """
      update escapement.enqueued set due_at = due_at - :step, expires_at = expires_at - :step;
      with moved as (
        update escapement.task t
        set due_at = case when due_at > now() then greatest(due_at - :step, now()) else due_at end,
            expires_at = expires_at - :step, first_sent_at = first_sent_at - :step,
            record_due = record_due - :step
        where state < 'DONE'
        returning escapement.task_hint(t) as hint, state, due_at)
      insert into escapement.outbox (events)
      select string_agg(hint, chr(10)) from moved
      where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null having count(*) > 0;
      """;

  private static final String SHIFT_DUE_TIMES =
      """
      select escapement.reschedule(id, attempt, due_at - :step, 'advance')
      from escapement.outstanding where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null;
      """;

  /** Followers of keys, rate limits and schedules. */
  private static final String SHIFT_OTHERS =
      """
      update escapement.keyed_task
      set due_at = due_at - :step, next_due_at = next_due_at - :step,
          head_since = head_since - :step, waits_since = waits_since - :step;
      select from escapement.dispatch_limit order by id for no key update;
      update escapement.limit_use
      set refilled_at = refilled_at - :step, taken_at = taken_at - :step, full_at = full_at - :step,
          waiters = '{}';
      update escapement.ledger set clock_ahead = clock_ahead + :step""";

  /**
   * The tasks, with when they can be claimed; a follower of a key has no such time. Occurrences
   * after the cutoff are left out, or a frequent schedule might never leave the ledger idle.
   */
  private static final String WITH_TASKS =
      """
      with cutoff as (select ?::timestamptz as at, clock_ahead from escapement.ledger),
      task as (
        select t.*, case
          when t.runnable and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
          then greatest(t.due_at, (
            select max(l.at + make_interval(secs => (1 - l.tokens) / l.per_second))
            from escapement.limit_state l
            where l.tokens < 1 and (l.scope, l.name) in
              (('kind', t.kind), ('channel', t.channel), ('tenant', t.tenant)))) end as ready_at
        from (:tasks) t
        where not exists (
          select from cutoff c, escapement.intent i, escapement.schedule s
          where i.id = t.intent_id and i.issued_at + c.clock_ahead > c.at
            and i.event_id = escapement.occurrence_id(s.name, i.issued_at + c.clock_ahead)))
      """;

  /**
   * Uses clock_timestamp(), because a request that was accepted just before the snapshot may be due
   * after now().
   */
  private static final String UNFINISHED =
      """
      select string_agg(what, ', ') from (
        select requests - waiting_for_room || ' undecided requests of tenant ' || tenant as what
        from escapement.undecided where requests > waiting_for_room
        union all
        select count(*) || ' deferred tasks' from escapement.deferred having count(*) > 0
        union all
        select count(*) || ' stored commands' from escapement.stored_command
        where run_at is not null having count(*) > 0
        union all
        select count(*) || ' keys to advance' from escapement.key_slip having count(*) > 0
        union all
        select 'the due schedule ' || name from escapement.schedule, cutoff where wake_at <= at
        union all
        select count(*) || ' of kind ' || kind || ' on channel ' || channel
          || case state when 'CLAIMED' then ' (running)' else ' (due)' end
        from task where state = 'CLAIMED' or expired or ready_at <= clock_timestamp()
        group by kind, channel, state
      ) left_to_do""";

  /** Milliseconds until the next task or occurrence; null if there is none. */
  private static final String NEXT =
      """
      select ceil(1000 * extract(epoch from least(
        (select min(ready_at) - now() from task),
        -- A later wake_at means that the occurrence waits for its predecessor.
        (select min(next_at) - (now() + (select clock_ahead from cutoff))
         from escapement.schedule where wake_at <= next_at and fault is null))))::bigint""";

  /** Fires without waiting for ingest, and answers with the cutoff. */
  private static final String FIRE =
      "select escapement.schedule_clock() from escapement.fire_schedules(1000)";

  /**
   * Skips to the last occurrence of each schedule that has too many in a period. Returns their
   * names.
   */
  private static final String THIN_OUT =
      """
      with trip as (
        select c as start, c + ? * interval '1 ms' as finish from escapement.schedule_clock() c),
      thinned as (
        update escapement.schedule s
        set (done_until, next_at, wake_at) = (
          select last - interval '1 second', last, last
          from escapement.find_occurrence(s.recurrence, finish, -1) last)
        from trip
        where next_at <= finish and fault is null and finish >= (
          select at from escapement.preview_schedule((s.recurrence).cron, (s.recurrence).zone,
            (s.recurrence).every, (s.recurrence).anchor, greatest(start, done_until), ? + 1) at
          order by at desc limit 1)
        returning name)
      select string_agg(name, ', ') from thinned""";

  /**
   * Moves all deadlines and {@link TestClock}. Waits only for tasks that a running dispatcher
   * serves.
   */
  static TimeTravel withClock(Servers servers, BooleanSupplier listeners) {
    return new TimeTravel(servers, SERVED_TASKS, SHIFT_DEADLINES, TestClock::advance, listeners);
  }

  /** Leaves expiry times as they are, and waits for every due task. */
  static TimeTravel withoutClock(Servers servers) {
    return new TimeTravel(servers, ALL_TASKS, SHIFT_DUE_TIMES, millis -> {}, () -> false);
  }

  void advance(Duration time) {
    String cutoff = runWhatIsDue();
    long leftMillis = time.toMillis();
    while (leftMillis > 0) {
      thinOutSchedules(leftMillis);
      String next = servers.query(withTasks(NEXT), cutoff);
      long stepMillis = next == null ? leftMillis : Math.clamp(Long.parseLong(next), 1, leftMillis);
      // The clock first, so that no handler sees a time before its task is due.
      clock.accept(stepMillis);
      // In one transaction, or an occurrence would be fired and then moved.
      servers.execute(
          (shiftTasks + SHIFT_OTHERS).replace(":step", stepMillis + " * interval '1 ms'"));
      leftMillis -= stepMillis;
      cutoff = runWhatIsDue();
    }
  }

  /** Returns the time, by the clock of schedules, up to which it has run their occurrences. */
  private String runWhatIsDue() {
    String cutoff = Objects.requireNonNull(servers.query(FIRE));
    Runnable awaitTasks = () -> servers.awaitNone(withTasks(UNFINISHED), cutoff);
    awaitTasks.run();
    awaitListeners(awaitTasks);
    return cutoff;
  }

  /** Waits until the listeners get no new records, also from each other. */
  void awaitListeners(Runnable afterEachRound) {
    for (int round = 0; round < MAX_ROUNDS && listeners.getAsBoolean(); round++) {
      afterEachRound.run();
    }
  }

  private void thinOutSchedules(long leftMillis) {
    String names = servers.query(THIN_OUT, leftMillis, MAX_OCCURRENCES);
    if (names != null) {
      LOG.log(
          System.Logger.Level.INFO,
          "advance runs only the last of more than {0} occurrences of: {1}",
          MAX_OCCURRENCES,
          names);
    }
  }

  private String withTasks(String query) {
    return WITH_TASKS.replace(":tasks", tasks) + query;
  }
}
