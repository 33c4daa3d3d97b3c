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

  private static final List<String> SETTINGS =
      List.of("ledger", "budget", "pause", "preference", "schedule", "dispatch_limit", "limit_use");

  /** The timeout is shorter than deadlock_timeout, so that this side gives way. */
  private static final String LOCK =
      "set local lock_timeout = '200ms';"
          // Locks out ingest, which must not fire schedules by a time read before the clock is
          // reset.
          + "lock table escapement.ledger in access exclusive mode;"
          + "select escapement_test.lock_work();"
          + each(SETTINGS, "lock table escapement.# in exclusive mode;");

  static final String REFILL_LIMITS = "select escapement_test.refill_limits()";

  private static final String EMPTY = "select escapement_test.empty_ledger()";

  private static final String SAVE =
      each(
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
