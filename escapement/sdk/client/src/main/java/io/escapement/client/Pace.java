package io.escapement.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Spreads the requests of each tenant over time while its budget, or that of the whole ledger, is
 * filling up. The pauses come from the pressure topic. They are only estimates, so a request that
 * still waits shortly before its deadline is sent, and the ledger decides. Thread-safe; never sends
 * while it holds its lock.
 */
final class Pace {

  /** The key of the whole ledger. */
  private static final String LEDGER = "";

  /** Reports are repeated every ten seconds; without one, the budget counts as open. */
  static final Duration VALID = Duration.ofSeconds(30);

  /** After a refusal, other requests wait at most this long for a missing receipt. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  private static final long VALID_NANOS = VALID.toNanos();
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class TenantQueue {
    final SequencedSet<Pending> waiting = new LinkedHashSet<>();
    long lastNanos;
    long nextNanos;
    long closedUntilNanos;
    long wakeNanos;
    @Nullable ScheduledFuture<?> wake;

    /**
     * Maximum number of requests without a receipt; 0: no limit. It is 1 after a refusal, and grows
     * by one with each accepted round. This limits the rate even if pressure reports are late.
     */
    double undecidedLimit;

    final Set<Pending> undecided = new HashSet<>();

    TenantQueue(long now) {
      lastNanos = now;
      nextNanos = now;
      closedUntilNanos = now;
    }

    boolean isIdle(long now) {
      return waiting.isEmpty()
          && undecided.isEmpty()
          && now - closedUntilNanos >= 0
          && now - nextNanos >= 0;
    }
  }

  private record Received(PressureReport report, long atNanos) {}

  private final ScheduledExecutorService executor;
  private final Consumer<Pending> sender;
  private final Map<String, TenantQueue> queues = new HashMap<>();

  /** By tenant, the oldest first. */
  private final SequencedMap<String, Received> reports = new LinkedHashMap<>();

  /**
   * Creates a pace without waiting requests.
   *
   * @param executor on which requests are sent that had to wait
   * @param sender may block
   */
  Pace(ScheduledExecutorService executor, Consumer<Pending> sender) {
    this.executor = executor;
    this.sender = sender;
  }

  /** The answer to a request of this tenant if a budget is known to have no room, or null. */
  synchronized Receipt.@Nullable Refused refusal(String tenant) {
    long now = System.nanoTime();
    PressureReport all = reported(LEDGER, now);
    if (!all.hasRoom()) {
      return new Receipt.Refused(Receipt.Budget.LEDGER, all.pause());
    }
    PressureReport own = reported(tenant, now);
    return own.hasRoom() ? null : new Receipt.Refused(Receipt.Budget.TENANT, own.pause());
  }

  /** Whether requests wait here, but none of this tenant. */
  synchronized boolean holdsOnlyOthersThan(String tenant) {
    TenantQueue own = queues.get(tenant);
    return (own == null || own.waiting.isEmpty())
        && queues.values().stream().anyMatch(queue -> !queue.waiting.isEmpty());
  }

  /** Sends a request now, on this thread, or when it is its turn. */
  void send(Pending request) {
    synchronized (this) {
      queue(request.tenant).waiting.addLast(request);
    }
    run(request.tenant);
    limitWait(request);
  }

  /**
   * Sends a refused request again, and pauses the tenant's requests for the delay. If pressure
   * reports arrive, the delay is shortened, because the next report is more exact.
   */
  void sendAgain(Pending request, Duration delay) {
    synchronized (this) {
      TenantQueue queue = queue(request.tenant);
      if (!queue.waiting.isEmpty() && size(queue.waiting.getFirst()) < size(request) / 2) {
        // Smaller ones may fit where this one does not.
        queue.waiting.addLast(request);
      } else {
        queue.waiting.addFirst(request);
      }
      queue.undecided.remove(request);
      queue.undecidedLimit = 1;
      long now = System.nanoTime();
      forgetOldReports(now);
      long pause =
          reports.isEmpty() ? delay.toNanos() : Math.min(delay.toNanos(), random(REPORT_NANOS));
      queue.closedUntilNanos = later(queue.closedUntilNanos, now + pause);
    }
    executor.execute(() -> run(request.tenant));
    if (request.sendByNanos - System.nanoTime() > 0) {
      limitWait(request);
    }
  }

  private static int size(Pending request) {
    return request.request().value().length;
  }

  private synchronized void limitWait(Pending request) {
    TenantQueue queue = queues.get(request.tenant);
    if (queue != null && queue.waiting.contains(request)) {
      ScheduledFuture<?> limit =
          executor.schedule(
              () -> sendOutOfTurn(queue, request),
              request.sendByNanos - System.nanoTime(),
              TimeUnit.NANOSECONDS);
      var _ = request.answer.thenRun(() -> limit.cancel(false));
    }
  }

  private void sendOutOfTurn(TenantQueue queue, Pending request) {
    synchronized (this) {
      if (!queue.waiting.remove(request)) {
        return;
      }
    }
    sender.accept(request);
  }

  /** To be called for each request that no longer waits for budget. */
  void decided(Pending request) {
    synchronized (this) {
      TenantQueue queue = queues.get(request.tenant);
      if (queue != null) {
        queue.waiting.remove(request);
      }
    }
    stopAwaiting(request);
  }

  /** Other requests no longer wait for its receipt. If it was refused, it keeps its position. */
  private void stopAwaiting(Pending request) {
    synchronized (this) {
      TenantQueue queue = queues.get(request.tenant);
      if (queue == null || !queue.undecided.remove(request)) {
        return;
      }
      queue.undecidedLimit += 1 / queue.undecidedLimit;
    }
    executor.execute(() -> run(request.tenant));
  }

  /**
   * A report of the pressure topic.
   *
   * @param tenant "" for the whole ledger
   */
  void report(String tenant, PressureReport report) {
    List<String> affected;
    synchronized (this) {
      long now = System.nanoTime();
      reports.putLast(tenant, new Received(report, now));
      TenantQueue own = queues.get(tenant);
      if (own != null && !report.nearlyFull()) {
        // There is room again, sooner than the refusals said.
        own.closedUntilNanos = now;
      }
      affected =
          tenant.equals(LEDGER)
              ? List.copyOf(queues.keySet())
              : own == null ? List.of() : List.of(tenant);
      affected.forEach(name -> queue(name).nextNanos = next(name, now));
      forgetOldReports(now);
    }
    affected.forEach(name -> executor.execute(() -> run(name)));
  }

  private PressureReport reported(String tenant, long now) {
    forgetOldReports(now);
    Received received = reports.get(tenant);
    return received == null ? PressureReport.UNUSED : received.report();
  }

  private void forgetOldReports(long now) {
    while (!reports.isEmpty() && now - reports.firstEntry().getValue().atNanos() >= VALID_NANOS) {
      reports.pollFirstEntry();
    }
  }

  /**
   * The whole ledger's pause applies to tenants that use at least as much as it has free. So it
   * slows the largest tenants first, and all of them when the budget is full. Tenants within their
   * reservation are exempt.
   */
  private long pauseNanos(String tenant, long now) {
    PressureReport own = reported(tenant, now);
    PressureReport all = reported(LEDGER, now);
    return Math.max(own.pause().toNanos(), all.spares(own) ? 0 : all.pause().toNanos());
  }

  private TenantQueue queue(String tenant) {
    return queues.computeIfAbsent(tenant, name -> new TenantQueue(System.nanoTime()));
  }

  /** Sends the tenant's requests whose turn it is, and schedules a wake-up for the others. */
  private void run(String tenant) {
    for (Pending request = take(tenant); request != null; request = take(tenant)) {
      sender.accept(request);
    }
  }

  private synchronized @Nullable Pending take(String tenant) {
    TenantQueue queue = queues.get(tenant);
    if (queue == null) {
      return null;
    }
    // Expired ones must not use up a turn.
    while (!queue.waiting.isEmpty() && queue.waiting.getFirst().answer.isDone()) {
      queue.waiting.removeFirst();
    }
    long now = System.nanoTime();
    if (queue.waiting.isEmpty()) {
      if (queue.isIdle(now) && pauseNanos(tenant, now) == 0) {
        queues.remove(tenant);
      }
      return null;
    }
    if (queue.undecidedLimit > 0 && queue.undecided.size() >= (int) queue.undecidedLimit) {
      return null;
    }
    long turn = later(queue.nextNanos, queue.closedUntilNanos);
    if (turn - now <= 0) {
      queue.lastNanos = now;
      queue.nextNanos = next(tenant, now);
      Pending request = queue.waiting.removeFirst();
      if (queue.undecidedLimit > 0) {
        queue.undecided.add(request);
        // Answers may be missing for long, and ingest goes on.
        var _ =
            executor.schedule(
                () -> stopAwaiting(request), ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      }
      return request;
    }
    if (queue.wake == null || queue.wakeNanos - turn > 0) {
      if (queue.wake != null) {
        queue.wake.cancel(false);
      }
      queue.wakeNanos = turn;
      queue.wake = executor.schedule(() -> wake(tenant, queue), turn - now, TimeUnit.NANOSECONDS);
    }
    return null;
  }

  private void wake(String tenant, TenantQueue queue) {
    synchronized (this) {
      queue.wake = null;
    }
    run(tenant);
  }

  /**
   * When the next request may be sent: at random, so that producers don't send at the same time.
   */
  private long next(String tenant, long now) {
    return queue(tenant).lastNanos + random(pauseNanos(tenant, now));
  }

  /** A random time between 0.5 and 1.5 times this one. */
  private static long random(long nanos) {
    return (long) (nanos * (0.5 + ThreadLocalRandom.current().nextDouble()));
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }
}
