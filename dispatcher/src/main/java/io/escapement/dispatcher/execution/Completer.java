package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.wake.TaskEnds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records results in the ledger, many in one transaction: those that arrive during a commit go into
 * the next. Their number is bounded by the tasks in flight.
 *
 * <p>After a temporary failure the same batch is sent again. If the first commit had succeeded, the
 * ledger says so. A batch that the ledger refuses for its content is halved until the faulty result
 * is alone, and its task is recorded as failed. Leases are renewed meanwhile.
 *
 * <p>A task that another transaction has locked, for example an operator's, is set aside and tried
 * again soon, so that it does not delay the others.
 */
public final class Completer {

  private record Completion(InFlightTask task, Observation seen, Duration delay) {}

  /** A task in one of these states and without a due time has failed or needs an operator. */
  private static final Set<TaskState> STUCK =
      Set.of(TaskState.FAILED, TaskState.QUARANTINED, TaskState.UNKNOWN);

  private static final Logger LOG = LoggerFactory.getLogger(Completer.class);
  private static final long MAX_WAIT_MILLIS = 200;
  private static final int LOGGED_REASON_BYTES = 300;
  private static final long LOCKED_PAUSE_MILLIS = 20;

  /** The most bytes of effects in one transaction; the last effect may exceed it. */
  private static final long BATCH_BYTES = 8L << 20;

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final Counters counters;
  private final Finisher finisher;
  private final int batchLimit;
  private final BlockingQueue<Completion> queue = new LinkedBlockingQueue<>();
  private final List<Completion> batch = new ArrayList<>();
  private final List<Completion> locked = new ArrayList<>();
  private long nextLockedNanos;

  public Completer(
      DispatchLedger ledger,
      Counters counters,
      Finisher finisher,
      int batchLimit,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.ledger = ledger;
    this.counters = counters;
    this.finisher = finisher;
    this.batchLimit = batchLimit;
  }

  /** Queues a result; any thread. */
  void add(InFlightTask task, Observation seen) {
    add(task, seen, Duration.ZERO);
  }

  /** Queues a result whose commit may wait for further results; any thread. */
  void add(InFlightTask task, Observation seen, Duration delay) {
    byte[] effect = seen.effect();
    if (effect != null) {
      task.hold(effect);
    }
    queue.add(new Completion(task, seen.about(task.claimed()), delay));
  }

  /** Hands back a task that has not started, which costs it no retry; any thread. */
  void release(InFlightTask task) {
    task.permit().cancel();
    add(task, Observation.released(task.key().task(), task.key().attempt()));
  }

  /** Commits one batch, or waits a bounded time for a result. */
  public void runOnce() throws InterruptedException {
    if (!locked.isEmpty() && nanoClock.getAsLong() - nextLockedNanos >= 0) {
      queue.addAll(locked);
      locked.clear();
    }
    if (batch.isEmpty()) {
      long wait = locked.isEmpty() ? MAX_WAIT_MILLIS : LOCKED_PAUSE_MILLIS;
      Completion first = queue.poll(wait, TimeUnit.MILLISECONDS);
      if (first == null) {
        return;
      }
      fillBatch(first);
    }
    commit(List.copyOf(batch));
  }

  /** Moves results into the batch, each task at most once, until the shortest delay has passed. */
  private void fillBatch(Completion first) throws InterruptedException {
    long startNanos = nanoClock.getAsLong();
    long delayNanos = Long.MAX_VALUE;
    Set<Long> tasks = new HashSet<>();
    long bytes = 0;
    Completion next = first;
    while (next != null) {
      if (!tasks.add(next.seen().task())) {
        // Another attempt of the same task goes into the next batch.
        queue.add(next);
        return;
      }
      batch.add(next);
      byte[] effect = next.seen().effect();
      bytes += effect == null ? 0 : effect.length;
      if (batch.size() >= batchLimit || bytes >= BATCH_BYTES) {
        return;
      }
      delayNanos = Math.min(delayNanos, next.delay().toNanos());
      next = queue.poll(delayNanos - (nanoClock.getAsLong() - startNanos), TimeUnit.NANOSECONDS);
    }
  }

  /** Ends an attempt whose handler has committed its mark; any thread. */
  void marked(InFlightTask task) {
    ClaimedTask claimed = task.claimed();
    TaskEnds.ended(claimed.namespace(), claimed.id());
    finisher.marked(claimed);
    endAttempt(
        task,
        Seen.COMPLETED,
        null,
        new ObserveAnswer.Applied(claimed.task(), claimed.attempt(), TaskState.DONE, null));
  }

  /** Ends an attempt with the ledger's answer; any thread. */
  void endAttempt(InFlightTask task, Seen seen, @Nullable String detail, ObserveAnswer answer) {
    counters.ended(task.claimed(), seen, answer);
    Instant dueAgain =
        switch (answer) {
          case ObserveAnswer.Applied applied -> {
            warnIfStuck(task.claimed(), applied.state(), applied.dueAt(), detail);
            yield applied.dueAt();
          }
          case ObserveAnswer.Late late -> {
            warnIfStuck(task.claimed(), late.state(), late.dueAt(), detail);
            yield late.dueAt();
          }
          case ObserveAnswer.Repeated repeated -> null;
          case ObserveAnswer.NoSuchAttempt none -> null;
          case ObserveAnswer.Busy busy -> null;
        };
    task.finish(dueAgain);
    if (dueAgain == null) {
      finisher.ended(task.claimed());
    }
  }

  private static void warnIfStuck(
      ClaimedTask task, TaskState state, @Nullable Instant dueAt, @Nullable String detail) {
    if (dueAt == null && STUCK.contains(state)) {
      LOG.warn(
          "task {} of kind {} is {} after attempt {}{}; see: escapement show {} {}",
          task.task(),
          task.kind(),
          state == TaskState.UNKNOWN ? "PARKED" : state,
          task.attempt(),
          reason(task, detail),
          Texts.shellWord(task.namespace()),
          Texts.shellWord(task.id()));
    }
  }

  /** The reason is logged only for handlers, because a provider's response may hold secrets. */
  private static String reason(ClaimedTask task, @Nullable String detail) {
    return detail == null || task.action() != ClaimedTask.Action.RUN
        ? ""
        : " (" + Texts.storable(detail.lines().findFirst().orElse(""), LOGGED_REASON_BYTES) + ")";
  }

  private void commit(List<Completion> results) {
    List<ObserveAnswer> answers;
    try {
      answers = ledger.attempts().observe(results.stream().map(Completion::seen).toList());
    } catch (LedgerException e) {
      if (results.size() > 1 && (e.blamesContent() || e.blamesSize())) {
        int half = results.size() / 2;
        commit(results.subList(0, half));
        commit(results.subList(half, results.size()));
      } else if (e.blamesContent()) {
        recordAsFailed(results.get(0), e);
      } else {
        throw e;
      }
      return;
    }
    for (int i = 0; i < answers.size(); i++) {
      finish(results.get(i), results.get(i).seen(), answers.get(i));
    }
  }

  private void finish(Completion result, Observation seen, ObserveAnswer answer) {
    batch.remove(result);
    if (answer instanceof ObserveAnswer.Busy) {
      locked.add(new Completion(result.task(), seen, Duration.ZERO));
      nextLockedNanos = nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(LOCKED_PAUSE_MILLIS);
    } else {
      endAttempt(result.task(), seen.seen(), seen.detail(), answer);
    }
  }

  private void recordAsFailed(Completion alone, LedgerException cause) {
    LOG.warn(
        "task {} can't be completed and is recorded as failed: {}",
        alone.seen().task(),
        cause.getMessage());
    try {
      Observation failed =
          Observation.failed(
                  alone.seen().task(),
                  alone.seen().attempt(),
                  "the ledger refused its result: " + cause.getMessage())
              .about(alone.task().claimed());
      finish(alone, failed, ledger.attempts().observe(List.of(failed)).get(0));
    } catch (LedgerException e) {
      if (!e.blamesContent()) {
        throw e;
      }
      LOG.error("task {} is retried when its lease ends: {}", alone.seen().task(), e.getMessage());
      batch.remove(alone);
      alone.task().finish(null);
    }
  }
}
