package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.KeyCalls.AdvancedKeys;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the follow-up work for ended tasks in batches: it wakes their waiters, finalizes their
 * marks, and lets the next tasks of their keys start. The more marks arrive, the longer it waits to
 * fill a batch, unless a key is waiting.
 *
 * <p>A claim does not say whether a subject is a key, so every subject causes a call.
 */
public final class Finisher implements Loop.Body {

  private record Mark(long task, boolean hasSubject) {}

  private static final Logger LOG = LoggerFactory.getLogger(Finisher.class);
  private static final int BATCH = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 100;

  /** The time between two batches of marks. Each mark in the earlier batch adds a millisecond. */
  private static final long LEAST_INTERVAL_MILLIS = 10;

  /** Further marks are left to the ledger's sweep. */
  private static final int MAX_MARKS = 100_000;

  private final DispatchLedger ledger;
  private final Duration sweep;
  private final LongSupplier nanoClock;
  private final BiConsumer<String, List<Horizon.Entry>> promoted;
  private final RemoteWaiters waiters;
  private final Semaphore wanted = new Semaphore(0);
  private final BlockingQueue<Mark> marks = new LinkedBlockingQueue<>(MAX_MARKS);
  private final Semaphore keysWanted = new Semaphore(0);
  private long nextMarksNanos;
  private long advancedNanos;
  private long pauseMillis;

  /**
   * Creates the body of a loop.
   *
   * @param sweep how often it advances keys anyway, for processes that were killed before their
   *     call
   * @param promoted receives a queue and its tasks that have become the first of their keys
   */
  public Finisher(
      DispatchLedger ledger,
      Duration sweep,
      BiConsumer<String, List<Horizon.Entry>> promoted,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.nextMarksNanos = nanoClock.getAsLong();
    this.advancedNanos = nextMarksNanos;
    this.ledger = ledger;
    this.sweep = sweep;
    this.promoted = promoted;
    this.waiters = new RemoteWaiters(ledger, nanoClock);
  }

  /** The ledger has committed the end of a task; any thread. */
  public void ended(ClaimedTask task) {
    if (task.subject() != null) {
      signal(keysWanted);
      wakeUp();
    }
  }

  /** A handler has committed the mark of a task; any thread. */
  void marked(ClaimedTask task) {
    waiters.marked(task.task());
    marks.offer(new Mark(task.task(), task.subject() != null));
    wakeUp();
  }

  @Override
  public void wakeUp() {
    signal(wanted);
  }

  private static void signal(Semaphore signal) {
    if (signal.availablePermits() == 0) {
      signal.release();
    }
  }

  @Override
  public Duration runOnce() throws InterruptedException {
    if (wanted.tryAcquire(
        advancedNanos + sweep.toNanos() - nanoClock.getAsLong(), TimeUnit.NANOSECONDS)) {
      wanted.drainPermits();
    }
    try {
      boolean awaited = waiters.wake();
      long now = nanoClock.getAsLong();
      long lingerNanos = marks.isEmpty() ? 0 : nextMarksNanos - now;
      long pausedNanos = advancedNanos + TimeUnit.MILLISECONDS.toNanos(pauseMillis) - now;
      if (pausedNanos > 0) {
        // The pause applies only to advancing keys. Marks are still finalized.
        boolean behind = lingerNanos <= 0 && finalizeMarks();
        Duration step = awaited ? RemoteWaiters.GATHER : Duration.ofMillis(LEAST_INTERVAL_MILLIS);
        return Duration.ofNanos(behind ? 0 : Math.min(pausedNanos, step.toNanos()));
      }
      linger(lingerNanos, awaited);
      finalizeMarks();
      advanceKeys();
      return Duration.ZERO;
    } finally {
      if (hasWork()) {
        wakeUp();
      }
    }
  }

  /** Waits for more marks, unless a key is waiting. Waiters are woken meanwhile. */
  private void linger(long nanos, boolean awaited) throws InterruptedException {
    while (nanos > 0) {
      long step = awaited ? Math.min(nanos, RemoteWaiters.GATHER.toNanos()) : nanos;
      if (keysWanted.tryAcquire(step, TimeUnit.NANOSECONDS)) {
        signal(keysWanted);
        return;
      }
      awaited = awaited && waiters.wake();
      nanos = Math.min(nanos - step, nextMarksNanos - nanoClock.getAsLong());
    }
  }

  @Override
  public void finish() {
    try {
      boolean more = !ledger.isUnreachable() && hasWork();
      while (more) {
        more = finalizeMarks();
        advanceKeys();
      }
    } catch (LedgerException e) {
      LOG.info("other processes will finalize the last tasks: {}", e.getMessage());
    }
  }

  private boolean hasWork() {
    return keysWanted.availablePermits() > 0 || !marks.isEmpty();
  }

  /** Returns whether more can be finalized at once. */
  private boolean finalizeMarks() {
    List<Mark> batch = new ArrayList<>();
    if (marks.drainTo(batch, BATCH) == 0) {
      return false;
    }
    nextMarksNanos =
        nanoClock.getAsLong()
            + TimeUnit.MILLISECONDS.toNanos(
                Math.min(LEAST_INTERVAL_MILLIS + batch.size(), LONGEST_PAUSE_MILLIS));
    Set<Long> locked;
    try {
      locked = Set.copyOf(ledger.attempts().finalizeMarks(batch.stream().map(Mark::task).toList()));
    } catch (LedgerException e) {
      // Don't retry a refused batch: a failover may have lost one of its marks. The sweep finds the
      // other marks.
      if (!e.blamesContent()) {
        batch.forEach(marks::offer);
      }
      throw e;
    }
    for (Mark mark : batch) {
      if (locked.contains(mark.task())) {
        marks.offer(mark);
      } else if (mark.hasSubject()) {
        signal(keysWanted);
      }
    }
    boolean behind = batch.size() == BATCH && locked.size() < BATCH;
    if (behind) {
      nextMarksNanos = nanoClock.getAsLong();
    }
    return behind;
  }

  /** The pause between calls grows while they find nothing. */
  private void advanceKeys() {
    if (keysWanted.drainPermits() == 0 && nanoClock.getAsLong() - advancedNanos < sweep.toNanos()) {
      return;
    }
    advancedNanos = nanoClock.getAsLong();
    boolean again = true;
    try {
      AdvancedKeys advanced = ledger.keys().advance(BATCH);
      advanced.byQueue().forEach(promoted);
      again = advanced.more() || advanced.locked();
      boolean useful = advanced.more() || !advanced.byQueue().isEmpty();
      pauseMillis = useful ? 0 : Math.clamp(2 * pauseMillis, 1, LONGEST_PAUSE_MILLIS);
    } finally {
      if (again) {
        signal(keysWanted);
      }
    }
  }
}
