package io.escapement.ledger.operations;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.search.TaskSearch;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Read-only queries for status and monitoring. */
public class ReadLedger extends Ledger {

  private record StateCount(TaskState state, long tasks) {}

  /** The ledger's own budget, and those of the 20 tenants with the most tasks. */
  private static final int BUDGETS = 21;

  /** Enough to be quick, and few enough for the statement timeout. */
  private static final long AUDIT_IDS = 50_000;

  public ReadLedger(LedgerConfig config) {
    this(config, Role.READER);
  }

  public ReadLedger(LedgerConfig config, MeterRegistry registry) {
    this(config, Role.READER, registry);
  }

  protected ReadLedger(LedgerConfig config, Role role) {
    super(config, role);
  }

  protected ReadLedger(LedgerConfig config, Role role, MeterRegistry registry) {
    super(config, role, registry);
  }

  protected ReadLedger(DataSource source) {
    super(source);
  }

  /** Everything that {@code escapement status} shows. */
  public Status status() {
    return sql.snapshot(
        "status",
        connection ->
            new Status(
                one(connection, Instant.class, "select escapement.clock()"),
                Sql.list(
                    connection,
                    Problem.class,
                    """
                    select severity, problem, subject, since, detail, next_step
                    from escapement.problems()"""),
                Sql.list(
                    connection,
                    Status.Backlog.class,
                    """
                    select queue, state, tasks, due, oldest_due_at
                    from escapement.backlog order by queue, state"""),
                Sql.list(
                    connection,
                    Status.Budget.class,
                    """
                    select tenant, used_tasks, max_tasks, used_bytes, max_bytes
                    from escapement.budgets where tenant is null or used_tasks > 0
                    order by tenant is null desc, used_tasks desc, tenant limit ?""",
                    BUDGETS),
                counts(connection),
                lateness(connection),
                one(connection, LedgerSettings.class, LedgerSettings.QUERY).kafka(),
                Sql.list(
                    connection,
                    RelayLag.class,
                    """
                    select slot, active, wal_status, coalesce(lag_bytes, 0),
                      coalesce(retained_bytes, 0)
                    from escapement.relay_lag order by slot"""),
                Sql.list(
                    connection,
                    ReportedProcess.class,
                    """
                    select part, host, pid, version, started_at, seen_at, state, owned, troubles, limits,
                      outages
                    from escapement.processes order by part, host, pid""")));
  }

  public TaskSearch tasks() {
    return new TaskSearch(sql);
  }

  /** What has happened to a request; empty if nothing is known of it. */
  public List<HistoryEntry> history(String source, String id) {
    return sql.list(
        HistoryEntry.class,
        "select at, event, task, attempt, detail from escapement.history(?, ?)",
        source,
        id);
  }

  /** What fails, with the most quarantined tasks first. */
  public List<Failure> failures() {
    return sql.list(
        Failure.class,
        """
        select failure, kind, channel, outcome, cause, quarantined, retried, given_up, latest_source,
          latest_id
        from escapement.failures()""");
  }

  /**
   * The oldest calls that a person must resolve.
   *
   * @param tasks empty for any
   * @param channel null for any
   * @param outcome that of the last attempt; null for any
   */
  public List<ParkedCall> parkedCalls(
      Collection<Long> tasks, @Nullable String channel, @Nullable String outcome, int limit) {
    return sql.list(
        ParkedCall.class,
        """
        select task, attempt, namespace, event_id, channel, outcome, detail, first_sent_at,
          idempotency_key, message_id
        from escapement.needs_review
        where (task = any(?) or ?)
          and channel = coalesce(?, channel) and coalesce(outcome, '') = coalesce(?, outcome, '')
        order by task limit ?""",
        Sql.array("int8", tasks),
        tasks.isEmpty(),
        channel,
        outcome,
        limit);
  }

  public LedgerCounts counts() {
    return sql.snapshot("status", ReadLedger::counts);
  }

  private static LedgerCounts counts(Connection connection) throws SQLException {
    Map<TaskState, Long> tasks = new EnumMap<>(TaskState.class);
    Sql.list(connection, StateCount.class, "select state, tasks from escapement.task_counts")
        .forEach(count -> tasks.put(count.state(), count.tasks()));
    return new LedgerCounts(
        tasks, one(connection, Long.class, "select outbox_rows from escapement.ledger_counts"));
  }

  public Lateness lateness() {
    return sql.snapshot("status", ReadLedger::lateness);
  }

  private static Lateness lateness(Connection connection) throws SQLException {
    return one(
        connection,
        Lateness.class,
        """
        select claims, coalesce(p50_ms, 0), coalesce(p99_ms, 0), coalesce(max_ms, 0)
        from escapement.lateness""");
  }

  /** All violated invariants; none if the ledger is consistent. */
  public List<Violation> audit() {
    List<Violation> found = new ArrayList<>();
    audit(0, step -> found.addAll(step.found()));
    return found;
  }

  /**
   * Checks the budgets and the outstanding tasks, and then the whole history in steps.
   *
   * @param from the id at which the history begins; 0 for all of it
   * @param steps receives the result of each step
   */
  public void audit(long from, Consumer<AuditStep> steps) {
    long end = sql.one(Long.class, "select last_id + 1 from escapement.ledger_counts");
    String query = "select invariant, detail from escapement.audit";
    steps.accept(new AuditStep(sql.list(Violation.class, query + "()"), from, end));
    for (long next = from; next < end; next += AUDIT_IDS) {
      long to = Math.min(end, next + AUDIT_IDS);
      steps.accept(new AuditStep(sql.list(Violation.class, query + "(?, ?)", next, to), to, end));
    }
  }

  private static <T> T one(Connection connection, Class<T> type, String query) throws SQLException {
    return Sql.list(connection, type, query).get(0);
  }
}
