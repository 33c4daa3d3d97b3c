package io.escapement.test;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Deletes all requests and tasks between tests, and undoes a test's changes to schedules, limits,
 * budgets, pauses and preferences. Definitions and grants stay.
 *
 * @param stopDispatchers called if a task still runs or has failed, because the dispatcher's
 *     threads and circuit breakers would take that into the next test
 */
record LedgerCleaner(Servers servers, Runnable stopDispatchers) {

  private static final List<String> WORK =
      List.of(
          "enqueued",
          "reused_id",
          "intent",
          "intent_source",
          "task",
          "deferred",
          "stored_command",
          "attempt",
          "effect",
          "refusal",
          "operator_action",
          "release_slip",
          // After the budget deltas, whose trigger writes here.
          "task_end",
          "minute_total",
          "backlog_sample",
          "keyed_task",
          "key_slip",
          // After the tasks, whose trigger writes here.
          "timer_slip",
          "timer_count",
          "timer_total");

  private static final List<String> SETTINGS =
      List.of("ledger", "budget", "pause", "preference", "schedule", "dispatch_limit", "limit_use");

  /** The timeout is shorter than deadlock_timeout, so that this side gives way. */
  private static final String LOCK =
      "set local lock_timeout = '200ms';"
          // Locks out ingest, which must not fire schedules by a time read before the clock is
          // reset.
          + "lock table escapement.ledger in access exclusive mode;"
          + each(WORK, "lock table escapement.# in exclusive mode;")
          + each(SETTINGS, "lock table escapement.# in exclusive mode;");

  static final String REFILL_LIMITS =
      """
      select from escapement.dispatch_limit order by id for no key update;
      update escapement.limit_use u set tokens = l.burst, waiters = '{}', full_at = null
      from escapement.dispatch_limit l where l.id = u.limit_id;
      """;

  private static final String EMPTY =
      each(WORK, "delete from escapement.#;")
          + """
          update escapement.ended set tasks = 0;
          delete from escapement.budget where tenant <> '' and not configured;
          update escapement.budget set used_tasks = 0, used_bytes = 0, drain_rate = 0;
          update escapement.budget
          set unused_tasks = reserved_tasks, unused_bytes = reserved_bytes where tenant = '';
          update escapement.limit_use set tasks = '{}';
          update escapement.ledger set clock_ahead = '0';
          update escapement.schedule
          set last_at = null, last_id = null, fired_at = null, skipped = 0, missed_at = null;
          select escapement.move_schedule(source, name, escapement.schedule_clock())
          from escapement.schedule;
          """
          + REFILL_LIMITS;

  private static final String SAVE =
      "create schema if not exists escapement_test;"
          + each(
              SETTINGS,
              """
              create table if not exists escapement_test.# (like escapement.#);
              delete from escapement_test.#;
              insert into escapement_test.# table escapement.#;
              """);

  private static final String RESTORE =
      each(
          SETTINGS,
          """
          delete from escapement.#;
          insert into escapement.# overriding system value table escapement_test.#;
          """);

  private static final String UNSUCCESSFUL_ATTEMPT =
      "select id from escapement.task where attempt > (state = 'DONE')::int limit 1";

  private static final String LOCK_NOT_AVAILABLE = "55P03";

  void beforeTest() {
    clean("");
  }

  /** Notes what {@link #afterTest} restores. */
  void saveSettings() {
    servers.execute(SAVE);
  }

  void afterTest() {
    clean(RESTORE);
  }

  /**
   * Stopped dispatchers declare their schedules again when they start. Until then, nobody would run
   * the tasks.
   */
  void afterTestClass() {
    clean("delete from escapement.schedule where declared;");
  }

  private void clean(String settings) {
    long deadlineNanos = System.nanoTime() + Servers.LIMIT.toNanos();
    boolean stopped = false;
    do {
      if (!stopped && servers.query(UNSUCCESSFUL_ATTEMPT) != null) {
        stopDispatchers.run();
        stopped = true;
      }
      if (tryClean(settings, stopped)) {
        return;
      }
    } while (System.nanoTime() - deadlineNanos < 0);
    throw new IllegalStateException(
        "the ledger can't be cleaned, because a transaction that has used it is still open; end"
            + " it before the test ends");
  }

  private boolean tryClean(String settings, boolean stopped) {
    try (Connection connection = servers.connect();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute(LOCK);
      if (!stopped && Servers.query(connection, UNSUCCESSFUL_ATTEMPT) != null) {
        return false;
      }
      statement.execute(settings + EMPTY);
      connection.commit();
      return true;
    } catch (SQLException e) {
      if (LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        return false;
      }
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  private static String each(List<String> tables, String sql) {
    return tables.stream().map(table -> sql.replace("#", table)).collect(Collectors.joining());
  }
}
