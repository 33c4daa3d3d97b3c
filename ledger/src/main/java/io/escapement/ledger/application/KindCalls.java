package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;

/** What an application asks about its kinds. Each call is one statement. */
public final class KindCalls {

  public static final String QUEUES =
      "select kind, queue, is_current, retired from escapement.internal_kind_queues(?)";

  /**
   * The names of a renamed kind for one id.
   *
   * @param known those under which the id has a request
   * @param forNew the one for a new request
   */
  public record IdNames(List<String> known, String forNew) {}

  private KindCalls() {}

  /** Answers in the order of the ids. {@code names} has the present name first. */
  public static List<IdNames> namesOfIds(
      Connection connection, String source, List<String> names, List<String> ids)
      throws SQLException {
    return Sql.list(
        connection,
        IdNames.class,
        "select known, for_new from escapement.internal_names_of_ids(?, ?, ?)",
        source,
        Sql.array("text", names),
        Sql.array("text", ids));
  }

  /** Leaves out kinds that don't exist, or that the login may not claim. */
  public static List<KindQueue> queues(Connection connection, Collection<String> kinds)
      throws SQLException {
    return Sql.list(connection, KindQueue.class, QUEUES, Sql.array("text", kinds));
  }

  /** Whether a kind's payloads may go to a program that does not have the source's records. */
  public static boolean isReadElsewhere(Connection connection, String source, String kind)
      throws SQLException {
    return Sql.list(
            connection,
            Boolean.class,
            "select escapement.internal_is_read_elsewhere(?, ?)",
            source,
            kind)
        .getFirst();
  }
}
