package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.dispatch.DispatchLedger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wakes the callers in other processes that wait for the results of marked tasks. Finalizing wakes
 * them too, but that waits for a batch.
 */
final class RemoteWaiters {

  /** Between two calls of {@link #wake} while somebody waits. */
  static final Duration GATHER = Duration.ofMillis(5);

  /** While nobody waits, the ledger is asked at most this often. */
  private static final long ASK_NANOS = Duration.ofMillis(100).toNanos();

  private static final int MAX_TASKS = 1_000;
  private static final Logger LOG = LoggerFactory.getLogger(RemoteWaiters.class);

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final BlockingQueue<Long> marked = new LinkedBlockingQueue<>(MAX_TASKS);
  private boolean exist;
  private long nextAskNanos;

  RemoteWaiters(DispatchLedger ledger, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.nanoClock = nanoClock;
    this.nextAskNanos = nanoClock.getAsLong();
  }

  /** Any thread. */
  void marked(long task) {
    marked.offer(task);
  }

  /** Returns whether anybody has waited for any task lately. Confined to one thread. */
  boolean wake() {
    List<Long> tasks = new ArrayList<>();
    if (marked.drainTo(tasks) > 0 && (exist || nanoClock.getAsLong() - nextAskNanos >= 0)) {
      try {
        exist = ledger.attempts().wakeWaiters(tasks);
      } catch (LedgerException e) {
        LOG.debug("waiters were not woken", e);
        exist = false;
      }
      nextAskNanos = nanoClock.getAsLong() + ASK_NANOS;
    }
    return exist;
  }
}
