package io.escapement.ledger.dispatch;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Limits;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import io.escapement.ledger.application.KindCalls;
import io.escapement.ledger.application.KindQueue;
import io.escapement.ledger.application.MissingParts;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import javax.sql.DataSource;

/** The operations of dispatchers: those on tasks, grouped by their job, and housekeeping. */
public final class DispatchLedger extends Ledger {

  /** A kind that this process has declared, and whether with a schedule. */
  public record ReportedKind(String source, String name, boolean recurring) {}

  private final HandlerTransactions transactions = new HandlerTransactions(sql);
  private volatile List<ReportedKind> declared = List.of();

  public DispatchLedger(LedgerConfig config) {
    super(config, Role.DISPATCHER);
  }

  public DispatchLedger(LedgerConfig config, MeterRegistry registry) {
    super(config, Role.DISPATCHER, registry);
  }

  /** For tests, which wrap the pool of a role. */
  public DispatchLedger(DataSource source) {
    super(source);
  }

  public DispatchLedger(DataSource source, MeterRegistry registry) {
    super(source, registry);
  }

  public DiscoveryCalls discovery() {
    return new DiscoveryCalls(sql);
  }

  public ClaimCalls claims() {
    return new ClaimCalls(sql);
  }

  public AttemptCalls attempts() {
    return new AttemptCalls(sql);
  }

  public KeyCalls keys() {
    return new KeyCalls(sql);
  }

  public RecordCalls records() {
    return new RecordCalls(sql);
  }

  public HandlerTransactions transactions() {
    return transactions;
  }

  /**
   * Subtracts the budget deltas of ended tasks from the used budgets.
   *
   * @return false if an admission had locked them, or there were none
   */
  public boolean applyDeltas() {
    return sql.one(Boolean.class, "select escapement.fold()");
  }

  /**
   * Deletes intents that are older than the replay window and whose tasks have all ended. To delete
   * all, repeat the call until {@link Forgotten#atEnd}.
   *
   * @param limit how many intents to examine, 1 to 100,000
   */
  public Forgotten forget(int limit) {
    return sql.one(
        Forgotten.class, "select intents, tasks, at_end from escapement.forget(?)", limit);
  }

  /** Like {@link #forget}, but examines only the intents that no earlier call of this one has. */
  public Forgotten forgetRecent(int limit) {
    return sql.one(
        Forgotten.class, "select intents, tasks, at_end from escapement.forget(?, true)", limit);
  }

  /** Runs a declaration of kinds or channels in a transaction of its own. */
  public <T> T declare(Function<Connection, T> declaration) {
    return sql.transaction("declare_kind", declaration::apply);
  }

  /** See {@link KindCalls#queues}. */
  public List<KindQueue> queuesOf(Collection<String> kinds) {
    return sql.list(KindQueue.class, KindCalls.QUEUES, Sql.array("text", kinds));
  }

  /** Adds these to each report, so that the ledger pauses schedules that no process declares. */
  public void includeInReports(List<ReportedKind> kinds) {
    declared = List.copyOf(kinds);
  }

  @Override
  public void report(UUID process, String part, ProcessReport report) {
    super.report(process, part, report);
    List<ReportedKind> kinds = declared;
    if (!kinds.isEmpty() && !report.equals(ProcessReport.stopped())) {
      sql.one(
          Boolean.class,
          "select true from escapement.internal_report_schedules(?, ?, ?, ?)",
          process,
          Sql.array("text", kinds.stream().map(ReportedKind::source).toList()),
          Sql.array("text", kinds.stream().map(ReportedKind::name).toList()),
          Sql.array("bool", kinds.stream().map(ReportedKind::recurring).toList()));
    }
  }

  /** See {@link MissingParts#find}. */
  public Optional<String> missingParts() {
    return sql.transaction("missing_parts", MissingParts::find);
  }

  /** Those of some kinds that the login may not claim. */
  public Set<String> deniedKinds(Collection<String> kinds) {
    Set<String> denied = new HashSet<>(kinds);
    if (!denied.isEmpty()) {
      sql.list(String.class, "select unnest(escapement.granted_kinds(?))", Sql.array("text", kinds))
          .forEach(denied::remove);
    }
    return denied;
  }

  /**
   * Pauses a channel whose provider rejects its credentials.
   *
   * @return false if it was already paused
   */
  public boolean suspend(String channel, String reason) {
    return sql.one(
            String.class,
            "select escapement.suspend(?, ?)",
            channel,
            Texts.storable(reason, Limits.DETAIL_BYTES))
        .equals("PAUSED");
  }
}
