package io.escapement.bench.sql;

import io.escapement.ledger.LedgerConfig;

/**
 * An application's part of a {@link BenchDatabase}: its login, its table public.effect, and its due
 * jobs, which are numbered from 1. Not thread-safe.
 */
public final class ApplicationDatabase {

  private final BenchSql sql;
  private final LedgerConfig login;
  private final int valueBytes;

  ApplicationDatabase(BenchSql sql, LedgerConfig login, int valueBytes) {
    this.sql = sql;
    this.login = login;
    this.valueBytes = valueBytes;
    sql.update("effect");
    sql.update("application");
    sql.number("application_login", login.user(), login.password());
  }

  public LedgerConfig login() {
    return login;
  }

  /** Creates the jobs as tasks of the ledger, and restricts the login to the benchmarks' kinds. */
  public void loadTasks(String source, String kind, int tenants, int jobs) {
    sql.number("application_grants", login.user(), source, login.user());
    sql.update("application_tasks", source, tenants, kind, jobs, valueBytes);
  }

  /** Creates the jobs in db-scheduler's table. */
  public void loadDbScheduler(int jobs) {
    sql.update("db_scheduler_jobs", jobs, valueBytes);
  }

  /** The number of committed rows. */
  public long effects() {
    return sql.number("effects");
  }

  public boolean hasOneEffectForEach(int jobs) {
    return sql.number("wrong_effects", jobs) == 0;
  }
}
