package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.RenewAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the lease of each task in flight when a third of it is over, many in one statement. The
 * ledger's answers also show which leases are lost and which tasks must be cancelled. {@link
 * #stopExpired} does not call the ledger, because an outage of the ledger may be the reason why
 * leases expire.
 *
 * <p>For slow handlers only, it also learns from the ledger which leases end with their kind's
 * timeout, and tells it which transactions are theirs.
 */
public final class Renewer {

  private static final Logger LOG = LoggerFactory.getLogger(Renewer.class);
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long LEASE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int BATCH = 5_000;

  /** A new task with a lease shorter than this wakes the renewer up. */
  private static final long SHORT_LEASE_NANOS = 4 * MAX_WAIT_NANOS;

  /** Half of the age from which {@code status} reports a transaction. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final HandlerPool pool;
  private final Counters counters;
  private final Semaphore shortLease = new Semaphore(0);
  private final List<InFlightTasks> inFlight = new CopyOnWriteArrayList<>();
  private final HandlerFailures failures = new HandlerFailures();
  private Map<LeaseKey, Instant> notedTransactions = Map.of();

  public Renewer(
      DispatchLedger ledger, HandlerPool pool, Counters counters, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.ledger = ledger;
    this.pool = pool;
    this.counters = counters;
  }

  /** Adds one queue's tasks; any thread. */
  void watch(InFlightTasks tasks) {
    inFlight.add(tasks);
  }

  /** Must be called for each claimed task; any thread. */
  void added(InFlightTask task) {
    if (task.claimed().lease().toNanos() < SHORT_LEASE_NANOS) {
      shortLease.release();
    }
  }

  /** Renews the leases that need it, then waits until others may. */
  public void runOnce() throws InterruptedException {
    pool.releaseDelayed();
    long now = nanoClock.getAsLong();
    List<InFlightTask> expiring = new ArrayList<>();
    List<InFlightTask> slow = new ArrayList<>();
    long wait = MAX_WAIT_NANOS;
    for (InFlightTasks one : inFlight) {
      for (InFlightTask task : one.all()) {
        if (task.needsRenewal(now)) {
          expiring.add(task);
        }
        if (now - task.claimedNanos() > SLOW_NANOS && task.isHandlerRunning()) {
          slow.add(task);
        }
        wait = Math.min(wait, task.leaseNanos() / 10);
      }
    }
    for (int from = 0; from < expiring.size(); from += BATCH) {
      renew(expiring.subList(from, Math.min(from + BATCH, expiring.size())));
    }
    try {
      expectTimeouts(expiring);
      noteTransactions(slow);
    } catch (LedgerException e) {
      // They only improve messages, and the loop's backoff would delay renewals.
      LOG.debug("could not exchange notes about slow handlers with the ledger", e);
    }
    if (shortLease.tryAcquire(Math.max(wait, MIN_WAIT_NANOS), TimeUnit.NANOSECONDS)) {
      shortLease.drainPermits();
    }
  }

  private void renew(List<InFlightTask> tasks) {
    List<LeaseKey> leases = tasks.stream().map(InFlightTask::key).toList();
    long sent = nanoClock.getAsLong();
    List<RenewAnswer> answers = ledger.attempts().renew(leases);
    for (int i = 0; i < answers.size(); i++) {
      InFlightTask one = tasks.get(i);
      switch (answers.get(i)) {
        case RenewAnswer.Renewed renewed -> one.renewed(sent, renewed.left());
        case RenewAnswer.CancelRequested cancel -> {
          one.renewed(sent, cancel.left());
          one.cancel();
        }
        case RenewAnswer.Busy busy -> LOG.debug("lease of task {} is locked", busy.task());
        case RenewAnswer.Lost lost -> lose(one);
      }
    }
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

  /**
   * Stops the tasks whose lease is about to end by the monotonic clock, so that no handler still
   * runs when another process may begin. Returns how long to wait before the next time.
   */
  public Duration stopExpired() {
    long wait = LEASE_CHECK_NANOS;
    for (InFlightTasks one : inFlight) {
      for (InFlightTask task : one.all()) {
        long margin = Math.min(task.leaseNanos() / 10, MAX_WAIT_NANOS);
        long left = task.leaseLeft().toNanos() - margin;
        if (left <= 0) {
          lose(task);
        } else {
          wait = Math.min(wait, left);
        }
      }
    }
    return Duration.ofNanos(wait);
  }

  private synchronized void lose(InFlightTask task) {
    if (task.isFinished() || task.hasEnded()) {
      // The task has ended, so it is normal that its lease is gone.
      return;
    }
    if (!pool.releaseIfHeldUp(task)) {
      Thread handler = task.handlerThread();
      String timeout = task.timeOut();
      if (timeout != null && handler != null) {
        failures.timedOut(task.claimed(), timeout, handler.getStackTrace());
      } else {
        LOG.info(
            "task {} has lost the lease of attempt {}", task.key().task(), task.key().attempt());
      }
      counters.leasesLost.increment();
      task.stop();
      task.finish(null);
    }
    pool.replaceThread(task);
  }
}
