package io.escapement.ledger.operations;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import io.escapement.ledger.admission.CommandAnswer;
import io.escapement.ledger.admission.CommandCall;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.operations.TaskChange.Result;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The operations of operators, and the execution of the commands topic. */
public class OperatorLedger extends ReadLedger {

  /** The maximum number of tasks that one call changes. */
  public static final int MAX_BATCH = 10_000;

  /** What can be paused. */
  public enum Scope {
    QUEUE,
    KIND,
    CHANNEL,
    TENANT
  }

  /** An operator's decision about a parked call: it was accepted, send it again, or give up. */
  public enum Resolution {
    DONE,
    RETRY,
    FAILED
  }

  /** The task's new state, or why it is unchanged. Only a batch answers BUSY, for a locked task. */
  public enum ResolveResult {
    DONE,
    SCHEDULED,
    FAILED,
    CANCELLED,
    NOT_PARKED,
    NOT_FOUND,
    BUSY
  }

  public enum RedriveResult {
    REDRIVEN,
    WRONG_ATTEMPT,
    NOT_QUARANTINED,
    NOT_FOUND,
    BUSY
  }

  private record Answer(@Nullable String answer) {}

  private record ChangeRow(String answer, @Nullable String copy) {}

  private static final String LOCK_TIMEOUT = "55P03";

  private static final Set<TaskSet> OF_NEW_TASKS =
      Set.of(TaskSet.ALL, TaskSet.OUTSTANDING, TaskSet.WAITING, TaskSet.SCHEDULED);

  private record LockedTask(long task, boolean busy) {}

  private static final String AS_PERSON =
      "select set_config('escapement.command', jsonb_build_object('source', ?::text)::text, true); ";

  public OperatorLedger(LedgerConfig config) {
    super(config, Role.OPERATOR);
  }

  public OperatorLedger(LedgerConfig config, MeterRegistry registry) {
    super(config, Role.OPERATOR, registry);
  }

  /** For tests, which wrap the pool of a role. */
  public OperatorLedger(DataSource source) {
    super(source);
  }

  /**
   * Calls an operator function that has no method here.
   *
   * @param sql a query, for example {@code select escapement.set_limits(?, ?)}
   * @return the first column of every row
   */
  public List<@Nullable String> run(String sql, @Nullable Object... arguments) {
    List<@Nullable String> answers = new ArrayList<>();
    this.sql.list(Answer.class, sql, arguments).forEach(row -> answers.add(row.answer()));
    return answers;
  }

  /** Returns false if it was paused already. */
  public boolean pause(Scope scope, String name, Attribution by) {
    String query = "select escapement.pause(p_scope => ?, p_name => ?, p_reason => ?) = 'PAUSED'";
    return call(Boolean.class, by, query, sqlName(scope), name, by.reason()).getFirst();
  }

  /** Returns false if it was not paused. */
  public boolean resume(Scope scope, String name, Attribution by) {
    String query = "select escapement.resume(p_scope => ?, p_name => ?, p_reason => ?) = 'RESUMED'";
    return call(Boolean.class, by, query, sqlName(scope), name, by.reason()).getFirst();
  }

  public void setTaskLimit(String tenant, long maxTasks, Attribution by) {
    String query =
        "select true from escapement.set_tenant(p_tenant => ?, p_max_tasks => ?, p_reason => ?)";
    call(Boolean.class, by, query, tenant, maxTasks, by.reason());
  }

  /**
   * Changes tasks in one transaction, so that none starts halfway, and answers in their order.
   * Except for a cancellation, a task must still be at the attempt that the caller has seen.
   */
  public List<TaskChange.Answer> change(TaskChange change, List<TaskSummary> seen, Attribution by) {
    Map<Long, Integer> attempts = new HashMap<>();
    seen.forEach(task -> attempts.put(task.task(), task.attempt()));
    Map<Long, TaskChange.Answer> answers =
        sql.transaction("change tasks", connection -> change(connection, change, attempts, by));
    TaskChange.Answer forgotten = new TaskChange.Answer(Result.CHANGED, null);
    return seen.stream()
        .map(task -> TaskChange.explained(answers.getOrDefault(task.task(), forgotten), task))
        .toList();
  }

  private static Map<Long, TaskChange.Answer> change(
      Connection connection, TaskChange change, Map<Long, Integer> attempts, Attribution by)
      throws SQLException {
    String query =
        switch (change) {
          case CANCEL -> "select escapement.cancel_one(?, ?), null";
          case RUN_NOW -> "select escapement.run_now(?, ?, ?), null";
          case RETRY -> "select result, copy_id from escapement.retry(?, ?, ?)";
        };
    if (by.person() != null) {
      Sql.execute(connection, AS_PERSON, by.person());
    }
    boolean cancels = change == TaskChange.CANCEL;
    Map<Long, TaskChange.Answer> answers = new HashMap<>();
    for (LockedTask locked :
        Sql.list(
            connection,
            LockedTask.class,
            "select task_id, busy from escapement.internal_lock_tasks(?, ?)",
            Sql.array("int8", attempts.keySet()),
            cancels)) {
      long task = locked.task();
      if (locked.busy()) {
        answers.put(task, new TaskChange.Answer(Result.BUSY, null));
        continue;
      }
      List<ChangeRow> rows =
          cancels
              ? Sql.list(connection, ChangeRow.class, query, task, by.reason())
              : Sql.list(connection, ChangeRow.class, query, task, attempts.get(task), by.reason());
      ChangeRow row = rows.getFirst();
      answers.put(task, new TaskChange.Answer(resultOf(row.answer()), row.copy()));
    }
    return answers;
  }

  /** Counts the enqueued requests whose tasks would match a filter once they are decided. */
  public long countUndecided(TaskFilter filter) {
    return undecided(filter, new Attribution(null, null));
  }

  /**
   * Cancels the matching undecided requests, which come last in their keys. Returns their number.
   */
  public long cancelUndecided(TaskFilter filter, Attribution by) {
    Objects.requireNonNull(by.reason(), "reason");
    try {
      return undecided(filter, by);
    } catch (LedgerException e) {
      if (LOCK_TIMEOUT.equals(e.sqlState())) {
        throw new LedgerException(
            "an open transaction has locked a matching request, so no task was cancelled;"
                + " try again when it has ended");
      }
      throw e;
    }
  }

  private long undecided(TaskFilter filter, Attribution by) {
    if (!OF_NEW_TASKS.contains(filter.state())
        || filter.channel() != null
        || filter.failure() != null) {
      return 0;
    }
    long total = 0;
    long found;
    do {
      found =
          call(
                  Long.class,
                  by,
                  "select escapement.internal_cancel_undecided(?, ?, ?, ?, ?, ?, ?, ?)",
                  filter.kind(),
                  filter.tenant(),
                  filter.source(),
                  filter.idPrefix(),
                  filter.key(),
                  by.reason(),
                  filter.topic(),
                  filter.subject())
              .getFirst();
      total += found;
      // A full batch cancels fewer if ingest has decided some meanwhile, so repeat above half.
    } while (by.reason() != null && found > MAX_BATCH / 2);
    return total;
  }

  private static Result resultOf(String answer) {
    return switch (answer) {
      case "CANCELLED", "CANCELLED_UNSTARTED" -> Result.CANCELLED;
      case "TOO_LATE" -> Result.DISMISSED;
      case "REQUESTED" -> Result.CANCEL_REQUESTED;
      case "RESCHEDULED" -> Result.DUE_NOW;
      case "REDRIVEN" -> Result.RETRIED;
      case "COPIED", "ALREADY_COPIED", "NOT_COPIED", "RETIRED" -> Result.valueOf(answer);
      default -> Result.CHANGED;
    };
  }

  /** Retries a quarantined task, if it is still at the attempt that the caller has seen. */
  public RedriveResult redrive(long task, int attempt, Attribution by) {
    String query = "select escapement.redrive(p_task => ?, p_attempt => ?, p_reason => ?)";
    return call(RedriveResult.class, by, query, task, attempt, by.reason()).getFirst();
  }

  /** Redrives a batch of a {@link Failure}'s tasks, and counts the results. */
  public Map<RedriveResult, Integer> redriveAll(String failure, Attribution by) {
    String query =
        """
        select result from escapement.redrive_all(p_kind => null, p_channel => null,
          p_outcome => null, p_failure => ?, p_limit => ?, p_reason => ?)""";
    return count(call(RedriveResult.class, by, query, failure, MAX_BATCH, by.reason()));
  }

  public ResolveResult resolve(long task, Resolution resolution, Attribution by) {
    String query = "select escapement.resolve(p_task => ?, p_resolution => ?, p_note => ?)";
    return call(ResolveResult.class, by, query, task, resolution.name(), by.reason()).getFirst();
  }

  /** Answers NOT_PARKED, and records nothing, if the task has changed since the call was read. */
  public ResolveResult resolveIfUnchanged(ParkedCall seen, Resolution resolution, Attribution by) {
    String query =
        """
        select escapement.resolve(p_task => task, p_resolution => ?, p_note => ?)
        from escapement.needs_review where task = ? and attempt = ?""";
    @Nullable Object[] arguments = {resolution.name(), by.reason(), seen.task(), seen.attempt()};
    List<ResolveResult> results = call(ResolveResult.class, by, query, arguments);
    return results.isEmpty() ? ResolveResult.NOT_PARKED : results.getFirst();
  }

  /** Resolves a batch of parked calls, and counts the results. A null filter matches any call. */
  public Map<ResolveResult, Integer> resolveAll(
      @Nullable String channel, @Nullable String outcome, Resolution resolution, Attribution by) {
    String query =
        """
        select result from escapement.resolve_all(p_kind => null, p_channel => ?, p_outcome => ?,
          p_resolution => ?, p_limit => ?, p_note => ?)""";
    @Nullable Object[] arguments = {channel, outcome, resolution.name(), MAX_BATCH, by.reason()};
    return count(call(ResolveResult.class, by, query, arguments));
  }

  /**
   * The start of a task's payload, or of its result; empty for an unknown task. The access is
   * recorded.
   */
  public PayloadText payload(long task, boolean result, @Nullable String person) {
    String query = "select coalesce(escapement.payload(p_task => ?, p_result => ?), '')";
    return PayloadText.of(
        call(byte[].class, new Attribution(person, null), query, task, result).getFirst());
  }

  /** Executes one record of the commands topic. */
  public CommandAnswer command(CommandRecord commandRecord) {
    return CommandCall.execute(sql, commandRecord, null);
  }

  /** Runs a query in the person's name. The caller binds the reason. */
  protected final <T> List<T> call(
      Class<T> type, Attribution by, String query, @Nullable Object... arguments) {
    if (by.person() == null) {
      return sql.list(type, query, arguments);
    }
    List<@Nullable Object> all = new ArrayList<>();
    all.add(by.person());
    Collections.addAll(all, arguments);
    return sql.list(type, AS_PERSON + query, all.toArray());
  }

  private static String sqlName(Scope scope) {
    return scope.name().toLowerCase(Locale.ROOT);
  }

  /** In alphabetical order. */
  private static <R extends Enum<R>> Map<R, Integer> count(List<R> results) {
    Map<R, Integer> counts = new TreeMap<>(Comparator.comparing(Enum::name));
    results.forEach(result -> counts.merge(result, 1, Integer::sum));
    return counts;
  }
}
