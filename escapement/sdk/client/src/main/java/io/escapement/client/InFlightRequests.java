package io.escapement.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for their answer. Limits their number, and gives each one an answer by its
 * deadline. Thread-safe.
 */
final class InFlightRequests {

  private static final long PERMIT_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ClientConfig config;
  private final ScheduledExecutorService timer;
  private final RequestSender sender;
  private final AnswerReader answers;
  private final Semaphore regularPermits;

  /** For commands, and for tenants that would otherwise wait behind paced requests of others. */
  private final Semaphore bypassPermits;

  private final Set<Pending> inFlight = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  InFlightRequests(ClientConfig config, RequestSender sender, ScheduledExecutorService timer) {
    this.config = config;
    this.timer = timer;
    this.sender = sender;
    this.answers = sender.answers();
    this.regularPermits = new Semaphore(config.maxInFlight());
    this.bypassPermits = new Semaphore(config.maxInFlight());
  }

  /** Waits for a permit, passes the request to the sender, and returns its future answer. */
  CompletableFuture<Outcome> start(Pending pending) {
    if (!pending.isCommand) {
      // Before the waits below, so that another thread's command does not overtake it.
      sender.reserve(pending);
    }
    if (pending.awaitsOutcome()) {
      if (!answers.awaitOutcomes(config.deadline())) {
        return giveUp(pending, "outcomes can't be read: " + answers.trouble(pending));
      }
      pending.startDeadline();
    }
    Semaphore permits;
    try {
      permits = acquirePermit(pending);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return giveUp(pending, "interrupted while too many were in flight");
    }
    if (permits == null) {
      String reason = config.maxInFlight() + " requests are still in flight";
      String trouble = answers.trouble(pending);
      return giveUp(
          pending, trouble == null ? reason : reason + "; receipts can't be read: " + trouble);
    }
    // Checked after the wait, because a request that is added during close() gets no answer.
    if (closed) {
      var _ = giveUp(pending, "this client is closed");
      requireOpen();
    }
    inFlight.add(pending);
    ScheduledFuture<?> deadline =
        timer.schedule(
            () -> expire(pending), pending.deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    sender.add(
        pending,
        () -> {
          deadline.cancel(false);
          inFlight.remove(pending);
          permits.release();
        });
    // The caller's code must not run on threads that others wait for.
    return pending.answer.thenApplyAsync(outcome -> outcome, Thread::startVirtualThread);
  }

  /** Returns the semaphore that gave the permit; null after a cancellation or the deadline. */
  private @Nullable Semaphore acquirePermit(Pending pending) throws InterruptedException {
    long endNanos = System.nanoTime() + config.deadline().toNanos();
    do {
      // Checked repeatedly, because the requests in flight may be refused and paced meanwhile.
      boolean bypasses =
          pending.isCommand
              || (regularPermits.availablePermits() == 0
                  && sender.pace().holdsOnlyOthersThan(pending.tenant));
      Semaphore permits = bypasses ? bypassPermits : regularPermits;
      if (permits.tryAcquire(
          Math.min(PERMIT_CHECK_NANOS, endNanos - System.nanoTime()), TimeUnit.NANOSECONDS)) {
        return permits;
      }
    } while (endNanos - System.nanoTime() > 0 && !pending.answer.isDone());
    return null;
  }

  private CompletableFuture<Outcome> giveUp(Pending pending, String reason) {
    sender.giveUp(pending, reason);
    return pending.answer;
  }

  private void expire(Pending pending) {
    pending.expire(answers.trouble(pending), sender.pace().refusal(pending.tenant));
  }

  void requireOpen() {
    if (closed) {
      throw new IllegalStateException("this client is closed");
    }
  }

  /** Waits for the answers, at most the deadline; then closes the sender. */
  void close() {
    if (closed) {
      return;
    }
    closed = true;
    List<CompletableFuture<?>> open = new ArrayList<>();
    inFlight.forEach(pending -> open.add(pending.answer));
    var _ =
        CompletableFuture.allOf(open.toArray(CompletableFuture[]::new))
            .completeOnTimeout(null, config.deadline().toMillis(), TimeUnit.MILLISECONDS)
            .join();
    inFlight.forEach(this::expire);
    sender.close();
    timer.shutdownNow();
  }
}
