package io.escapement.dispatcher.execution;

import io.escapement.api.EffectHandler;
import io.escapement.api.PreparingHandler;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs handlers on a bounded number of threads. Whatever a handler throws, Errors included, is a
 * failure of its task only. Thread-safe.
 */
public final class HandlerPool {

  private static final Logger LOG = LoggerFactory.getLogger(HandlerPool.class);

  /**
   * How long a claimed task should wait for a thread, because its lease has started. After a slow
   * claim, it can be twice as long.
   */
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Long enough that tasks are claimed only for free threads until real durations are known. */
  private static final long INITIAL_DURATION_NANOS = 2 * QUEUE_NANOS;

  /** A task that has waited this long for a thread is handed back. */
  private static final long MAX_QUEUE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Replacements of stuck threads, as a multiple of the thread limit. */
  private static final int MAX_REPLACEMENTS = 4;

  /**
   * When the time per task is estimated, a group's duration is divided by up to this multiple of
   * its size, because a larger group would take about as long. Otherwise small groups would look
   * slow, so few tasks would be claimed, and the groups would stay small.
   */
  private static final int GROUP_GROWTH = 4;

  private static final int DURATIONS_AVERAGED = 16;

  private final Function<String, TaskHandler> handlers;
  private final LongSupplier nanoClock;
  private final Completer completer;
  private final Counters counters;
  private final HandlerResults results = new HandlerResults();
  private final WaitingTasks waiting = new WaitingTasks();
  private final Interceptors interceptors;
  private final TaskGroup.Parts groups;
  private final ThreadPoolExecutor threads;
  private final int threadLimit;

  /** Threads whose handlers still run after their lease was lost; each has a replacement. */
  private final Set<Thread> stuck = ConcurrentHashMap.newKeySet();

  /** A moving average. */
  private final AtomicLong durationNanos = new AtomicLong(INITIAL_DURATION_NANOS);

  private volatile long lastEndNanos;

  /**
   * Creates a pool without tasks.
   *
   * @param handlers finds the handler of a kind
   */
  public HandlerPool(
      Function<String, TaskHandler> handlers,
      Interceptors interceptors,
      DispatchLedger ledger,
      Completer completer,
      Counters counters,
      int threadLimit,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.lastEndNanos = nanoClock.getAsLong();
    this.handlers = handlers;
    this.interceptors = interceptors;
    this.groups =
        new TaskGroup.Parts(
            ledger,
            completer,
            waiting,
            new GroupSizes(handlers, nanoClock),
            interceptors,
            results,
            nanoClock);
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
            new TurnQueue(),
            body -> {
              Thread thread = new Thread(body, "escapement-handler-" + number.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy()); // no task waits after a stop
  }

  /** Adds a claimed task. Call {@link #startWaiting} after the last one of a claim. */
  void add(InFlightTask task) {
    waiting.add(task, groupKey(task));
  }

  /** Returns null if the task runs alone. */
  private WaitingTasks.@Nullable GroupKey groupKey(InFlightTask task) {
    ClaimedTask claimed = task.claimed();
    if (groups.sizes().of(claimed) == 1
        || !(handlers.apply(claimed.kind()) instanceof TransactionalHandler handler)) {
      return null;
    }
    List<String> keys = interceptors.sharingKeys(claimed.kind(), () -> task.taskFor(handler));
    return keys == null
        ? null
        : new WaitingTasks.GroupKey(
            claimed.kind(), handler.acrossTenants() ? null : claimed.tenant(), keys);
  }

  /**
   * Submits one job to the executor for each waiting task. A job may run several tasks, or none.
   */
  void startWaiting() {
    offerTurns(waiting.size());
  }

  /**
   * Leaves threads free for a claim that follows at once, so that groups fill up. Call {@link
   * #startWaiting} if none follows.
   */
  void startFullGroups() {
    offerTurns(waiting.groups(groups.sizes()::of));
  }

  private void offerTurns(int wanted) {
    for (int turns = wanted - threads.getQueue().size(); turns > 0; turns--) {
      threads.execute(this::runNext);
    }
  }

  /** How many handlers run. */
  public int busy() {
    return threads.getActiveCount();
  }

  public boolean isFull() {
    return busy() >= threads.getCorePoolSize();
  }

  /**
   * How many more tasks to claim now, so that none waits long for a thread. It allows for the tasks
   * that end during the claim, which takes about {@code claimNanos}.
   */
  int capacity(long claimNanos) {
    int free = threads.getCorePoolSize() - threads.getActiveCount();
    // The running handlers take longer than the average, so no thread will be free soon.
    boolean stalled = free <= 0 && nanoClock.getAsLong() - lastEndNanos > QUEUE_NANOS;
    long duration = Math.max(1, durationNanos.get());
    long ahead =
        stalled || duration > QUEUE_NANOS ? 0 : QUEUE_NANOS + Math.min(claimNanos, QUEUE_NANOS);
    long soon = Math.min(Integer.MAX_VALUE / 2, threadLimit * ahead / duration);
    int waits = waiting.size();
    // Most of a claim's cost is fixed, so wait until half of the capacity is free.
    return waits > free + soon / 2 ? 0 : (int) soon + free - waits;
  }

  /** Hands back tasks that have waited too long for a thread; another process may have one. */
  void releaseDelayed() {
    long now = nanoClock.getAsLong();
    waiting
        .removeIf(task -> now - task.arrivedNanos() > MAX_QUEUE_NANOS)
        .forEach(completer::release);
    // startFullGroups() has left threads free for the next claim, but that claim may hang.
    if (waiting.nextIs(task -> now - task.arrivedNanos() > MAX_QUEUE_NANOS / 4)) {
      startWaiting();
    }
  }

  /**
   * Hands back a task whose shared transaction is delayed by other tasks, so that it keeps its try.
   */
  boolean releaseIfHeldUp(InFlightTask task) {
    boolean heldUp = task.leaveBusyGroup();
    if (heldUp) {
      completer.release(task);
    }
    return heldUp;
  }

  /** Adds a thread in place of the task's, if its handler still runs after its lease was lost. */
  void replaceThread(InFlightTask task) {
    Thread thread = task.handlerThread();
    if (thread == null) {
      return;
    }
    synchronized (stuck) {
      if (stuck.size() >= MAX_REPLACEMENTS * threadLimit) {
        LOG.error(
            "{} handlers still run without a lease; their threads are no longer replaced",
            stuck.size());
      } else if (stuck.add(thread)) {
        resize();
      }
    }
    if (!task.isHandlerRunning()) {
      removeReplacement(thread);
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

  private void removeReplacement(Thread thread) {
    synchronized (stuck) {
      if (stuck.remove(thread)) {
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

  /** Hands back all tasks that wait for a thread. Nothing may be added afterwards. */
  public void releaseWaiting() {
    waiting.removeIf(task -> true).forEach(completer::release);
  }

  /**
   * Interrupts running handlers and waits for them; returns false if some still run. Those that
   * fail from now on are handed back and keep their try.
   */
  public boolean stop(Duration atMost) throws InterruptedException {
    results.stop();
    threads.shutdownNow();
    return threads.awaitTermination(atMost.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Hands back the tasks whose handlers have ignored {@link #stop}. They are due when their leases
   * would have ended, so that they don't start elsewhere any earlier.
   */
  public void releaseRunning(InFlightTasks tasks) {
    for (InFlightTask task : tasks.all()) {
      if (!task.isHandlerRunning()) {
        releaseIfHeldUp(task);
      } else if (!task.isStopped()) {
        completer.add(
            task,
            Observation.postponed(
                task.key().task(),
                task.key().attempt(),
                HandlerResults.INTERRUPTED,
                task.leaseLeft()));
      }
    }
  }

  private void runNext() {
    WaitingTasks.Entry next = waiting.poll();
    if (next == null) {
      return;
    }
    try (HandlerSession session =
        groups.ledger().transactions().session(() -> waiting.nextIs(this::canChain))) {
      while (next != null) {
        run(next, session);
        next = session.isChained() ? waiting.pollIf(this::canChain) : null;
      }
    }
  }

  /** Whether a task begins with a transaction on the ledger's connection. */
  private boolean canChain(InFlightTask task) {
    TaskHandler handler = handlers.apply(task.claimed().kind());
    return interceptors.isEmpty()
        && handler instanceof TransactionalHandler
        && !(handler instanceof ManagedHandler || handler instanceof PreparingHandler);
  }

  private void run(WaitingTasks.Entry entry, HandlerSession session) {
    InFlightTask task = entry.task();
    String kind = task.claimed().kind();
    long start = nanoClock.getAsLong();
    int tasks =
        switch (handlers.apply(kind)) {
          case EffectHandler handler -> run(handler, task);
          case TransactionalHandler handler -> new TaskGroup(groups, session, handler, entry).run();
        };
    long end = nanoClock.getAsLong();
    lastEndNanos = end;
    if (tasks > 0) {
      // Add one sample for each group, so that a large batch does not hide a slow kind.
      int fitting = entry.key() == null ? 1 : groups.sizes().of(task.claimed());
      if (fitting > 1) {
        // The last few tasks of a claim form small groups, which say little about the next claim.
        int usual = groups.sizes().usual(kind, tasks);
        // But a slow group may be small because it has run out of time.
        boolean slow = end - start > 2 * QUEUE_NANOS;
        fitting = Math.min(fitting, GROUP_GROWTH * (slow ? tasks : usual));
      }
      addDuration((end - start) / Math.max(tasks, fitting));
    }
    for (int i = 0; i < tasks; i++) {
      counters.handled(kind, (end - start) / tasks);
    }
    removeReplacement(Thread.currentThread());
  }

  /** Returns how many tasks have run. */
  private int run(EffectHandler handler, InFlightTask task) {
    if (!task.startHandler()) {
      completer.release(task);
      return 0;
    }
    Observation seen;
    try (AttemptContext context = new AttemptContext(task.claimed())) {
      try {
        Task given = task.taskFor(handler);
        seen =
            results.returned(
                task,
                handler instanceof UninterceptedHandler
                    ? handler.handle(given)
                    : interceptors.call(given, () -> handler.handle(given)));
      } catch (Throwable e) {
        seen = results.threw(task, e);
      }
      context.ended(seen.seen());
    } catch (Throwable e) {
      // Even describing an exception runs the handler's code.
      seen = results.failed(task, Texts.describe(e));
    } finally {
      task.endHandler();
    }
    completer.add(task, seen);
    return 1;
  }
}
