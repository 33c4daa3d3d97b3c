package io.escapement.tasks;

import io.escapement.ledger.Sql;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.LedgerTime;
import io.escapement.ledger.application.RequestKey;
import io.escapement.ledger.application.StoredResult;
import io.escapement.ledger.wake.TaskEnds;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@link Tasks} on borrowed connections. */
final class ConnectionTasks implements Tasks {

  /** Of the suffix that internal_replace_task() gives a reused id; it begins with a tilde. */
  static final int SUFFIX_LENGTH = 16;

  private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);
  private static final List<String> WITHOUT_RESULT =
      List.of("FAILED", "CANCELLED", "QUARANTINED", "PARKED");

  private final JdbcTasks application;
  private final ConnectionLender lender;

  /** The lender's only connection; null if it has others. */
  private final @Nullable Connection only;

  ConnectionTasks(JdbcTasks application, ConnectionLender lender, @Nullable Connection only) {
    this.only = only;
    this.application = application;
    this.lender = lender;
  }

  @Override
  public ScheduledTask schedule(Record task, TaskOptions options) {
    return new TaskScheduling(application, lender).schedule(task, options);
  }

  @Override
  public List<ScheduledTask> scheduleAll(List<NewTask> tasks) {
    return new TaskScheduling(application, lender).scheduleAll(tasks);
  }

  @Override
  public Cancellation cancel(Class<? extends Record> type, Object id) {
    DeclaredKind<?> kind = application.kind(type);
    TaskNames names = TaskNames.of(kind, Arguments.id(id), lender);
    return Cancellation.valueOf(
        call(
            "cancel",
            kind,
            on -> {
              // In the order of replace, so that the two can't deadlock.
              for (RequestKey other : names.besides(names.key())) {
                var _ = ApplicationCalls.cancel(on, other);
              }
              return ApplicationCalls.cancel(on, names.key());
            }));
  }

  @Override
  public Rescheduling reschedule(Class<? extends Record> type, Object id, Duration delay) {
    return move(type, id, Arguments.time(delay));
  }

  @Override
  public Rescheduling reschedule(Class<? extends Record> type, Object id, Instant dueAt) {
    return move(type, id, shifted(Arguments.time(dueAt), application.timeShift.ahead()));
  }

  private Rescheduling move(Class<? extends Record> type, Object id, LedgerTime due) {
    DeclaredKind<?> kind = application.kind(type);
    RequestKey key = TaskNames.of(kind, Arguments.id(id), lender).key();
    return Rescheduling.valueOf(
        call("reschedule", kind, on -> ApplicationCalls.reschedule(on, key, due)));
  }

  @Override
  public <T extends Record> Optional<TaskStatus<T>> find(Class<T> type, Object id) {
    DeclaredKind<T> kind = application.kind(type);
    String text = Arguments.id(id);
    RequestKey key = TaskNames.of(kind, text, lender).key();
    return call("find", kind, on -> ApplicationCalls.find(on, key))
        .map(stored -> new TaskStatus<>(kind, text, stored, application.timeShift.ahead()));
  }

  @Override
  public <T extends Record> TaskList<T> list(TaskQuery<T> query) {
    return TaskListing.list(application, lender, query);
  }

  @Override
  public <R> Optional<R> result(Class<? extends Record> type, Object id, Class<R> as) {
    DeclaredKind<?> kind = application.kind(type);
    RequestKey key = TaskNames.of(kind, Arguments.id(id), lender).key();
    return call("read the result of", kind, on -> ApplicationCalls.result(on, key, false))
        .flatMap(stored -> kind.readResult(stored.result(), as));
  }

  @Override
  public <R> Optional<R> awaitResult(
      Class<? extends Record> type, Object id, Class<R> as, Duration timeout)
      throws InterruptedException, TimeoutException {
    DeclaredKind<?> kind = application.kind(type);
    String text = Arguments.id(id);
    long startNanos = System.nanoTime();
    try (TaskEnds ends = new TaskEnds()) {
      for (Duration pause = FIRST_PAUSE; ; pause = shorter(pause.multipliedBy(2), LONGEST_PAUSE)) {
        // Each time, because the request may yet arrive under a former name.
        RequestKey key = interruptibly(() -> TaskNames.of(kind, text, lender).key());
        ends.watch(key.source(), key.eventId());
        StoredResult stored =
            interruptibly(
                    () -> call("wait for", kind, on -> ApplicationCalls.result(on, key, true)))
                .orElse(null);
        if (stored != null && stored.state().equals("DONE")) {
          return kind.readResult(stored.result(), as);
        }
        if (stored != null && WITHOUT_RESULT.contains(stored.state())) {
          throw new TaskException(describe(key, stored), null);
        }
        Duration left = timeout.minusNanos(System.nanoTime() - startNanos);
        if (!left.isPositive()) {
          throw new TimeoutException("after " + timeout + ", " + describe(key, stored));
        }
        if (only != null && pause.equals(FIRST_PAUSE)) {
          ends.listenOn(only); // the short first pause covers an end just before this
        }
        ends.pause(shorter(pause, left));
      }
    }
  }

  private static <R> R interruptibly(Supplier<R> call) throws InterruptedException {
    try {
      return call.get();
    } catch (TaskException e) {
      // Pools, and the sockets of virtual threads, report an interrupt as an SQLException.
      if (Thread.interrupted()) {
        throw (InterruptedException) new InterruptedException().initCause(e);
      }
      throw e;
    }
  }

  private static String describe(RequestKey key, @Nullable StoredResult stored) {
    String task = "the task " + key.eventId();
    if (stored == null) {
      return task + " is not known";
    }
    String failure = Objects.requireNonNullElse(stored.failure(), "");
    return task
        + " is "
        + stored.state()
        + failure.lines().findFirst().map(line -> "; its last failure: " + line).orElse("");
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  static LedgerTime shifted(LedgerTime time, Duration shift) {
    return time.instant() == null ? time : new LedgerTime(time.instant().minus(shift), null);
  }

  private <R> R call(String verb, DeclaredKind<?> kind, Sql.Statements<R> call) {
    return BorrowedCall.run(lender, verb + " a task of " + kind.name(), call);
  }
}
