package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.application.ListCalls;
import io.escapement.ledger.application.ListCalls.ListedRequest;
import io.escapement.ledger.application.ListCalls.OwnFilter;
import io.escapement.ledger.application.ListCalls.OwnPage;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** {@link Tasks#list}. */
final class TaskListing {

  private TaskListing() {}

  static <T extends Record> TaskList<T> list(
      JdbcTasks application, ConnectionLender lender, TaskQuery<T> query) {
    Map<String, DeclaredKind<? extends T>> kinds = new HashMap<>();
    for (Class<? extends T> type : query.records) {
      DeclaredKind<? extends T> kind = application.kind(type);
      TaskNames.of(kind).forEach(name -> kinds.putIfAbsent(name, kind));
    }
    OwnFilter filter =
        new OwnFilter(
            application.source(),
            query.allKinds ? null : List.copyOf(kinds.keySet()),
            query.states.stream().map(Enum::name).toList(),
            query.tenant,
            query.subject);
    OwnPage page = BorrowedCall.run(lender, "list tasks", on -> firstWithTasks(on, filter, query));
    Duration shift = application.timeShift.ahead();
    List<TaskStatus<T>> tasks = new ArrayList<>();
    for (ListedRequest request : page.requests()) {
      String name = request.stored().kind();
      String id = TaskNames.id(name, request.eventId());
      tasks.add(new TaskStatus<>(kinds.get(name), id, request.stored(), shift));
    }
    return new TaskList<>(List.copyOf(tasks), page.next() == null ? null : cursor(page.next()));
  }

  private static OwnPage firstWithTasks(Connection connection, OwnFilter filter, TaskQuery<?> query)
      throws SQLException {
    OwnPage page = ListCalls.page(connection, filter, query.after, query.limit);
    while (page.requests().isEmpty() && page.next() != null) {
      page = ListCalls.page(connection, filter, page.next(), query.limit);
    }
    return page;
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
