package io.escapement.ledger;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.TransactionRunner;
import io.escapement.ledger.dispatch.TransactionalWork;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/** Runs one task in a handler's transaction, and reports a failure as a dispatcher would. */
public final class OneTask {

  @FunctionalInterface
  interface Work {
    Observation run(Connection connection) throws Exception;
  }

  private OneTask() {}

  static ObserveAnswer complete(DispatchLedger ledger, ClaimedTask task, Work work) {
    return complete(ledger, null, task, work);
  }

  static ObserveAnswer complete(
      DispatchLedger ledger, TransactionRunner runner, ClaimedTask task, Work work) {
    CompletionAnswer answer = mark(ledger, runner, () -> false, c -> List.of(work.run(c)));
    if (answer instanceof CompletionAnswer.Committed) {
      ledger.attempts().finalizeMarks(List.of(task.task()));
    }
    return answer instanceof CompletionAnswer.Committed
        ? new ObserveAnswer.Applied(task.task(), task.attempt(), TaskState.DONE, null)
        : ledger
            .attempts()
            .observe(List.of(Observation.failed(task.task(), task.attempt(), answer.toString())))
            .getFirst();
  }

  static CompletionAnswer mark(
      DispatchLedger ledger,
      TransactionRunner runner,
      BooleanSupplier abandoned,
      TransactionalWork work) {
    try (HandlerSession session = ledger.transactions().session(() -> false)) {
      return ledger
          .transactions()
          .complete(Duration.ofMinutes(5), Instant.EPOCH, session, runner, abandoned, work);
    }
  }

  /** The transactions of an application, which calls commit itself. */
  public static TransactionRunner runner(DataSource source) {
    return (work, last) -> {
      try (Connection connection = source.getConnection()) {
        connection.setAutoCommit(false);
        Sql.execute(connection, "set local role none");
        work.run(connection);
        last.run(connection);
        connection.commit();
      }
    };
  }
}
