package io.escapement.ledger.outbox;

import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.RecordEnvelope;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One event in the outbox. The ledger writes it, and the relay sends it to Kafka. */
public sealed interface OutboxEvent {

  /**
   * The decision on one request record.
   *
   * @param retryAfter when to send the request again; null unless a budget was full
   */
  record Receipt(
      Decision decision,
      String topic,
      int partition,
      long offset,
      @Nullable String tenant,
      @Nullable String kind,
      @Nullable String namespace,
      @Nullable String id,
      @Nullable String reason,
      List<TaskState> tasks,
      @Nullable Duration retryAfter)
      implements OutboxEvent {
    /**
     * A task of the request at the decision.
     *
     * @param dueAt null if it does not wait
     */
    public record TaskState(long task, String state, @Nullable Instant dueAt) {}
  }

  /**
   * The decision on one record of the commands topic.
   *
   * @param command the operator function
   * @param source who sent it, according to the record
   */
  record CommandReceipt(
      CommandDecision decision,
      String topic,
      int partition,
      long offset,
      @Nullable String command,
      @Nullable String source,
      @Nullable String id,
      @Nullable String reason,
      List<CommandResult> results)
      implements OutboxEvent {}

  /** A dispatch hint. */
  record Hint(String queue, long task, String tenant, int slot, Instant dueAt)
      implements OutboxEvent {}

  /**
   * A change of a task's state.
   *
   * @param change done, failed, cancelled, suppressed, parked, quarantined, redriven, contradicted
   * @param observation what caused it; null for an action of an operator
   * @param late how long after its due time the last attempt began; null if none was running
   * @param traceparent the trace that the request belongs to, as W3C's header
   * @param result null unless the task has one and its kind publishes it; empty if it is too large
   */
  record Outcome(
      String change,
      long task,
      String namespace,
      String id,
      String tenant,
      String kind,
      String channel,
      int attempt,
      @Nullable String observation,
      @Nullable String detail,
      boolean cancelledTooLate,
      @Nullable Duration late,
      @Nullable String traceparent,
      byte @Nullable [] result)
      implements OutboxEvent {}

  /**
   * Use and limits of a budget, at the time of the event.
   *
   * @param tenant "" for the whole ledger
   * @param drainRate ended tasks per second
   * @param reservedTasks like the reserved bytes, 0 for the whole ledger
   */
  record Budget(
      String tenant,
      long usedTasks,
      long usedBytes,
      long maxTasks,
      long maxBytes,
      double drainRate,
      long reservedTasks,
      long reservedBytes)
      implements OutboxEvent {}

  /**
   * An invalid record, with its key and headers.
   *
   * @param value null if it was null or {@code withheld}
   * @param withheld whether the value was too large to keep
   */
  record DeadLetter(
      String topic,
      int partition,
      long offset,
      String reason,
      RecordEnvelope envelope,
      byte @Nullable [] value,
      boolean withheld)
      implements OutboxEvent {}
}
