package io.escapement.bench.sql;

import io.escapement.ledger.Connections;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUrl;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A connection that runs the SQL files of this package, without a role and without timeouts. Not
 * thread-safe.
 */
public final class BenchSql implements AutoCloseable {

  @FunctionalInterface
  interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private final Connection connection;
  private final Map<String, PreparedStatement> statements = new HashMap<>();

  private BenchSql(Connection connection) {
    this.connection = connection;
  }

  public static BenchSql connect(LedgerConfig config) {
    try {
      return new BenchSql(
          Connections.connect(config, "ApplicationName", "escapement bench", "socketTimeout", "0"));
    } catch (SQLException e) {
      throw new LedgerException("the benchmark can't connect to " + LedgerUrl.of(config.url()), e);
    }
  }

  /** Turns auto-commit off. */
  BenchSql begin(int isolation) {
    try {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(isolation);
      return this;
    } catch (SQLException e) {
      throw new LedgerException("begin", e);
    }
  }

  void commit() {
    try {
      connection.commit();
    } catch (SQLException e) {
      throw new LedgerException("commit", e);
    }
  }

  /** Returns the number of changed rows. */
  public int update(String file, Object... parameters) {
    try {
      return prepare(file, parameters).executeUpdate();
    } catch (SQLException e) {
      throw new LedgerException(file, e);
    }
  }

  public long number(String file, Object... parameters) {
    return row(file, row -> row.getLong(1), parameters);
  }

  <T> T row(String file, RowReader<T> reader, Object... parameters) {
    return rows(file, reader, parameters).getFirst();
  }

  <T> List<T> rows(String file, RowReader<T> reader, Object... parameters) {
    try (ResultSet row = prepare(file, parameters).executeQuery()) {
      List<T> rows = new ArrayList<>();
      while (row.next()) {
        rows.add(reader.read(row));
      }
      return rows;
    } catch (SQLException e) {
      throw new LedgerException(file, e);
    }
  }

  /**
   * Claims rows in one transaction and completes them in a second one.
   *
   * @return the number of rows
   */
  public int drain(String claim, String complete, int batch) {
    List<Long> ids = rows(claim, row -> row.getLong(1), batch);
    return update(complete, array("int8", ids.toArray()));
  }

  void dropRole(String name) {
    try (Statement statement = connection.createStatement()) {
      statement.execute("drop role if exists " + statement.enquoteIdentifier(name, true));
    } catch (SQLException e) {
      throw new LedgerException("drop role " + name, e);
    }
  }

  Array array(String type, Object[] values) {
    try {
      return connection.createArrayOf(type, values);
    } catch (SQLException e) {
      throw new LedgerException(type, e);
    }
  }

  private PreparedStatement prepare(String file, Object... parameters) throws SQLException {
    PreparedStatement statement = statements.get(file);
    if (statement == null) {
      statement = connection.prepareStatement(load(file));
      statements.put(file, statement);
    }
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
    return statement;
  }

  private static String load(String file) {
    try (InputStream text = BenchSql.class.getResourceAsStream(file + ".sql")) {
      return new String(Objects.requireNonNull(text, file).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Rolls back an open transaction. */
  @Override
  public void close() {
    try (connection) {
      if (!connection.getAutoCommit()) {
        connection.rollback();
      }
    } catch (SQLException e) {
      throw new LedgerException("close", e);
    }
  }
}
