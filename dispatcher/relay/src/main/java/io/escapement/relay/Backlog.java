package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Transactions that were streamed and are not sent yet.
 *
 * <p>Bounded by the length of their packed events. A transaction larger than the bound is accepted
 * when the backlog is empty. Thread-safe.
 */
final class Backlog {

  /** Memory of a row or transaction without its events. */
  private static final int OVERHEAD = 256;

  /** Lets a quick task's outcome share a Kafka transaction with its receipt. */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final long limit;
  private final LongSupplier nanoClock;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<OutboxTransaction> transactions = new ArrayDeque<>();
  private long size;
  private long oldestNanos;
  private boolean hasOutcome;
  private boolean closed;

  Backlog(long limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  /**
   * Adds a transaction; waits for room.
   *
   * @return false if the backlog is closed
   */
  boolean put(OutboxTransaction transaction) throws InterruptedException {
    long added = sizeOf(transaction);
    boolean outcome = transaction.rows().stream().anyMatch(OutboxEntry::hasOutcome);
    lock.lock();
    try {
      while (!closed && size > 0 && size + added > limit) {
        changed.await();
      }
      if (closed) {
        return false;
      }
      if (transactions.isEmpty()) {
        oldestNanos = nanoClock.getAsLong();
        changed.signalAll();
      }
      if (outcome) {
        hasOutcome = true;
        changed.signalAll();
      }
      transactions.add(transaction);
      size += added;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until there is an outcome, or the oldest transaction has lingered; false if the backlog
   * is closed.
   */
  boolean awaitBatch() throws InterruptedException {
    lock.lock();
    try {
      awaitAny();
      while (!closed && !hasOutcome) {
        long left = oldestNanos + LINGER_NANOS - nanoClock.getAsLong();
        if (left <= 0) {
          break;
        }
        changed.awaitNanos(left);
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  /** Waits for a transaction and takes all there are; empty if the backlog is closed. */
  List<OutboxTransaction> take() throws InterruptedException {
    lock.lock();
    try {
      awaitAny();
      if (closed) {
        return List.of();
      }
      List<OutboxTransaction> taken = new ArrayList<>(transactions);
      transactions.clear();
      size = 0;
      hasOutcome = false;
      changed.signalAll();
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /** Ends all waits. */
  void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void awaitAny() throws InterruptedException {
    while (!closed && transactions.isEmpty()) {
      changed.await();
    }
  }

  private static long sizeOf(OutboxTransaction transaction) {
    long size = OVERHEAD;
    for (OutboxEntry row : transaction.rows()) {
      size += OVERHEAD + row.packed().length();
    }
    return size;
  }
}
