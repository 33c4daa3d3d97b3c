package io.escapement.cli.operator;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskChange.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Changes a request that is enqueued and has no task yet. Ingest may decide it at any moment. */
final class UndecidedRequests {

  private static final String LOCK_TIMEOUT = "55P03";

  private UndecidedRequests() {}

  /** Returns one result for the request, or one for each task that it has by now. */
  static List<Result> change(
      OperatorLedger ledger, TaskChange change, String source, String id, @Nullable String reason) {
    String query =
        switch (change) {
          case CANCEL -> "select result from escapement.cancel(?, ?, ?)";
          case RUN_NOW -> "select result from escapement.reschedule_request(?, ?, now(), ?)";
          case RETRY -> throw new IllegalArgumentException("an undecided request has not failed");
        };
    try {
      return ledger.run(query, source, id, reason).stream()
          .map(answer -> result(String.valueOf(answer)))
          .toList();
    } catch (LedgerException e) {
      if (LOCK_TIMEOUT.equals(e.sqlState())) {
        return List.of(Result.BUSY);
      }
      throw e;
    }
  }

  private static Result result(String answer) {
    return switch (answer) {
      case "CANCELLED", "CANCELLED_UNSTARTED" -> Result.CANCELLED;
      case "REQUESTED" -> Result.CANCEL_REQUESTED;
      case "RESCHEDULED" -> Result.DUE_NOW;
      default -> Result.CHANGED;
    };
  }
}
