package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Schedules many requests of an application, in the transaction of its connection. */
public final class BulkCalls {

  /** Of one call. The ledger checks it too. */
  public static final int MAX_REQUESTS = 10_000;

  /**
   * What is stored for a request. It has data only if it differs.
   *
   * @param differs whether it is known with another kind, tenant or subject, or with other bytes
   */
  public record BulkAnswer(boolean differs, StoredRequest stored) {}

  private BulkCalls() {}

  /**
   * Enqueues the requests whose identities are not known, or none if an answer differs. It is one
   * statement, and answers in the order of the requests.
   *
   * @param requests at least one. All get the source and the trace of the first
   * @param same for each request, null or other bytes that count as its data
   */
  public static List<BulkAnswer> schedule(
      Connection connection, List<NewRequest> requests, List<byte @Nullable []> same)
      throws SQLException {
    NewRequest first = requests.getFirst();
    return Sql.list(
        connection,
        BulkAnswer.class,
        """
        select differs, state, due_at, tenant, kind, subject, data, attempts, failure
        from escapement.internal_schedule_tasks(?, ?, ?, ?, ?, ?, ?::timestamptz[], ?::interval[],
          ?::timestamptz[], ?::interval[], ?::text, ?::text, ?)
        order by ord""",
        first.key().source(),
        texts(requests, request -> request.key().eventId()),
        texts(requests, request -> request.key().kind()),
        texts(requests, NewRequest::json),
        texts(requests, NewRequest::tenant),
        texts(requests, NewRequest::subject),
        texts(requests, request -> request.due().instant()),
        texts(requests, request -> request.due().offset()),
        texts(requests, request -> request.expires().instant()),
        texts(requests, request -> request.expires().offset()),
        first.traceparent(),
        first.baggage(),
        Sql.array("bytea", same));
  }

  /** Instants and durations are written in ISO 8601. */
  private static Sql.SqlArray texts(
      List<NewRequest> requests, Function<NewRequest, @Nullable Object> field) {
    List<@Nullable String> texts = new ArrayList<>(requests.size());
    for (NewRequest request : requests) {
      texts.add(Objects.toString(field.apply(request), null));
    }
    return Sql.array("text", texts);
  }
}
