package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.application.ListCalls;
import io.escapement.ledger.application.ListCalls.ListedRequest;
import io.escapement.ledger.application.ListCalls.OwnFilter;
import io.escapement.ledger.application.ListCalls.OwnPage;
import io.escapement.tasks.TaskStatus.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** {@link Tasks#list}. */
final class TaskListing {

  private static final Set<State> ENDED = Set.of(State.DONE, State.FAILED, State.CANCELLED);

  private TaskListing() {}

  static <T extends Record> TaskList<T> list(
      JdbcTasks application, ConnectionLender lender, TaskQuery<T> query) {
    Map<String, DeclaredKind<? extends T>> kinds = new HashMap<>();
    for (Class<? extends T> type : query.records) {
      DeclaredKind<? extends T> kind = application.kind(type);
      kind.names().forEach(name -> kinds.putIfAbsent(name, kind));
    }
    OwnFilter filter =
        new OwnFilter(
            application.source(),
            query.allKinds ? null : List.copyOf(kinds.keySet()),
            query.states.stream().map(Enum::name).toList(),
            query.tenant,
            query.subject);
    Duration shift = application.timeShift.ahead();
    List<TaskStatus<T>> tasks = new ArrayList<>();
    String next = query.after;
    do {
      String after = next;
      OwnPage page =
          BorrowedCall.run(
              lender, "list tasks", on -> ListCalls.page(on, filter, after, query.limit));
      for (ListedRequest request : page.requests()) {
        String name = request.stored().kind();
        String id = TaskNames.id(name, request.eventId());
        tasks.add(new TaskStatus<>(kinds.get(name), id, request.stored(), shift));
      }
      Set.copyOf(kinds.values()).forEach(kind -> removeReplaced(tasks, kind, lender));
      next = page.next();
    } while (tasks.isEmpty() && next != null);
    return new TaskList<>(List.copyOf(tasks), next == null ? null : cursor(next));
  }

  /** Removes the ended tasks of former names whose ids now mean tasks of a later name. */
  private static void removeReplaced(
      List<? extends TaskStatus<?>> tasks, DeclaredKind<?> kind, ConnectionLender lender) {
    Predicate<TaskStatus<?>> isOld =
        task -> kind.formerNames().contains(task.kind()) && ENDED.contains(task.state());
    List<String> ids = tasks.stream().filter(isOld).map(TaskStatus::id).toList();
    if (!ids.isEmpty()) {
      Map<String, TaskNames> names = TaskNames.ofAll(kind, ids, lender);
      tasks.removeIf(
          isOld.and(
              task ->
                  !Objects.requireNonNull(names.get(task.id())).key().kind().equals(task.kind())));
    }
  }

  private static String cursor(String position) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(position.getBytes(UTF_8));
  }

  /** The reverse of {@link #cursor}. Cursors come back from browsers, so it may be any text. */
  static String position(String cursor) {
    String position;
    try {
      position = new String(Base64.getUrlDecoder().decode(cursor), UTF_8);
    } catch (IllegalArgumentException notBase64) {
      position = "";
    }
    if (!position.contains("/") || position.contains("\0") || !cursor(position).equals(cursor)) {
      throw new IllegalArgumentException(
          "the cursor is not from Tasks.list; pass a page's next(), or null for the first page");
    }
    return position;
  }
}
