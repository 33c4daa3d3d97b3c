package io.escapement.ledger;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Every row of every table of a ledger, as JSON: two of these are equal if nothing was changed. */
final class LedgerImage {

  /** Gives a query for all rows. A checksum stands for the many rules. */
  private static final String QUERY =
      """
      select string_agg(format('select %L, array(select %s::text from %1$s t order by 1)',
        schemaname || '.' || tablename,
        case tablename when 'rule' then 'sum(hash_record(t))' else 'to_json(t.*)' end),
        ' union all ' order by schemaname, tablename)
      from pg_tables
      where schemaname in ('escapement', 'public') and tablename <> 'flyway_schema_history'""";

  private LedgerImage() {}

  static Map<String, List<String>> of(TestLedger db) {
    try {
      return db.sessions.run(statement -> of(statement.getConnection()));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The rows that a connection sees, also those that it has not committed. */
  static Map<String, List<String>> of(Connection connection) throws SQLException {
    Map<String, List<String>> rows = new TreeMap<>();
    try (PreparedStatement query =
            connection.prepareStatement(Sql.list(connection, String.class, QUERY).getFirst());
        ResultSet table = query.executeQuery()) {
      while (table.next()) {
        rows.put(table.getString(1), List.of((String[]) table.getArray(2).getArray()));
      }
    }
    return rows;
  }
}
