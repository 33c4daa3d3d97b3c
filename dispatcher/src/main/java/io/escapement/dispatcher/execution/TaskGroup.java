package io.escapement.dispatcher.execution;

import io.escapement.api.BatchHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.RenewAnswer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task of a transactional handler, with the waiting tasks that may share its transaction,
 * until each has a result. Used once, by one thread.
 *
 * <p>In a shared transaction, one task can make another fail. So a failure counts only if the task
 * ran alone, or if a batch handler names it. Otherwise the group runs again in smaller parts. That
 * is safe even if a commit's answer was lost, because the fence refuses a second one. Under a rate
 * limit the tasks are released instead, so that each repeat needs a claim.
 */
final class TaskGroup {

  /** What all groups of a process use. */
  record Parts(
      DispatchLedger ledger,
      Completer completer,
      WaitingTasks waiting,
      GroupSizes sizes,
      Interceptors interceptors,
      HandlerResults results,
      LongSupplier nanoClock) {}

  /** No further task joins after this time, because the others' commit waits for it. */
  private static final long JOIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How often a task that runs alone may be a deadlock's victim without losing its try. */
  private static final int FREE_DEADLOCKS = 3;

  private static final long MAX_GIVE_WAY_MILLIS = 500;

  private static final String REFUSED =
      "the lease expired or the task was cancelled while the handler ran";
  private static final String GAVE_WAY = "gave way to a transaction that had locked the task";
  private static final String NEIGHBOUR = "rolled back with another task of its transaction";
  private static final String RATE = "rolled back; the repeat needs a claim of its own";

  private final Parts parts;
  private final HandlerSession session;
  private final TransactionalHandler handler;
  private final WaitingTasks.Entry first;
  private final String kind;
  private final int limit;
  private final List<InFlightTask> members = new ArrayList<>();
  private final Deque<List<InFlightTask>> again = new ArrayDeque<>();
  private final Map<InFlightTask, Integer> deadlocks = new HashMap<>();
  private long firstDoneNanos;

  TaskGroup(
      Parts parts, HandlerSession session, TransactionalHandler handler, WaitingTasks.Entry first) {
    this.parts = parts;
    this.session = session;
    this.handler = handler;
    this.first = first;
    this.kind = first.task().claimed().kind();
    this.limit = parts.sizes().of(first.task().claimed());
  }

  /** Returns how many tasks it has taken. */
  int run() {
    try {
      join(first.task());
      if (handler instanceof BatchHandler) {
        parts.waiting().neighbours(first, limit - 1).forEach(this::join);
      }
      transact(members, this::next);
      if (!again.isEmpty() && mayHaveRate()) {
        again.forEach(tasks -> tasks.forEach(task -> report(task, released(task, RATE))));
        again.clear();
      }
      while (!again.isEmpty()) {
        transact(again.pop(), () -> null);
      }
    } catch (Throwable e) {
      // Even describing an exception runs the handler's code.
      for (InFlightTask task : members) {
        report(
            task,
            members.size() > 1
                ? released(task, NEIGHBOUR)
                : parts.results().failed(task, Texts.describe(e)));
      }
    }
    return members.size();
  }

  private boolean mayHaveRate() {
    try {
      return members.stream().anyMatch(task -> task.permit().hasRate())
          || parts
              .ledger()
              .claims()
              .hasRate(members.stream().map(task -> task.key().task()).toList());
    } catch (LedgerException e) {
      return true;
    }
  }

  private void join(InFlightTask task) {
    task.joinGroup();
    members.add(task);
  }

  private @Nullable InFlightTask next() {
    long now = parts.nanoClock().getAsLong();
    if (members.size() == 1) {
      firstDoneNanos = now;
    }
    if (members.size() >= limit || now - firstDoneNanos > JOIN_NANOS) {
      return null;
    }
    List<InFlightTask> next = parts.waiting().neighbours(first, 1);
    next.forEach(this::join);
    return next.isEmpty() ? null : next.getFirst();
  }

  private void transact(List<InFlightTask> planned, Supplier<@Nullable InFlightTask> more) {
    List<InFlightTask> tasks = new ArrayList<>();
    for (InFlightTask task : planned) {
      if (task.mayStart() && !parts.results().isStopping()) {
        tasks.add(task);
      } else {
        task.permit().cancel();
        report(task, Observation.released(task.key().task(), task.key().attempt()));
      }
    }
    if (tasks.isEmpty()) {
      return;
    }
    try (TaskTransaction transaction = new TaskTransaction(handler, parts.results(), tasks, more)) {
      CompletionAnswer answer = transaction.run(parts.ledger(), session, parts.interceptors());
      if (answer instanceof CompletionAnswer.Committed) {
        transaction.ended(Seen.COMPLETED);
        transaction.tasks().forEach(this::done);
      } else if (transaction.couldNotBegin()
          && answer instanceof CompletionAnswer.Aborted aborted
          && ConnectionFailures.isOutage(aborted.cause())) {
        // Also if the application's pool is exhausted. That is not the fault of these tasks.
        tasks.forEach(task -> report(task, parts.results().noConnection(task, aborted.cause())));
      } else if (transaction.tasks().size() == 1) {
        failedAlone(transaction, answer);
      } else {
        transaction.leave();
        failedTogether(transaction, answer);
      }
    }
  }

  private void failedAlone(TaskTransaction transaction, CompletionAnswer answer) {
    InFlightTask task = transaction.tasks().getFirst();
    if (isDeadlock(answer)
        && parts.sizes().shares(kind)
        && deadlocks.merge(task, 1, Integer::sum) <= FREE_DEADLOCKS
        && (task.claimed().attempt() <= FREE_DEADLOCKS || !mayHaveRate())) {
      // The other transaction in the deadlock may be a group, which holds the locks of many tasks.
      parts.sizes().deadlocked(kind, Integer.MAX_VALUE);
      again.add(List.of(task));
      return;
    }
    Observation seen = transaction.notDone().get(task);
    if (seen == null) {
      seen =
          switch (answer) {
            case CompletionAnswer.Aborted aborted ->
                parts
                    .results()
                    .threw(task, Objects.requireNonNullElse(transaction.thrown(), aborted.cause()));
            case CompletionAnswer.GaveWay gaveWay -> gaveWay(task);
            case CompletionAnswer.Refused refused -> parts.results().failed(task, REFUSED);
            case CompletionAnswer.Committed committed -> throw new IllegalArgumentException();
          };
    }
    transaction.ended(seen.seen());
    report(task, seen);
  }

  private void failedTogether(TaskTransaction transaction, CompletionAnswer answer) {
    List<InFlightTask> tasks = transaction.tasks();
    InFlightTask culprit = transaction.culprit();
    Throwable thrown = transaction.thrown();
    // A batch that mixes tenants is halved instead, so that none postpones another's tasks.
    boolean oneTenant =
        culprit != null
            || tasks.stream().map(task -> task.claimed().tenant()).distinct().count() == 1;
    if (oneTenant && thrown != null && HandlerResults.snoozeIn(thrown) != null) {
      for (InFlightTask task : culprit == null ? tasks : List.of(culprit)) {
        report(task, parts.results().threw(task, thrown));
      }
    } else if (handler instanceof BatchHandler) {
      transaction.notDone().forEach(this::report);
    }
    List<InFlightTask> left = stillHeld(tasks.stream().filter(task -> !task.hasEnded()).toList());
    if (isDeadlock(answer)) {
      parts.sizes().deadlocked(kind, tasks.size());
      left.forEach(task -> again.add(List.of(task)));
    } else if (culprit != null && left.remove(culprit)) {
      again.push(left);
      again.add(List.of(culprit));
    } else if (left.size() < tasks.size()) {
      again.push(left);
    } else {
      again.push(left.subList(left.size() / 2, left.size()));
      again.push(left.subList(0, left.size() / 2));
    }
  }

  /**
   * Asks the ledger which tasks can still be completed, and hands back the others. If one of those
   * is cancelled or done, the ledger says so when it is handed back.
   */
  private List<InFlightTask> stillHeld(List<InFlightTask> tasks) {
    List<RenewAnswer> answers;
    try {
      answers = parts.ledger().attempts().renew(tasks.stream().map(InFlightTask::key).toList());
    } catch (LedgerException e) {
      answers = List.of();
    }
    List<InFlightTask> held = new ArrayList<>();
    for (int i = 0; i < tasks.size(); i++) {
      InFlightTask task = tasks.get(i);
      if (task.isStopped() || (i < answers.size() && answers.get(i) instanceof RenewAnswer.Lost)) {
        report(task, parts.results().failed(task, REFUSED));
      } else if (i < answers.size() && answers.get(i) instanceof RenewAnswer.Renewed) {
        held.add(task);
      } else {
        report(task, released(task, NEIGHBOUR));
      }
    }
    return held;
  }

  private static boolean isDeadlock(CompletionAnswer answer) {
    return answer instanceof CompletionAnswer.Aborted aborted && aborted.deadlock();
  }

  /** The delay is random, because two handlers that cancel each other's task may both roll back. */
  private static Observation gaveWay(InFlightTask task) {
    Duration delay = Duration.ofMillis(ThreadLocalRandom.current().nextLong(MAX_GIVE_WAY_MILLIS));
    return Observation.postponed(task.key().task(), task.key().attempt(), GAVE_WAY, delay);
  }

  private static Observation released(InFlightTask task, String detail) {
    return Observation.of(task.key().task(), task.key().attempt(), Seen.RELEASED, detail);
  }

  private void done(InFlightTask task) {
    if (task.leaveGroup()) {
      parts.completer().marked(task);
    }
  }

  private void report(InFlightTask task, Observation seen) {
    if (task.leaveGroup()) {
      parts.completer().add(task, seen);
    }
  }
}
