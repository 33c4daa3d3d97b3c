package io.escapement.dispatcher.execution;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.ObserveAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs handlers on a bounded number of threads. Whatever a handler throws, Errors included, is a
 * failure of its task only. Thread-safe.
 */
public final class HandlerPool {

  /** A record, so that the queue can be searched for tasks. */
  private record Run(InFlightTask task, HandlerPool pool) implements Runnable {
    @Override
    public void run() {
      pool.run(task);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(HandlerPool.class);

  /** How long a claimed task should wait for a thread at most, because its lease has started. */
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** So long that no task is claimed to wait for a thread before the first durations are known. */
  private static final long INITIAL_DURATION_NANOS = 2 * QUEUE_NANOS;

  /** A task that has waited this long for a thread is handed back. */
  private static final long MAX_QUEUE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Replacements of stuck threads, as a multiple of the thread limit. */
  private static final int MAX_REPLACEMENTS = 4;

  private static final int DURATIONS_AVERAGED = 16;

  private static final String INTERRUPTED = "interrupted because the dispatcher stopped";

  private final Function<String, TaskHandler> handlers;
  private final LongSupplier nanoClock;
  private final DispatchLedger ledger;
  private final Completer completer;
  private final Counters counters;
  private final HandlerFailures handlerFailures = new HandlerFailures();
  private final ThreadPoolExecutor threads;
  private final int threadLimit;

  /** Tasks whose handlers still run after their lease was lost; each has a replacement thread. */
  private final Set<InFlightTask> stuck = ConcurrentHashMap.newKeySet();

  /** A moving average. */
  private final AtomicLong durationNanos = new AtomicLong(INITIAL_DURATION_NANOS);

  private volatile long lastEndNanos;
  private volatile boolean stopping;

  /**
   * Creates a pool without tasks.
   *
   * @param handlers finds the handler of a kind
   */
  public HandlerPool(
      Function<String, TaskHandler> handlers,
      DispatchLedger ledger,
      Completer completer,
      Counters counters,
      int threadLimit) {
    this(handlers, ledger, completer, counters, threadLimit, System::nanoTime);
  }

  /** The same with another monotonic clock. */
  public HandlerPool(
      Function<String, TaskHandler> handlers,
      DispatchLedger ledger,
      Completer completer,
      Counters counters,
      int threadLimit,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.lastEndNanos = nanoClock.getAsLong();
    this.handlers = handlers;
    this.ledger = ledger;
    this.completer = completer;
    this.counters = counters;
    this.threadLimit = threadLimit;
    AtomicInteger number = new AtomicInteger();
    this.threads =
        new ThreadPoolExecutor(
            threadLimit,
            threadLimit,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            body -> {
              Thread thread = new Thread(body, "escapement-handler-" + number.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            });
  }

  void submit(InFlightTask task) {
    threads.execute(new Run(task, this));
  }

  /** How many handlers run. */
  public int busy() {
    return threads.getActiveCount();
  }

  public boolean isFull() {
    return busy() >= threads.getCorePoolSize();
  }

  /** How many more tasks would start soon if they were claimed now; may be negative. */
  int capacity() {
    int free = threads.getCorePoolSize() - threads.getActiveCount();
    // The running handlers take longer than the average, so no thread will be free soon.
    boolean stalled = free <= 0 && nanoClock.getAsLong() - lastEndNanos > QUEUE_NANOS;
    long rounds = stalled ? 0 : QUEUE_NANOS / Math.max(1, durationNanos.get());
    long waiting = Math.min(Integer.MAX_VALUE / 2, threadLimit * rounds);
    return (int) waiting + free - threads.getQueue().size();
  }

  /** Hands back tasks that have waited too long for a thread; another process may have one. */
  void releaseDelayed() {
    long now = nanoClock.getAsLong();
    for (Runnable one : threads.getQueue()) {
      InFlightTask task = ((Run) one).task();
      if (now - task.claimedNanos() > MAX_QUEUE_NANOS && threads.getQueue().remove(one)) {
        completer.release(task);
      }
    }
  }

  /** Adds a thread in place of one whose handler still runs after its lease was lost. */
  void replaceThread(InFlightTask task) {
    synchronized (stuck) {
      if (stuck.size() >= MAX_REPLACEMENTS * threadLimit) {
        LOG.error(
            "{} handlers still run without a lease; their threads are no longer replaced",
            stuck.size());
      } else if (stuck.add(task)) {
        resize();
      }
    }
    if (!task.isHandlerRunning()) {
      removeReplacement(task);
    }
  }

  /** How many handlers still run after their lease was lost. */
  public int stuck() {
    return stuck.size();
  }

  private void addDuration(long nanos) {
    // Capped, so that the average recovers quickly after a handler that took hours.
    long capped = Math.min(nanos, 2 * QUEUE_NANOS);
    durationNanos.updateAndGet(average -> average + (capped - average) / DURATIONS_AVERAGED);
  }

  private void removeReplacement(InFlightTask task) {
    synchronized (stuck) {
      if (stuck.remove(task)) {
        resize();
      }
    }
  }

  private void resize() {
    int size = threadLimit + stuck.size();
    if (size > threads.getMaximumPoolSize()) {
      threads.setMaximumPoolSize(size);
      threads.setCorePoolSize(size);
    } else {
      threads.setCorePoolSize(size);
      threads.setMaximumPoolSize(size);
    }
  }

  /** Hands back all tasks that wait for a thread. Nothing may be submitted afterwards. */
  public void releaseWaiting() {
    List<Runnable> waiting = new ArrayList<>();
    threads.getQueue().drainTo(waiting);
    waiting.forEach(one -> completer.release(((Run) one).task()));
  }

  /**
   * Interrupts running handlers and waits for them; returns false if some still run. Those that
   * fail from now on are handed back and keep their try.
   */
  public boolean stop(Duration atMost) throws InterruptedException {
    stopping = true;
    threads.shutdownNow();
    return threads.awaitTermination(atMost.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Hands back the tasks whose handlers have ignored {@link #stop}. They are due when their leases
   * would have ended, so that they don't start elsewhere any earlier.
   */
  public void releaseRunning(InFlightTasks tasks) {
    for (InFlightTask task : tasks.all()) {
      if (task.isHandlerRunning() && !task.isStopped()) {
        completer.add(
            task,
            Observation.postponed(
                task.key().task(), task.key().attempt(), INTERRUPTED, task.leaseLeft()));
      }
    }
  }

  /** A handler may report an interrupt as any kind of failure. */
  private Observation unlessInterruptedByStop(InFlightTask task, Observation seen) {
    return stopping && !task.isStopped() && seen.seen() != Seen.COMPLETED
        ? Observation.of(seen.task(), seen.attempt(), Seen.RELEASED, INTERRUPTED)
        : seen;
  }

  private void run(InFlightTask task) {
    if (!task.startHandler()) {
      completer.release(task);
      return;
    }
    ClaimedTask claimed = task.claimed();
    long start = nanoClock.getAsLong();
    Observation seen = null;
    // Of a transactional handler; failed unless it ran.
    AtomicReference<Seen> ended = new AtomicReference<>(Seen.FAILED);
    ObserveAnswer answer = null;
    try (AttemptContext context = new AttemptContext(claimed)) {
      switch (handlers.apply(claimed.kind())) {
        case EffectHandler handler ->
            seen = handle(task, () -> handler.handle(task.taskFor(handler)));
        case TransactionalHandler handler -> {
          answer =
              ledger.complete(
                  claimed,
                  connection -> {
                    Observation result =
                        handle(task, () -> handler.handle(task.taskFor(handler), connection));
                    ended.set(result.seen());
                    return result;
                  });
          if (answer instanceof ObserveAnswer.Applied applied
              && applied.state() != TaskState.DONE
              && ended.get() == Seen.COMPLETED) {
            // The ledger has refused the completion, and recorded a failure.
            ended.set(Seen.FAILED);
          }
        }
      }
      context.ended(seen == null ? ended.get() : seen.seen());
    } catch (Throwable e) {
      // It is unknown whether a transactional handler's commit succeeded. If it did, the ledger
      // ignores this failure and answers that the attempt is completed.
      seen =
          unlessInterruptedByStop(
              task, Observation.failed(claimed.task(), claimed.attempt(), Texts.describe(e)));
    } finally {
      task.endHandler();
      lastEndNanos = nanoClock.getAsLong();
      addDuration(lastEndNanos - start);
      counters.handled(claimed.kind(), lastEndNanos - start);
      removeReplacement(task);
    }
    if (answer != null) {
      completer.settle(task, ended.get(), answer);
    } else if (seen != null) {
      completer.add(task, seen);
    }
  }

  /** Whatever the handler throws is a failure of its task. */
  private Observation handle(InFlightTask task, Callable<HandlerResult> handler) {
    ClaimedTask claimed = task.claimed();
    Observation seen;
    try {
      seen = observation(claimed, handler.call());
    } catch (Throwable e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      seen =
          Observation.failed(
              claimed.task(), claimed.attempt(), handlerFailures.describe(claimed, e));
    }
    return unlessInterruptedByStop(task, seen);
  }

  private static Observation observation(ClaimedTask claimed, HandlerResult result) {
    return switch (result) {
      case HandlerResult.Done done -> {
        byte[] effect = done.effect();
        yield Observation.completed(
            claimed.task(), claimed.attempt(), effect == null ? new byte[0] : effect);
      }
      case HandlerResult.Failed failed ->
          Observation.failed(claimed.task(), claimed.attempt(), failed.why());
      case HandlerResult.Poisoned poisoned ->
          Observation.poisoned(claimed.task(), claimed.attempt(), poisoned.why());
    };
  }
}
