package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Checks whether ingest and the relay run. An application's calls succeed without them, so it would
 * not notice otherwise.
 */
public final class MissingParts {
  private MissingParts() {}

  /** One line with the effect and the fix; empty if both work. */
  public static Optional<String> find(Connection connection) throws SQLException {
    // A missing migration is reported by the caller's own checks.
    if (Sql.list(
            connection,
            Boolean.class,
            "select to_regproc('escapement.internal_missing_parts') is null")
        .getFirst()) {
      return Optional.empty();
    }
    List<String> missing =
        Sql.list(connection, String.class, "select escapement.internal_missing_parts()");
    String effect =
        missing.contains("ingest")
            ? "new tasks run only after ingest has accepted them"
            : "without it tasks start late and no outcomes are sent";
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "no %s is working, and %s; run or check 'escapement server'"
                .formatted(String.join(" and no ", missing), effect));
  }
}
