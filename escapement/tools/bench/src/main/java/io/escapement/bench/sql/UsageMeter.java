package io.escapement.bench.sql;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Role;

/**
 * Measures the load on a database, from another one so that its own queries are not included. The
 * server must have loaded {@code pg_stat_statements}.
 */
public final class UsageMeter implements AutoCloseable {

  /**
   * Counters; only differences are meaningful.
   *
   * @param statements of the role's sessions
   * @param buffers read in the database by all sessions, which report them within ten seconds
   */
  public record Usage(long statements, long buffers) {}

  private final BenchDatabase own;
  private final String role;
  private final String metered;

  UsageMeter(BenchDatabase own, Role role, String metered) {
    this.own = own;
    this.role = role.sqlName();
    this.metered = metered;
    try {
      own.sql().update("create_statements");
    } catch (LedgerException e) {
      own.close();
      throw e;
    }
  }

  public Usage read() {
    return own.sql().row("usage", row -> new Usage(row.getLong(1), row.getLong(2)), role, metered);
  }

  /** The statements of all roles so far, without those that begin and commit transactions. */
  public long allStatements() {
    return own.sql().number("all_statements", metered);
  }

  @Override
  public void close() {
    own.close();
  }
}
