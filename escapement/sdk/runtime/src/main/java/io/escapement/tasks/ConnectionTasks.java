package io.escapement.tasks;

import io.escapement.dispatcher.BundledJson;
import io.escapement.dispatcher.execution.AttemptContext;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Sql;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.LedgerTime;
import io.escapement.ledger.application.NewRequest;
import io.escapement.ledger.application.RequestKey;
import io.escapement.ledger.application.StoredRequest;
import io.escapement.ledger.application.StoredResult;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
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

  ConnectionTasks(JdbcTasks application, ConnectionLender lender) {
    this.application = application;
    this.lender = lender;
  }

  @Override
  public ScheduledTask schedule(Record task, TaskOptions options) {
    DeclaredKind<?> kind = application.kind(task.getClass());
    String id = options.id == null ? UUID.randomUUID().toString() : options.id;
    byte[] json = kind.write(task);
    Duration shift = application.timeShift.ahead();
    Tracing tracing = Tracing.ofThread();
    RequestKey key = key(kind, id);
    // Otherwise all runs of a handler that replaces itself would be one endless trace.
    boolean newTrace = options.replaces && !runningHere(key).isEmpty();
    NewRequest request =
        new NewRequest(
            key,
            new String(json, StandardCharsets.UTF_8),
            Objects.requireNonNullElse(options.tenant, application.tenant),
            options.subject,
            shifted(options.due, shift),
            shifted(options.expires, shift),
            newTrace ? null : tracing.traceparent(),
            tracing.baggage());
    StoredRequest stored =
        options.replaces
            ? replaceRequest(kind, request)
            : call("schedule", kind, on -> ApplicationCalls.schedule(on, request));
    if (stored.state().equals("NEW")) {
      return new ScheduledTask(
          new TaskStatus<>(kind, id, TaskStatus.State.SCHEDULED, stored, shift), true);
    }
    TaskStatus<?> known = status(kind, id, stored);
    String dropped = whyNothingFollows(known.state(), request.key());
    String other = difference(kind, request, json, stored);
    if (other != null) {
      throw new TaskConflictException(
          "the task %s is known with %s; use another id%s"
              .formatted(
                  request.key().eventId(),
                  other,
                  dropped == null ? "" : ", or call Tasks.replace"));
    }
    if (dropped != null) {
      application.droppedWork.log(request.key(), dropped);
    }
    return new ScheduledTask(known, false);
  }

  private StoredRequest replaceRequest(DeclaredKind<?> kind, NewRequest request) {
    Arguments.text("id with its kind", request.key().eventId(), Limits.ID_BYTES - SUFFIX_LENGTH);
    return call(
        "replace", kind, on -> ApplicationCalls.replace(on, request, runningHere(request.key())));
  }

  /** Why scheduling a known id starts no work; null if the known task can still do the work. */
  private static @Nullable String whyNothingFollows(TaskStatus.State state, RequestKey key) {
    return switch (state) {
      case DONE -> "is done";
      case FAILED -> "has failed";
      case CANCELLED -> "was cancelled";
      case RUNNING -> runningHere(key).isEmpty() ? null : "is the one that this handler runs";
      case SCHEDULED, UNKNOWN, QUARANTINED -> null;
    };
  }

  /** The ledger's ids of the tasks that this thread runs under an id. */
  private static List<String> runningHere(RequestKey key) {
    String reused = key.eventId() + "~";
    return AttemptContext.currentTasks().stream()
        .filter(task -> task.namespace().equals(key.source()))
        .map(ClaimedTask::id)
        .filter(id -> id.equals(key.eventId()) || id.startsWith(reused))
        .toList();
  }

  private static @Nullable String difference(
      DeclaredKind<?> kind, NewRequest request, byte[] json, StoredRequest stored) {
    if (!stored.kind().equals(kind.name())) {
      return "another kind";
    }
    if (!stored.tenant().equals(request.tenant())) {
      return "another tenant";
    }
    if (!Objects.equals(stored.subject(), request.subject())) {
      return "another subject";
    }
    return stored.data() != null && sameData(kind, json, stored.data()) ? null : "other data";
  }

  /**
   * Compares as JSON trees and as records. Trees ignore the order of members. Records also ignore
   * the order in sets, but compare arrays by identity.
   */
  private static boolean sameData(DeclaredKind<?> kind, byte[] one, byte[] other) {
    try {
      return Arrays.equals(one, other)
          || BundledJson.same(one, other)
          || kind.read(one).equals(kind.read(other));
    } catch (IOException | UnreadablePayloadException e) {
      return false;
    }
  }

  @Override
  public Cancellation cancel(Class<? extends Record> type, Object id) {
    DeclaredKind<?> kind = application.kind(type);
    RequestKey key = key(kind, Arguments.id(id));
    return Cancellation.valueOf(call("cancel", kind, on -> ApplicationCalls.cancel(on, key)));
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
    RequestKey key = key(kind, Arguments.id(id));
    return Rescheduling.valueOf(
        call("reschedule", kind, on -> ApplicationCalls.reschedule(on, key, due)));
  }

  @Override
  public <T extends Record> Optional<TaskStatus<T>> find(Class<T> type, Object id) {
    DeclaredKind<T> kind = application.kind(type);
    String text = Arguments.id(id);
    RequestKey key = key(kind, text);
    return call("find", kind, on -> ApplicationCalls.find(on, key))
        .map(stored -> status(kind, text, stored));
  }

  @Override
  public <R> Optional<R> result(Class<? extends Record> type, Object id, Class<R> as) {
    DeclaredKind<?> kind = application.kind(type);
    RequestKey key = key(kind, Arguments.id(id));
    return call("read the result of", kind, on -> ApplicationCalls.result(on, key, false))
        .flatMap(stored -> kind.readResult(stored.result(), as));
  }

  @Override
  public <R> Optional<R> awaitResult(
      Class<? extends Record> type, Object id, Class<R> as, Duration timeout)
      throws InterruptedException, TimeoutException {
    DeclaredKind<?> kind = application.kind(type);
    RequestKey key = key(kind, Arguments.id(id));
    long startNanos = System.nanoTime();
    for (Duration pause = FIRST_PAUSE; ; pause = shorter(pause.multipliedBy(2), LONGEST_PAUSE)) {
      StoredResult stored = poll(kind, key);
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
      Thread.sleep(shorter(pause, left));
    }
  }

  private @Nullable StoredResult poll(DeclaredKind<?> kind, RequestKey key)
      throws InterruptedException {
    try {
      return call("wait for", kind, on -> ApplicationCalls.result(on, key, true)).orElse(null);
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

  private <T extends Record> TaskStatus<T> status(
      DeclaredKind<T> kind, String id, StoredRequest stored) {
    return new TaskStatus<>(
        kind, id, TaskStatus.State.valueOf(stored.state()), stored, application.timeShift.ahead());
  }

  private RequestKey key(DeclaredKind<?> kind, String id) {
    String eventId = Arguments.text("id with its kind", kind.name() + "/" + id, Limits.ID_BYTES);
    return new RequestKey(application.source(), eventId, kind.name());
  }

  static LedgerTime shifted(LedgerTime time, Duration shift) {
    return time.instant() == null ? time : new LedgerTime(time.instant().minus(shift), null);
  }

  private <R> R call(String verb, DeclaredKind<?> kind, Sql.Statements<R> call) {
    return BorrowedCall.run(lender, verb + " a task of " + kind.name(), call);
  }
}
