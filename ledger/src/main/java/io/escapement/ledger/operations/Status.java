package io.escapement.ledger.operations;

import io.escapement.ledger.TaskState;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What needs attention, and the figures, all read from one snapshot.
 *
 * @param problems worst first; empty if all is well
 * @param budgets that of the whole ledger and of the tenants with the most tasks
 * @param kafka whether the ledger uses Kafka, and so needs a relay
 * @param relayLag empty if there is no replication slot yet
 */
public record Status(
    Instant readAt,
    List<Problem> problems,
    List<Backlog> backlog,
    List<Budget> budgets,
    LedgerCounts counts,
    Lateness lateness,
    boolean kafka,
    List<RelayLag> relayLag,
    List<ReportedProcess> processes) {

  /**
   * The outstanding tasks of a queue in one state.
   *
   * @param oldestDueAt null if none has a due time
   */
  public record Backlog(
      String queue, TaskState state, long tasks, long due, @Nullable Instant oldestDueAt) {}

  /**
   * A budget and its use.
   *
   * @param tenant null for the budget of the whole ledger
   */
  public record Budget(
      @Nullable String tenant, long usedTasks, long maxTasks, long usedBytes, long maxBytes) {}
}
