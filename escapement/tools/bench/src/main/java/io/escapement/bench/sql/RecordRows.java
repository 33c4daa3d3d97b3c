package io.escapement.bench.sql;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;

/** The tasks of the Kafka channel, without a dispatcher. */
public final class RecordRows {
  /** A due record. */
  public record DueRecord(long task, long dueMicros, byte[] json) {}

  private final BenchSql sql;

  public RecordRows(BenchDatabase database) {
    this.sql = database.sql();
  }

  public void load(
      BareLoop.Shape shape, String topic, int records, Duration firstDue, Duration step) {
    sql.update(
        "records",
        firstDue.toNanos() / 1_000,
        step.toNanos() / 1_000,
        records,
        shape.tenants(),
        topic,
        shape.valueBytes(),
        shape.source());
  }

  public List<Instant> dueTimes() {
    return sql.rows("records_due", row -> row.getObject(1, OffsetDateTime.class).toInstant());
  }

  /** Records up to {@code dueUntil} count as due, even if the database's clock is behind. */
  public List<DueRecord> read(long afterMicros, Instant dueUntil, int limit) {
    return sql.rows(
        "records_read",
        row -> new DueRecord(row.getLong(1), row.getLong(2), row.getBytes(3)),
        afterMicros,
        dueUntil.atOffset(ZoneOffset.UTC),
        limit);
  }

  public void markDone(List<DueRecord> records) {
    sql.update("records_done", sql.array("int8", records.stream().map(DueRecord::task).toArray()));
  }

  /** From the due time to the stored result, of all tasks that were due since a time. */
  public List<Long> latenessNanos(Instant since) {
    return sql.rows("end_lateness", row -> row.getLong(1), since.atOffset(ZoneOffset.UTC));
  }
}
