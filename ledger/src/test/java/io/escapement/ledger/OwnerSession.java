package io.escapement.ledger;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** One connection as the ledger's owner, with the ledger in its search path. */
public final class OwnerSession implements AutoCloseable {
  private final TestLedger db;
  private final Connection connection;

  public OwnerSession(TestLedger db) {
    this.db = db;
    try {
      connection = db.openSession();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    run("set search_path = escapement, public");
  }

  /** Runs statements, and returns the first column of the last query among them. */
  public List<String> run(String sql) {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement()) {
      for (boolean query = statement.execute(sql);
          query || statement.getUpdateCount() >= 0;
          query = statement.getMoreResults()) {
        if (query) {
          values.clear();
          ResultSet rows = statement.getResultSet();
          while (rows.next()) {
            values.add(rows.getMetaData().getColumnCount() == 0 ? "" : rows.getString(1));
          }
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
    return values;
  }

  /** Then the ledger's statistics, and so its plans, change only when the test says so. */
  void disableAutovacuum() {
    run("select oid::regclass from pg_class where relnamespace = 'escapement'::regnamespace and relkind = 'r'")
        .forEach(table -> run("alter table " + table + " set (autovacuum_enabled = off)"));
  }

  /** True after a test has terminated the sessions of its database. */
  boolean isEnded() {
    try {
      return !connection.isValid(0);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  public long number(String sql) {
    return Long.parseLong(run(sql).getFirst());
  }

  /** All rows, also those that this session has not committed. */
  Map<String, List<String>> image() throws SQLException {
    return LedgerImage.of(connection);
  }

  /** Counts the rows and index entries of the ledger that statements read. */
  long rowsRead(String sql) {
    return rowsRead(sql, "");
  }

  /** The same for the tables and indexes whose names match a regular expression. */
  long rowsRead(String sql, String names) {
    requireOwnDatabase();
    String read =
        "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'escapement'::regnamespace and relname ~ '%s'"
            .formatted(names);
    long before = number("begin; " + read);
    return number(sql + "; " + read + "; commit") - before;
  }

  /** Counts the buffers that a query reads when the catalogs are cached. */
  long buffers(String query) {
    requireOwnDatabase();
    run(query);
    String plan = run("explain (analyze, buffers, timing off, format json) " + query).getFirst();
    // The first two figures are of the whole plan.
    return Pattern.compile("Shared (?:Hit|Read) Blocks\": (\\d+)")
        .matcher(plan)
        .results()
        .limit(2)
        .mapToLong(found -> Long.parseLong(found.group(1)))
        .sum();
  }

  /**
   * While any transaction on the server is open, a scan may read an earlier test's deleted rows.
   */
  private void requireOwnDatabase() {
    if (db instanceof ReusedLedger) {
      throw new IllegalStateException(
          "reads vary in a reused database; count them in TestLedger.create()");
    }
  }

  @Override
  public void close() {
    try {
      db.closeSession(connection);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
