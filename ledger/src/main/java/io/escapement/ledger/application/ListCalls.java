package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists an application's tasks, in the transaction of its connection. */
public final class ListCalls {

  /** Which tasks of a source to list. Null matches any value. */
  public record OwnFilter(
      String source,
      @Nullable List<String> kinds,
      @Nullable List<String> states,
      @Nullable String tenant,
      @Nullable String subject) {}

  /** A request under the id that the application has given it, which is {@code KIND/ID}. */
  public record ListedRequest(String eventId, StoredRequest stored) {}

  /**
   * A page, which may be short or empty although more tasks match.
   *
   * @param next where the search continues; null if it has reached the end
   */
  public record OwnPage(List<ListedRequest> requests, @Nullable String next) {}

  private record ListRow(@Nullable ListedRequest request, @Nullable String next) {}

  private ListCalls() {}

  /**
   * Reads one page with one statement.
   *
   * @param after {@link OwnPage#next} of the page before; null for the first
   */
  public static OwnPage page(
      Connection connection, OwnFilter filter, @Nullable String after, int limit)
      throws SQLException {
    List<ListRow> rows =
        Sql.list(
            connection,
            ListRow.class,
            """
            select id, state, due_at, tenant, kind, subject, data, attempts, failure, next_page
            from escapement.internal_list_tasks(?, ?, ?, ?::text, ?::text, ?::text, ?)""",
            filter.source(),
            Sql.array("text", filter.kinds()),
            Sql.array("text", filter.states()),
            filter.tenant(),
            filter.subject(),
            after,
            limit);
    List<ListedRequest> requests = new ArrayList<>();
    for (ListRow row : rows) {
      if (row.request() != null) {
        requests.add(row.request());
      }
    }
    return new OwnPage(requests, rows.isEmpty() ? null : rows.getLast().next());
  }
}
