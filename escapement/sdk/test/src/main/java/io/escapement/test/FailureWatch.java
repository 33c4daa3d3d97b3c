package io.escapement.test;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The failed tasks of one test, and which of them the test knows. */
final class FailureWatch {

  /** A task that is retried and fails again has another attempt. */
  private record TaskAttempt(long task, int attempt) {}

  private static final int MAX_NAMED = 10;

  private static final String FAILED =
      """
      select t.id, t.attempt, t.kind,
        case when starts_with(r.id, t.kind || '/') then substr(r.id, length(t.kind) + 2) else r.id end,
        t.state = 'QUARANTINED',
        coalesce((
          select coalesce(a.detail, a.outcome) from escapement.attempt a
          where a.task_id = t.id
            and (escapement.is_failure(a.outcome) or a.outcome in ('TTL_EXPIRED', 'KEY_EXPIRED'))
          order by a.number desc limit 1), '')
      from escapement.task t join escapement.intent i on i.id = t.intent_id
        left join escapement.reused_id u on u.source = i.namespace and u.newest = i.event_id
        cross join lateral (select coalesce(u.event_id, i.event_id)) r (id)
      where t.state in ('QUARANTINED', 'FAILED') order by t.id""";

  private final boolean failOnQuarantine;
  private final Set<TaskAttempt> known = new HashSet<>();

  FailureWatch(boolean failOnQuarantine) {
    this.failOnQuarantine = failOnQuarantine;
  }

  /** Returns all failed tasks, which the test knows from now on. */
  synchronized List<FailedTask> list() {
    Map<TaskAttempt, FailedTask> all = read();
    known.addAll(all.keySet());
    return List.copyOf(all.values());
  }

  /** If the test has asked for it, fails once for each quarantine that the test does not know. */
  synchronized void check() {
    if (!failOnQuarantine) {
      return;
    }
    Map<TaskAttempt, FailedTask> unexpected = read();
    unexpected.keySet().removeAll(known);
    unexpected.values().removeIf(task -> !task.isQuarantined());
    known.addAll(unexpected.keySet());
    if (!unexpected.isEmpty()) {
      throw new AssertionError(
          unexpected.values().stream()
                  .limit(MAX_NAMED)
                  .map(FailedTask::toString)
                  .collect(Collectors.joining("\n"))
              + (unexpected.size() > MAX_NAMED
                  ? "\nand " + (unexpected.size() - MAX_NAMED) + " more"
                  : "")
              + "\nIf the test expects that, call failedTasksAfter or failedTasks of TestEscapement.");
    }
  }

  private static Map<TaskAttempt, FailedTask> read() {
    try (Connection connection = Servers.running().connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(FAILED)) {
      Map<TaskAttempt, FailedTask> all = new LinkedHashMap<>();
      while (rows.next()) {
        all.put(
            new TaskAttempt(rows.getLong(1), rows.getInt(2)),
            new FailedTask(
                rows.getString(3), rows.getString(4), rows.getBoolean(5), rows.getString(6)));
      }
      return all;
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }
}
