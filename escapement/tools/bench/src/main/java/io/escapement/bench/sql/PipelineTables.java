package io.escapement.bench.sql;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the pipeline's benchmark sets up and reads in a database. Not thread-safe. */
public final class PipelineTables {

  /**
   * A job's timestamps, by the database's clock.
   *
   * @param decided null, like {@code claimed} and {@code completed}, if the ledger has no such task
   * @param written when its row was inserted
   */
  public record JobTimes(
      int job,
      @Nullable Instant decided,
      @Nullable Instant claimed,
      Instant written,
      @Nullable Instant completed) {}

  private final BenchSql sql;

  PipelineTables(BenchSql sql) {
    this.sql = sql;
  }

  /** Creates a kind, and tenants with unlimited budgets. Works on released ledgers too. */
  public void define(String kind, int tenants) {
    sql.number("pipeline_kind", kind, tenants);
  }

  /** Enqueues a job and commits, as an application does. */
  public void schedule(String source, int job, String kind, String data, String tenant) {
    sql.number("schedule_job", source, Integer.toString(job), kind, data, tenant);
  }

  /** The jobs with a row, from the first number (inclusive) to the second (exclusive). */
  public List<JobTimes> times(String source, int from, int to) {
    return sql.rows(
        "job_times",
        row ->
            new JobTimes(
                row.getInt(1),
                instant(row.getObject(2, OffsetDateTime.class)),
                instant(row.getObject(3, OffsetDateTime.class)),
                row.getObject(4, OffsetDateTime.class).toInstant(),
                instant(row.getObject(5, OffsetDateTime.class))),
        source,
        from,
        to);
  }

  private static @Nullable Instant instant(@Nullable OffsetDateTime time) {
    return time == null ? null : time.toInstant();
  }

  /** Creates timers that are due from tomorrow on, over 30 days. The tenants must exist. */
  public void loadTimers(BareLoop.Shape shape, int timers) {
    sql.update("drop_indexes");
    sql.update(
        "timers",
        shape.source(),
        shape.tenants(),
        shape.kind(),
        shape.valueBytes(),
        timers,
        timers);
    sql.update("create_indexes");
    sql.update("timers_examined");
  }

  /** Lets retention delete tasks after this time, without its safety margin of an hour. */
  public void keepTasksFor(Duration time) {
    sql.update("replay_window", time.toSeconds());
    sql.update("no_retention_margin");
  }

  /** The size of all the ledger's tables on disk, with indexes. */
  public long ledgerBytes() {
    return sql.number("ledger_bytes");
  }

  /** How many bytes of WAL the server has written so far. */
  public long walBytes() {
    return sql.number("wal_bytes");
  }

  /** How many tasks have ended and are not deleted yet. */
  public long endedTasks() {
    return sql.number("ended_tasks");
  }
}
