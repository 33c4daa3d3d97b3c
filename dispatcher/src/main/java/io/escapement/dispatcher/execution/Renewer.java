package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.RenewAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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
 */
public final class Renewer {

  private static final Logger LOG = LoggerFactory.getLogger(Renewer.class);
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long LEASE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int BATCH = 5_000;

  /** A new task with a lease shorter than this wakes the renewer up. */
  private static final long SHORT_LEASE_NANOS = 4 * MAX_WAIT_NANOS;

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final HandlerPool pool;
  private final Counters counters;
  private final Semaphore shortLease = new Semaphore(0);
  private final List<InFlightTasks> inFlight = new CopyOnWriteArrayList<>();
  private final SlowHandlers slowHandlers;

  public Renewer(
      DispatchLedger ledger, HandlerPool pool, Counters counters, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.ledger = ledger;
    this.pool = pool;
    this.slowHandlers = new SlowHandlers(ledger);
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
        if (SlowHandlers.isSlow(task, now)) {
          slow.add(task);
        }
        wait = Math.min(wait, task.leaseNanos() / 10);
      }
    }
    for (int from = 0; from < expiring.size(); from += BATCH) {
      renew(expiring.subList(from, Math.min(from + BATCH, expiring.size())));
    }
    slowHandlers.exchangeNotes(expiring, slow);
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
      if (!slowHandlers.timeOut(task)) {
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
