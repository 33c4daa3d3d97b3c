package io.escapement.dispatcher.execution;

import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.dispatcher.discovery.DriverMailbox;
import io.escapement.dispatcher.limits.Throttle.Permit;
import io.escapement.event.EventData;
import io.escapement.event.MalformedEventException;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.LeaseKey;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One attempt, from its claim until the ledger has its result. Thread-safe. */
final class InFlightTask {

  private record Lease(long startNanos, long nanos) {}

  private final ClaimedTask claimed;
  private final LongSupplier nanoClock;
  private final InFlightTasks tasks;
  private final DriverMailbox driver;
  private final Permit permit;
  private final long claimedNanos;
  private final long arrivedNanos;
  private volatile Lease lease;
  private long bytes;
  private @Nullable Thread handlerThread;
  private boolean inGroup;
  private boolean excused;
  private boolean stopped;
  private boolean cancelled;
  private boolean ended;
  private @Nullable String timeoutNote;
  private @Nullable String exceededTimeout;

  /**
   * Creates a task that was just claimed.
   *
   * @param claimSentNanos the monotonic clock before the claim was sent; the lease does not start
   *     earlier
   * @param permit released when the handler or call has ended
   */
  InFlightTask(
      ClaimedTask claimed,
      InFlightTasks tasks,
      DriverMailbox driver,
      long claimSentNanos,
      Permit permit,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.claimed = claimed;
    this.tasks = tasks;
    this.driver = driver;
    this.lease = new Lease(claimSentNanos, claimed.lease().toNanos());
    this.claimedNanos = claimSentNanos;
    this.arrivedNanos = nanoClock.getAsLong();
    this.permit = permit;
    // Calls don't count towards the memory limit. Their number is limited, and a few hanging calls
    // must not block other tasks.
    this.bytes = isCall() ? 0 : claimed.value().length;
  }

  ClaimedTask claimed() {
    return claimed;
  }

  LeaseKey key() {
    return new LeaseKey(claimed.task(), claimed.attempt(), claimed.claimedAt());
  }

  /**
   * Returns what the handler or channel receives.
   *
   * @throws IllegalArgumentException if the event can't be read
   */
  Task task() {
    try {
      return task(EventData.of(claimed.contentType(), claimed.value()));
    } catch (MalformedEventException e) {
      throw new IllegalArgumentException(
          "the structured event can't be read: " + e.getMessage(), e);
    }
  }

  private Task task(EventData data) {
    return new Task(
            claimed.task(),
            claimed.attempt(),
            claimed.triesLeft(),
            claimed.tenant(),
            claimed.kind(),
            claimed.namespace(),
            claimed.id(),
            claimed.subject(),
            claimed.dueAt(),
            claimed.claimedAt(),
            claimed.idempotencyKey(),
            data.contentType(),
            data.bytes())
        .withAttributes(claimed.attributes());
  }

  /** Returns what a {@link RawEventReceiver} receives. */
  Task rawTask() {
    return task(new EventData(claimed.contentType(), claimed.value()));
  }

  Task taskFor(TaskHandler handler) {
    return handler instanceof RawEventReceiver ? rawTask() : task();
  }

  /** Whether the task calls an external channel, and needs no handler. */
  boolean isCall() {
    return claimed.action() != ClaimedTask.Action.RUN;
  }

  /** The size of the payload and the result, if a handler runs. */
  synchronized long bytes() {
    return bytes;
  }

  /** The handler has returned something that waits to be stored. */
  synchronized void hold(byte[] effect) {
    bytes += effect.length;
    tasks.addBytes(effect.length);
  }

  /** The monotonic clock before the claim was sent. */
  long claimedNanos() {
    return claimedNanos;
  }

  /** The monotonic clock after the claim's answer has arrived. */
  long arrivedNanos() {
    return arrivedNanos;
  }

  Permit permit() {
    return permit;
  }

  void renewed(long sentNanos, Duration left) {
    lease = new Lease(sentNanos, left.toNanos());
  }

  boolean needsRenewal(long nowNanos) {
    Lease current = lease;
    return nowNanos - current.startNanos() > current.nanos() / 3;
  }

  /** The length of the present lease. */
  long leaseNanos() {
    return lease.nanos();
  }

  /** For how long the lease is valid at least. */
  Duration leaseLeft() {
    Lease current = lease;
    return Duration.ofNanos(current.nanos() - (nanoClock.getAsLong() - current.startNanos()));
  }

  /**
   * Called by the handler's thread before it starts; returns false if the task was stopped or its
   * lease has ended.
   */
  synchronized boolean startHandler() {
    if (!mayStart()) {
      return false;
    }
    handlerThread = Thread.currentThread();
    return true;
  }

  synchronized boolean mayStart() {
    return !stopped && leaseLeft().isPositive();
  }

  /**
   * Detaches the thread before it runs another task of the group, so that an interrupt for this
   * task can't hit the other one.
   */
  synchronized void pauseHandler() {
    handlerThread = null;
    excused = false;
    Thread.interrupted();
  }

  /**
   * Notes that the thread works for the whole group, so that this task is not blamed for a delay.
   * Holds until {@link #pauseHandler}.
   */
  synchronized void excuse() {
    excused = true;
  }

  synchronized void joinGroup() {
    inGroup = true;
  }

  /**
   * Removes the task from its group. Returns true only to the first caller, which must report the
   * result.
   */
  synchronized boolean leaveGroup() {
    if (!inGroup) {
      return false;
    }
    inGroup = false;
    ended = true;
    releasePermit();
    return true;
  }

  /**
   * Stops the task and removes it from its group, unless the group's thread is working on this task
   * alone.
   */
  synchronized boolean leaveBusyGroup() {
    if ((handlerThread != null && !excused) || !leaveGroup()) {
      return false;
    }
    stop();
    return true;
  }

  /**
   * Called by the handler's thread. Clears the interrupt, so that it does not hit the next task.
   */
  synchronized void endHandler() {
    pauseHandler();
    ended = true;
    releasePermit();
  }

  /** The result of a call is known, possibly by a timeout. */
  synchronized void endCall() {
    ended = true;
  }

  /** The handler or call has returned; for a call, this may be long after its timeout. */
  void releasePermit() {
    permit.release();
    driver.wakeUp();
  }

  /** The ledger's note if the lease is about to end with the kind's timeout; otherwise null. */
  synchronized void expectTimeout(@Nullable String note) {
    timeoutNote = note;
  }

  /** Called when the lease is over. Returns the note if the timeout is what ends the handler. */
  synchronized @Nullable String timeOut() {
    exceededTimeout = handlerThread == null || stopped ? null : timeoutNote;
    return exceededTimeout;
  }

  /** The result of {@link #timeOut}; null before. */
  synchronized @Nullable String exceededTimeout() {
    return exceededTimeout;
  }

  synchronized void cancel() {
    cancelled = true;
    stop();
  }

  synchronized boolean isCancelled() {
    return cancelled;
  }

  synchronized boolean isStopped() {
    return stopped;
  }

  /** Whether only the ledger's answer is missing. */
  synchronized boolean hasEnded() {
    return ended;
  }

  synchronized boolean isHandlerRunning() {
    return handlerThread != null;
  }

  synchronized @Nullable Thread handlerThread() {
    return handlerThread;
  }

  /** Interrupts the handler, or prevents its start. The result will not be committed. */
  synchronized void stop() {
    stopped = true;
    if (handlerThread != null) {
      handlerThread.interrupt();
    }
  }

  /**
   * Ends the attempt in this process.
   *
   * @param dueAgain when the task is due again; null if never
   */
  void finish(@Nullable Instant dueAgain) {
    tasks.remove(this);
    driver.finished(claimed, dueAgain);
  }

  boolean isFinished() {
    return !tasks.contains(this);
  }
}
