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

  private static final String SHIFT_DEADLINES = "select escapement_test.shift_tasks(:step);";

  private static final String SHIFT_DUE_TIMES =
      """
      select escapement.reschedule(id, attempt, due_at - :step, 'advance')
      from escapement.outstanding where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null;
      """;

  private static final String SHIFT_OTHERS = "select escapement_test.shift_others(:step)";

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
          then escapement_test.ready_at(t.due_at, t.kind, t.channel, t.tenant) end as ready_at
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
    String names =
        servers.query("select escapement_test.thin_out(? * interval '1 ms')", leftMillis);
    if (names != null) {
      LOG.log(
          System.Logger.Level.INFO,
          "advance runs only the last of more than 100 occurrences of: {0}",
          names);
    }
  }

  private String withTasks(String query) {
    return WITH_TASKS.replace(":tasks", tasks) + query;
  }
}
