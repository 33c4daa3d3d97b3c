package io.escapement.tasks;

import io.escapement.dispatcher.BundledJson;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Sql;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.LedgerTime;
import io.escapement.ledger.application.NewRequest;
import io.escapement.ledger.application.RequestKey;
import io.escapement.ledger.application.StoredRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** {@link Tasks} on borrowed connections. */
final class ConnectionTasks implements Tasks {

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
    NewRequest request =
        new NewRequest(
            key(kind, id),
            new String(json, StandardCharsets.UTF_8),
            Objects.requireNonNullElse(options.tenant, application.tenant),
            options.subject,
            shifted(options.due, shift),
            shifted(options.expires, shift),
            tracing.traceparent(),
            tracing.baggage());
    StoredRequest stored = call("schedule", kind, on -> ApplicationCalls.schedule(on, request));
    if (stored.state().equals("NEW")) {
      return new ScheduledTask(
          new TaskStatus<>(kind, id, TaskStatus.State.SCHEDULED, stored, shift), true);
    }
    String other = difference(kind, request, json, stored);
    if (other != null) {
      throw new TaskConflictException(
          "the task %s is known with %s; use another id".formatted(request.key().eventId(), other));
    }
    return new ScheduledTask(status(kind, id, stored), false);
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

  /** Trees ignore the order of members; records ignore that of sets, but not arrays' identity. */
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

  private <T extends Record> TaskStatus<T> status(
      DeclaredKind<T> kind, String id, StoredRequest stored) {
    return new TaskStatus<>(
        kind, id, TaskStatus.State.valueOf(stored.state()), stored, application.timeShift.ahead());
  }

  private RequestKey key(DeclaredKind<?> kind, String id) {
    String eventId = Arguments.text("id with its kind", kind.name() + "/" + id, Limits.ID_BYTES);
    return new RequestKey(application.source(), eventId, kind.name());
  }

  private static LedgerTime shifted(LedgerTime time, Duration shift) {
    return time.instant() == null ? time : new LedgerTime(time.instant().minus(shift), null);
  }

  private <R> R call(String verb, DeclaredKind<?> kind, Sql.Statements<R> call) {
    return BorrowedCall.run(lender, verb + " a task of " + kind.name(), call);
  }
}
