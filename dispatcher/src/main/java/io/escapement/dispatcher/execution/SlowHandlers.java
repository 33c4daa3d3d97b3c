package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.LeaseKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives messages about slow handlers their facts. It learns from the ledger which leases end with
 * their kind's timeout, and tells it which transactions are those of handlers.
 */
final class SlowHandlers {

  private static final Logger LOG = LoggerFactory.getLogger(SlowHandlers.class);

  /** Half of the age from which {@code status} reports a transaction. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final DispatchLedger ledger;
  private final HandlerFailures failures = new HandlerFailures();
  private Map<LeaseKey, Instant> notedTransactions = Map.of();

  SlowHandlers(DispatchLedger ledger) {
    this.ledger = ledger;
  }

  static boolean isSlow(InFlightTask task, long nowNanos) {
    return nowNanos - task.claimedNanos() > SLOW_NANOS && task.isHandlerRunning();
  }

  /** For the thread that renews the leases. */
  void exchangeNotes(List<InFlightTask> renewed, List<InFlightTask> slow) {
    try {
      expectTimeouts(renewed);
      noteTransactions(slow);
    } catch (LedgerException e) {
      // They only improve messages, and the loop's backoff would delay renewals.
      LOG.debug("could not exchange notes about slow handlers with the ledger", e);
    }
  }

  /** Called when a lease is over. If the timeout has ended it, logs that and returns true. */
  boolean timeOut(InFlightTask task) {
    Thread handler = task.handlerThread();
    String timeout = task.timeOut();
    if (timeout == null || handler == null) {
      return false;
    }
    failures.timedOut(task.claimed(), timeout, handler.getStackTrace());
    return true;
  }

  /** Asks only about handlers whose renewal was clearly shorter than a whole lease. */
  private void expectTimeouts(List<InFlightTask> renewed) {
    List<InFlightTask> ending = new ArrayList<>();
    for (InFlightTask task : renewed) {
      if (task.isHandlerRunning() && task.leaseNanos() < task.claimed().lease().toNanos() * 0.9) {
        ending.add(task);
      } else {
        task.expectTimeout(null);
      }
    }
    if (!ending.isEmpty()) {
      Map<LeaseKey, String> notes =
          ledger.attempts().timeoutNotes(ending.stream().map(InFlightTask::key).toList());
      ending.forEach(task -> task.expectTimeout(notes.get(task.key())));
    }
  }

  /** Tells the ledger of each transaction once. */
  private void noteTransactions(List<InFlightTask> slow) {
    Map<Thread, Instant> beginnings =
        slow.isEmpty() ? Map.of() : ledger.transactions().beginnings();
    Map<LeaseKey, Instant> open = new HashMap<>();
    for (InFlightTask task : slow) {
      Thread handler = task.handlerThread();
      Instant began = handler == null ? null : beginnings.get(handler);
      if (began != null) {
        open.put(task.key(), began);
      }
    }
    Map<LeaseKey, Instant> unknown = new HashMap<>(open);
    notedTransactions.forEach(unknown::remove);
    notedTransactions = open;
    if (!unknown.isEmpty()) {
      ledger.attempts().noteTransactions(unknown);
    }
  }
}
