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

  private static final class Lane {
    final SequencedSet<Pending> waiting = new LinkedHashSet<>();
    long lastNanos;
    long nextNanos;
    long closedUntilNanos;
    long wakeNanos;
    @Nullable ScheduledFuture<?> wake;

    /**
     * After a refusal only one request waits for its decision, then one more with each round that
     * is accepted. 0 means any number. So the answers limit the rate too, because reports can be
     * late.
     */
    double undecidedLimit;

    final Set<Pending> undecided = new HashSet<>();

    Lane(long now) {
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
  private final Map<String, Lane> lanes = new HashMap<>();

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
    Lane own = lanes.get(tenant);
    return (own == null || own.waiting.isEmpty())
        && lanes.values().stream().anyMatch(lane -> !lane.waiting.isEmpty());
  }

  /** Sends a request now, on this thread, or when it is its turn. */
  void send(Pending request) {
    synchronized (this) {
      lane(request.tenant).waiting.addLast(request);
    }
    run(request.tenant);
    limitWait(request);
  }

  /**
   * Sends a refused request again, and none of the tenant's before the delay. If the pressure is
   * known, the delay is short, because the next report says more.
   */
  void sendAgain(Pending request, Duration delay) {
    synchronized (this) {
      Lane lane = lane(request.tenant);
      if (!lane.waiting.isEmpty() && size(lane.waiting.getFirst()) < size(request) / 2) {
        // Smaller ones may fit where this one does not.
        lane.waiting.addLast(request);
      } else {
        lane.waiting.addFirst(request);
      }
      lane.undecided.remove(request);
      lane.undecidedLimit = 1;
      long now = System.nanoTime();
      forgetOldReports(now);
      long pause =
          reports.isEmpty() ? delay.toNanos() : Math.min(delay.toNanos(), random(REPORT_NANOS));
      lane.closedUntilNanos = later(lane.closedUntilNanos, now + pause);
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
    Lane lane = lanes.get(request.tenant);
    if (lane != null && lane.waiting.contains(request)) {
      ScheduledFuture<?> limit =
          executor.schedule(
              () -> sendOutOfTurn(lane, request),
              request.sendByNanos - System.nanoTime(),
              TimeUnit.NANOSECONDS);
      var unused = request.answer.thenRun(() -> limit.cancel(false));
    }
  }

  private void sendOutOfTurn(Lane lane, Pending request) {
    synchronized (this) {
      if (!lane.waiting.remove(request)) {
        return;
      }
    }
    sender.accept(request);
  }

  /** To be called for each request that needs no room any more. */
  void decided(Pending request) {
    synchronized (this) {
      Lane lane = lanes.get(request.tenant);
      if (lane != null) {
        lane.waiting.remove(request);
      }
    }
    stopAwaiting(request);
  }

  /** Other requests no longer wait for its receipt. If it was refused, it keeps its place. */
  private void stopAwaiting(Pending request) {
    synchronized (this) {
      Lane lane = lanes.get(request.tenant);
      if (lane == null || !lane.undecided.remove(request)) {
        return;
      }
      lane.undecidedLimit += 1 / lane.undecidedLimit;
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
      Lane own = lanes.get(tenant);
      if (own != null && !report.nearlyFull()) {
        // There is room again, sooner than the refusals said.
        own.closedUntilNanos = now;
      }
      affected =
          tenant.equals(LEDGER)
              ? List.copyOf(lanes.keySet())
              : own == null ? List.of() : List.of(tenant);
      affected.forEach(name -> lane(name).nextNanos = next(name, now));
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
   * reaches the largest first, and all of them when no room is left, except those within their
   * reservation.
   */
  private long pauseNanos(String tenant, long now) {
    PressureReport own = reported(tenant, now);
    PressureReport all = reported(LEDGER, now);
    return Math.max(own.pause().toNanos(), all.spares(own) ? 0 : all.pause().toNanos());
  }

  private Lane lane(String tenant) {
    return lanes.computeIfAbsent(tenant, name -> new Lane(System.nanoTime()));
  }

  /** Sends the tenant's requests whose turn it is, and comes back for the others. */
  private void run(String tenant) {
    for (Pending request = take(tenant); request != null; request = take(tenant)) {
      sender.accept(request);
    }
  }

  private synchronized @Nullable Pending take(String tenant) {
    Lane lane = lanes.get(tenant);
    if (lane == null) {
      return null;
    }
    // Expired ones must not use up a turn.
    while (!lane.waiting.isEmpty() && lane.waiting.getFirst().answer.isDone()) {
      lane.waiting.removeFirst();
    }
    long now = System.nanoTime();
    if (lane.waiting.isEmpty()) {
      if (lane.isIdle(now) && pauseNanos(tenant, now) == 0) {
        lanes.remove(tenant);
      }
      return null;
    }
    if (lane.undecidedLimit > 0 && lane.undecided.size() >= (int) lane.undecidedLimit) {
      return null;
    }
    long turn = later(lane.nextNanos, lane.closedUntilNanos);
    if (turn - now <= 0) {
      lane.lastNanos = now;
      lane.nextNanos = next(tenant, now);
      Pending request = lane.waiting.removeFirst();
      if (lane.undecidedLimit > 0) {
        lane.undecided.add(request);
        // Answers may be missing for long, and ingest goes on.
        var unused =
            executor.schedule(
                () -> stopAwaiting(request), ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      }
      return request;
    }
    if (lane.wake == null || lane.wakeNanos - turn > 0) {
      if (lane.wake != null) {
        lane.wake.cancel(false);
      }
      lane.wakeNanos = turn;
      lane.wake = executor.schedule(() -> wake(tenant, lane), turn - now, TimeUnit.NANOSECONDS);
    }
    return null;
  }

  private void wake(String tenant, Lane lane) {
    synchronized (this) {
      lane.wake = null;
    }
    run(tenant);
  }

  /**
   * When the next request may be sent: at random, so that producers don't send at the same time.
   */
  private long next(String tenant, long now) {
    return lane(tenant).lastNanos + random(pauseNanos(tenant, now));
  }

  /** This time on average, between half of it and half more. */
  private static long random(long nanos) {
    return (long) (nanos * (0.5 + ThreadLocalRandom.current().nextDouble()));
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }
}
