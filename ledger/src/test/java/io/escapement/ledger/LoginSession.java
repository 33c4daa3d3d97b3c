package io.escapement.ledger;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** Statements of a login other than the owner. The test server asks for no password. */
public final class LoginSession {

  private LoginSession() {}

  public static Connection connect(TestLedger db, String login) throws SQLException {
    return DriverManager.getConnection(db.config().url(), login, login);
  }

  /** The first column of every row, as text, on a new connection. */
  public static List<String> as(TestLedger db, String login, String sql) throws SQLException {
    try (Connection connection = connect(db, login)) {
      return column(connection, sql);
    }
  }

  /** The first column of every row, as text; empty for a statement without a result. */
  public static List<String> column(Connection connection, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          values.add(String.valueOf(rows.getString(1)));
        }
      }
    }
    return values;
  }
}
