package io.escapement.ledger;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * The ledger could not answer, because of broken infrastructure or a programming error. The call
 * may or may not have been committed.
 */
public final class LedgerException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Classes of SQLSTATE: cardinality, data, integrity, program limit; raised by PL/pgSQL; raised by
   * the ledger's functions.
   */
  private static final List<String> CONTENT_CLASSES = List.of("21", "22", "23", "54", "P0", "ES");

  private final @Nullable String sqlState;

  public LedgerException(String what, SQLException cause) {
    super(what + ": " + cause.getMessage(), cause);
    this.sqlState = cause.getSQLState();
  }

  public LedgerException(String what) {
    super(what);
    this.sqlState = null;
  }

  /** PostgreSQL's error code; null if no statement failed. */
  public @Nullable String sqlState() {
    return sqlState;
  }

  /**
   * Whether the server rejected the call's content (its data, size or a check), so that the same
   * call would fail again. Other failures concern connections, locks or resources, and the same
   * call may succeed later.
   */
  public boolean blamesContent() {
    return sqlState != null
        && CONTENT_CLASSES.stream().anyMatch(contentClass -> sqlState.startsWith(contentClass));
  }

  /**
   * Whether the call is certainly not committed, because the server has refused a statement. Errors
   * of a pooler, a shutdown or a crash don't count: they can follow a commit.
   */
  public boolean isRolledBack() {
    ServerErrorMessage said =
        getCause() instanceof PSQLException e ? e.getServerErrorMessage() : null;
    return said != null && sqlState != null && !sqlState.matches("08...|57P0.|58...|XX...");
  }

  /** Whether the call took too long or too much memory. A smaller one may succeed. */
  public boolean blamesSize() {
    return "57014".equals(sqlState) || "55P03".equals(sqlState) || "53200".equals(sqlState);
  }
}
