package io.escapement.dispatcher.execution;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.PreparingHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.TransactionalWork;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Calls a transactional handler for some tasks in one transaction, and notes how far it came. It
 * stops at the first task that is not done. Used once, by one thread.
 */
final class TaskTransaction implements AutoCloseable {

  /** Forces a rollback when the handler returns a result other than done. */
  private static final class NotDone extends Exception {
    private static final long serialVersionUID = 1L;

    NotDone() {
      super("a task is not done", null, false, false);
    }
  }

  private final TransactionalHandler handler;
  private final HandlerResults results;
  private final Supplier<@Nullable InFlightTask> more;
  private final List<InFlightTask> tasks;
  private final Map<InFlightTask, Observation> notDone = new LinkedHashMap<>();

  /** The tasks whose cancellation or lost lease interrupts this thread. */
  private volatile List<InFlightTask> running = List.of();

  private boolean begun;
  private @Nullable AttemptContext context;

  /**
   * The first task's context while interceptors run in it. It stays open around the contexts of
   * further tasks, because the interceptors may have opened a span inside it.
   */
  private @Nullable AttemptContext outer;

  private Map<String, String> mdcOfInterceptors = Map.of();
  private @Nullable InFlightTask culprit;
  private @Nullable Throwable thrown;

  /**
   * Creates a transaction that has not begun.
   *
   * @param more asked for a further task when all are done, unless the handler takes batches
   */
  TaskTransaction(
      TransactionalHandler handler,
      HandlerResults results,
      List<InFlightTask> tasks,
      Supplier<@Nullable InFlightTask> more) {
    this.handler = handler;
    this.results = results;
    this.tasks = new ArrayList<>(tasks);
    this.more = more;
  }

  CompletionAnswer run(DispatchLedger ledger, HandlerSession session, Interceptors interceptors) {
    try {
      enter(handler instanceof BatchHandler ? tasks : List.of(tasks.getFirst()));
      return interceptors.isEmpty()
          ? transact(ledger, session)
          : transactWithin(interceptors, ledger, session);
    } catch (Throwable e) {
      thrown = e;
      return new CompletionAnswer.Aborted(e, false);
    }
  }

  private CompletionAnswer transactWithin(
      Interceptors interceptors, DispatchLedger ledger, HandlerSession session) throws Exception {
    AttemptContext first = Objects.requireNonNull(context);
    Map<String, String> ownMdc = mdc();
    return interceptors.call(
        tasks.getFirst().taskFor(handler),
        () -> {
          outer = first;
          mdcOfInterceptors = mdc();
          mdcOfInterceptors.entrySet().removeAll(ownMdc.entrySet());
          try {
            CompletionAnswer answer = transact(ledger, session);
            if (answer instanceof CompletionAnswer.Committed) {
              ended(Seen.COMPLETED);
            }
            return answer;
          } finally {
            if (!first.equals(context)) {
              closeInnerContext();
              context = first;
            }
            outer = null;
          }
        },
        answer ->
            answer instanceof CompletionAnswer.Aborted aborted && notDone.isEmpty()
                ? Objects.requireNonNullElse(thrown, aborted.cause())
                : null);
  }

  private static Map<String, String> mdc() {
    return Objects.requireNonNullElseGet(MDC.getCopyOfContextMap(), HashMap::new);
  }

  private CompletionAnswer transact(DispatchLedger ledger, HandlerSession session)
      throws Exception {
    TransactionalWork work = work();
    return ledger
        .transactions()
        .complete(
            tasks.getFirst().claimed().timeout(),
            tasks.getLast().claimed().claimedAt(),
            session,
            handler instanceof ManagedHandler managed ? managed.transactions() : null,
            () -> running.stream().anyMatch(InFlightTask::isStopped),
            connection -> {
              begun = true;
              try {
                return work.run(connection);
              } catch (NotDone e) {
                throw e;
              } catch (Throwable e) {
                thrown = e;
                throw e;
              }
            });
  }

  /** Runs the steps before the transaction, and returns the work to do inside it. */
  private TransactionalWork work() throws Exception {
    InFlightTask first = tasks.getFirst();
    if (handler instanceof BatchHandler batch) {
      excuseIfShared();
      return connection -> {
        return done(
            tasks,
            batch.handleBatch(tasks.stream().map(t -> t.taskFor(batch)).toList(), connection));
      };
    }
    if (handler instanceof PreparingHandler preparing) {
      PreparingHandler.Prepared prepared = preparing.prepare(first.taskFor(handler));
      return connection -> List.of(done(first, prepared.write(connection)));
    }
    return this::oneAfterTheOther;
  }

  private List<Observation> oneAfterTheOther(Connection connection) throws Exception {
    List<Observation> done = new ArrayList<>();
    for (int i = 0; i < tasks.size(); i++) {
      InFlightTask task = tasks.get(i);
      culprit = task;
      if (i > 0) {
        ended(Seen.COMPLETED);
        enter(List.of(task));
      }
      done.add(done(task, handler.handle(task.taskFor(handler), connection)));
      culprit = null;
      InFlightTask next = i == tasks.size() - 1 ? more.get() : null;
      if (next != null) {
        tasks.add(next);
      }
    }
    excuseIfShared();
    return done;
  }

  /** The next step runs for all tasks together, so no single task is blamed if it hangs. */
  private void excuseIfShared() {
    if (tasks.size() > 1) {
      running.forEach(InFlightTask::excuse);
    }
  }

  private Observation done(InFlightTask task, @Nullable HandlerResult result) throws NotDone {
    Observation seen = results.returned(task, result);
    if (seen.seen() != Seen.COMPLETED) {
      notDone.put(task, seen);
      throw new NotDone();
    }
    return seen.about(task.claimed());
  }

  private List<Observation> done(List<InFlightTask> batch, List<HandlerResult> returned)
      throws NotDone {
    if (returned.size() != batch.size()) {
      throw new IllegalStateException(
          "the handler returned %d results for %d tasks; return one for each task"
              .formatted(returned.size(), batch.size()));
    }
    List<Observation> all = new ArrayList<>();
    for (HandlerResult result : returned) {
      InFlightTask task = batch.get(all.size());
      Observation seen = results.returned(task, result);
      if (seen.seen() != Seen.COMPLETED) {
        notDone.put(task, seen);
      }
      all.add(seen.about(task.claimed()));
    }
    if (!notDone.isEmpty()) {
      throw new NotDone();
    }
    return all;
  }

  private void enter(List<InFlightTask> next) throws InterruptedException {
    leave();
    running = List.copyOf(next);
    for (InFlightTask task : next) {
      // Check for a stop too, because leave() may have cleared the interrupt that the stop sent.
      if (!task.startHandler() || results.isStopping()) {
        throw new InterruptedException("stopped before the handler was called");
      }
    }
    context = new AttemptContext(next.stream().map(InFlightTask::claimed).toList());
    mdcOfInterceptors.forEach(MDC::put);
  }

  /** Notes in the span of the last task how its attempt has ended. */
  void ended(Seen seen) {
    if (context != null) {
      context.ended(seen);
    }
  }

  /** All tasks of the transaction, whether or not the handler was called for them. */
  List<InFlightTask> tasks() {
    return tasks;
  }

  /**
   * Whether the transaction failed before the handler was called, such as for lack of a connection.
   */
  boolean couldNotBegin() {
    return !begun && thrown == null;
  }

  /** The handler's results other than done. */
  Map<InFlightTask, Observation> notDone() {
    return notDone;
  }

  /** The task that was running when the transaction failed; null if there was no such task. */
  @Nullable InFlightTask culprit() {
    return culprit;
  }

  /** What the handler threw; null if nothing. */
  @Nullable Throwable thrown() {
    return thrown;
  }

  @Override
  public void close() {
    leave();
  }

  /** From now on, no task interrupts this thread. */
  void leave() {
    running.forEach(InFlightTask::pauseHandler);
    running = List.of();
    closeInnerContext();
  }

  private void closeInnerContext() {
    if (context != null && !context.equals(outer)) {
      context.close();
    } else if (context != null) {
      MDC.clear();
    }
    context = null;
  }
}
