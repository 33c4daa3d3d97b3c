package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.LeaseKey;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The tasks of one queue that are in flight in this process. Their number is bounded, and nothing
 * is claimed while payloads and results of handlers need much memory. Thread-safe.
 */
public final class InFlightTasks {

  private static final long MAX_BYTES = 64L << 20;

  private final int limit;
  private final Semaphore room;

  /** The part of the limit that is no longer used. */
  private volatile int givenUp;

  private final AtomicInteger handlerTasks = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final Map<LeaseKey, InFlightTask> tasks = new ConcurrentHashMap<>();

  InFlightTasks(int limit) {
    this.limit = limit;
    this.room = new Semaphore(limit);
  }

  /** Lowers the limit for further claims. */
  void shrink(int smaller) {
    givenUp = limit - smaller;
  }

  /** Reserves room for tasks to be claimed; returns for how many, at most {@code wanted}. */
  int reserve(int wanted) {
    int granted = bytes.get() < MAX_BYTES ? Math.min(wanted, room.availablePermits() - givenUp) : 0;
    return granted > 0 && room.tryAcquire(granted) ? granted : 0;
  }

  boolean hasRoom() {
    return bytes.get() < MAX_BYTES && room.availablePermits() > givenUp;
  }

  /** Whether room is reserved for tasks that are not added yet. */
  boolean isClaiming() {
    return limit - room.availablePermits() > tasks.size();
  }

  void unreserve(int unused) {
    room.release(unused);
  }

  /** Adds a claimed task, for which room was reserved. */
  void add(InFlightTask task) {
    tasks.put(task.key(), task);
    addBytes(task.bytes());
    if (!task.isCall()) {
      handlerTasks.incrementAndGet();
    }
  }

  void remove(InFlightTask task) {
    if (tasks.remove(task.key(), task)) {
      addBytes(-task.bytes());
      if (!task.isCall()) {
        handlerTasks.decrementAndGet();
      }
      unreserve(1);
    }
  }

  void addBytes(long more) {
    bytes.addAndGet(more);
  }

  boolean contains(InFlightTask task) {
    return tasks.get(task.key()) == task;
  }

  /** Returns a live view. */
  Collection<InFlightTask> all() {
    return tasks.values();
  }

  public int size() {
    return tasks.size();
  }

  /** How many of the tasks need a handler. */
  int handlerTasks() {
    return handlerTasks.get();
  }

  /** Waits until no task is in flight or being claimed; returns false if the time is over first. */
  public boolean awaitEmpty(Duration atMost) throws InterruptedException {
    if (!room.tryAcquire(limit, atMost.toNanos(), TimeUnit.NANOSECONDS)) {
      return false;
    }
    room.release(limit);
    return true;
  }
}
