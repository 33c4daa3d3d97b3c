package io.escapement.tasks;

import io.escapement.dispatcher.execution.AttemptContext;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.Limits;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.BulkCalls;
import io.escapement.ledger.application.BulkCalls.BulkAnswer;
import io.escapement.ledger.application.NewRequest;
import io.escapement.ledger.application.RequestKey;
import io.escapement.ledger.application.StoredRequest;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One call of {@link Tasks#schedule} or {@link Tasks#scheduleAll}, on the caller's thread. */
final class TaskScheduling {

  /** Of all payloads in one call of {@code scheduleAll}. */
  private static final int MAX_BULK_MIB = 64;

  private record PreparedTask(
      DeclaredKind<?> kind, String id, Record payload, NewRequest request, int bytes) {}

  private final JdbcTasks application;
  private final ConnectionLender lender;
  private final Duration shift;
  private final @Nullable String traceparent;
  private final @Nullable String baggage;

  TaskScheduling(JdbcTasks application, ConnectionLender lender) {
    this.application = application;
    this.lender = lender;
    this.shift = application.timeShift.ahead();
    Tracing tracing = Tracing.ofThread();
    this.traceparent = tracing.traceparent();
    this.baggage = tracing.baggage();
  }

  ScheduledTask schedule(Record task, TaskOptions options) {
    String id = idOf(options);
    TaskNames names = TaskNames.of(application.kind(task.getClass()), id, lender);
    PreparedTask prepared =
        prepare(task, options, id, options.replaces ? names.replacement() : names.key());
    NewRequest request = prepared.request();
    StoredRequest stored =
        options.replaces
            ? replace(request, names)
            : BorrowedCall.run(
                lender,
                "schedule a task of " + request.key().kind(),
                on -> ApplicationCalls.schedule(on, request));
    if (!isNew(stored)) {
      requireSame(prepared, stored);
    }
    return answer(prepared, stored);
  }

  private StoredRequest replace(NewRequest request, TaskNames names) {
    RequestKey key = request.key();
    Arguments.text(
        "id with its kind", key.eventId(), Limits.ID_BYTES - ConnectionTasks.SUFFIX_LENGTH);
    List<RequestKey> others =
        names.besides(key).stream().filter(other -> runningHere(other).isEmpty()).toList();
    return BorrowedCall.run(
        lender,
        "replace a task of " + key.kind(),
        on -> ApplicationCalls.replace(on, request, runningHere(key), others));
  }

  List<ScheduledTask> scheduleAll(List<NewTask> tasks) {
    if (tasks.isEmpty()) {
      return List.of();
    }
    List<PreparedTask> prepared = prepareAll(tasks);
    List<NewRequest> requests = prepared.stream().map(PreparedTask::request).toList();
    List<byte @Nullable []> same = new ArrayList<>();
    requests.forEach(request -> same.add(null));
    // The ledger compares bytes, and stores nothing if some differ. If they are the same data, the
    // second round tells it so. A third is needed only if an id was replaced in between.
    while (true) {
      List<BulkAnswer> answers =
          BorrowedCall.run(lender, "schedule tasks", on -> BulkCalls.schedule(on, requests, same));
      if (answers.stream().noneMatch(BulkAnswer::differs)) {
        return IntStream.range(0, answers.size())
            .mapToObj(i -> answer(prepared.get(i), answers.get(i).stored()))
            .toList();
      }
      for (int i = 0; i < answers.size(); i++) {
        if (answers.get(i).differs()) {
          requireSame(prepared.get(i), answers.get(i).stored());
          same.set(i, answers.get(i).stored().data());
        }
      }
    }
  }

  private List<PreparedTask> prepareAll(List<NewTask> tasks) {
    if (tasks.size() > BulkCalls.MAX_REQUESTS) {
      throw new IllegalArgumentException(
          "scheduleAll takes at most %d tasks, not %d; split the list"
              .formatted(BulkCalls.MAX_REQUESTS, tasks.size()));
    }
    List<String> ids = new ArrayList<>(tasks.size());
    Map<DeclaredKind<?>, List<String>> idsByKind = new HashMap<>();
    for (NewTask task : tasks) {
      if (task.options().replaces) {
        throw new IllegalArgumentException("scheduleAll replaces no task; call replace for it");
      }
      ids.add(idOf(task.options()));
      idsByKind
          .computeIfAbsent(application.kind(task.task().getClass()), kind -> new ArrayList<>())
          .add(ids.getLast());
    }
    Map<List<?>, RequestKey> keys = new HashMap<>();
    idsByKind.forEach(
        (kind, some) ->
            TaskNames.ofAll(kind, some, lender)
                .forEach((id, names) -> keys.put(List.of(kind.type(), id), names.key())));
    List<PreparedTask> prepared = new ArrayList<>(tasks.size());
    long bytes = 0;
    for (NewTask task : tasks) {
      String id = ids.get(prepared.size());
      RequestKey key = Objects.requireNonNull(keys.get(List.of(task.task().getClass(), id)));
      prepared.add(prepare(task.task(), task.options(), id, key));
      bytes += prepared.getLast().bytes();
      if (bytes > MAX_BULK_MIB << 20) {
        throw new IllegalArgumentException(
            "scheduleAll takes at most %d MiB of payloads; split the list".formatted(MAX_BULK_MIB));
      }
    }
    return prepared;
  }

  private static String idOf(TaskOptions options) {
    return options.id == null ? UUID.randomUUID().toString() : options.id;
  }

  private PreparedTask prepare(Record task, TaskOptions options, String id, RequestKey key) {
    DeclaredKind<?> kind = application.kind(task.getClass());
    byte[] json = kind.write(task, lender);
    // Otherwise all runs of a handler that replaces itself would be one endless trace.
    boolean newTrace = options.replaces && !runningHere(key).isEmpty();
    NewRequest request =
        new NewRequest(
            key,
            new String(json, StandardCharsets.UTF_8),
            Objects.requireNonNullElseGet(options.tenant, application::currentTenant),
            options.subject,
            ConnectionTasks.shifted(options.due, shift),
            ConnectionTasks.shifted(options.expires, shift),
            newTrace ? null : traceparent,
            baggage);
    return new PreparedTask(kind, id, task, request, json.length);
  }

  private static void requireSame(PreparedTask task, StoredRequest known) {
    RequestKey key = task.request().key();
    String other = difference(task, known);
    if (other != null) {
      String fix;
      if (!known.tenant().equals(task.request().tenant())) {
        // Replacing would cancel the other tenant's task.
        fix = "tenants share the ids, so make the tenant part of the id";
      } else if (whyNothingFollows(TaskStatus.stateOf(known), key) == null) {
        fix = "use another id";
      } else {
        fix = "use another id, or call Tasks.replace";
      }
      throw new TaskConflictException(
          "the task %s is known with %s; %s".formatted(key.eventId(), other, fix));
    }
  }

  private ScheduledTask answer(PreparedTask task, StoredRequest stored) {
    TaskStatus<?> status = new TaskStatus<Record>(task.kind(), task.id(), stored, shift);
    String dropped = whyNothingFollows(status.state(), task.request().key());
    if (dropped != null) {
      application.droppedWork.log(task.request().key(), dropped);
    }
    return new ScheduledTask(status, isNew(stored));
  }

  private static boolean isNew(StoredRequest stored) {
    return stored.state().equals("NEW");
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

  private static @Nullable String difference(PreparedTask task, StoredRequest stored) {
    NewRequest request = task.request();
    if (!stored.kind().equals(request.key().kind())) {
      return "another kind";
    }
    if (!stored.tenant().equals(request.tenant())) {
      return "another tenant";
    }
    if (!Objects.equals(stored.subject(), request.subject())) {
      return "another subject";
    }
    return stored.data() != null && task.kind().payloads.isSame(task.payload(), stored.data())
        ? null
        : "other data";
  }
}
