package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An application's calls for schedules. Each is one statement, in the transaction of its
 * connection, and answers as its SQL function does.
 */
public final class ScheduleCalls {

  private static final Logger LOG = LoggerFactory.getLogger(ScheduleCalls.class);
  private static final String INVALID_PARAMETER = "22023";

  private ScheduleCalls() {}

  public static String define(
      Connection connection,
      ScheduleKey key,
      String kind,
      String json,
      @Nullable String subject,
      ScheduleDeclaration schedule)
      throws SQLException {
    return Sql.listAndWarn(
            LOG,
            connection,
            String.class,
            """
            select escapement.define_schedule(?, ?, ?, ?, ?, ?::text, ?::text, ?::interval,
              ?::timestamptz, ?, ?, ?::text)""",
            key.source(),
            key.name(),
            kind,
            json,
            schedule.tenant(),
            schedule.times().cron(),
            schedule.times().zone(),
            schedule.times().every(),
            schedule.times().anchor(),
            schedule.overlap(),
            schedule.missed(),
            subject)
        .getFirst();
  }

  public static String pause(Connection connection, ScheduleKey key) throws SQLException {
    return change(connection, "select escapement.pause_schedule(?, ?)", key);
  }

  public static String resume(Connection connection, ScheduleKey key) throws SQLException {
    return change(connection, "select escapement.resume_schedule(?, ?)", key);
  }

  public static String run(Connection connection, ScheduleKey key) throws SQLException {
    return change(connection, "select escapement.run_schedule(?, ?)", key);
  }

  public static String delete(Connection connection, ScheduleKey key) throws SQLException {
    return change(connection, "select escapement.delete_schedule(?, ?)", key);
  }

  private static String change(Connection connection, String sql, ScheduleKey key)
      throws SQLException {
    return Sql.list(connection, String.class, sql, key.source(), key.name()).getFirst();
  }

  public static Optional<StoredSchedule> find(Connection connection, ScheduleKey key)
      throws SQLException {
    return Sql.list(
            connection,
            StoredSchedule.class,
            """
            select kind, cron, zone, (extract(epoch from every) * 1000)::bigint as every_millis,
              anchor, overlap, missed, tenant, subject, state, next_at, skipped
            from escapement.find_schedule(?, ?)""",
            key.source(),
            key.name())
        .stream()
        .findFirst();
  }

  /** Without {@code after}, it counts from now. */
  public static List<Instant> preview(
      Connection connection, ScheduleTimes times, @Nullable Instant after, int count)
      throws SQLException {
    return Sql.listAndWarn(
        LOG,
        connection,
        Instant.class,
        """
        select escapement.preview_schedule(?::text, ?::text, ?::interval, ?::timestamptz,
          ?::timestamptz, ?)""",
        times.cron(),
        times.zone(),
        times.every(),
        times.anchor(),
        after,
        count);
  }

  /** Why the ledger refuses these times, which aborts the transaction; null if it does not. */
  public static @Nullable String fault(Connection connection, ScheduleTimes times)
      throws SQLException {
    try {
      preview(connection, times, null, 1);
      return null;
    } catch (SQLException e) {
      if (INVALID_PARAMETER.equals(e.getSQLState())) {
        return ApplicationCalls.explain(e);
      }
      throw e;
    }
  }
}
