package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A worker that uses only the worker protocol, on one connection. */
final class SqlWorker implements AutoCloseable {
  private final String name;
  private final TestLedger db;
  private final Connection connection;
  private final boolean borrowed;

  /** As the owner, in a session that may have compiled the functions already. */
  SqlWorker(String name, TestLedger db) throws SQLException {
    this(name, db, db.openSession(), true);
  }

  SqlWorker(String name, TestLedger db, String login) throws SQLException {
    this(name, db, LoginSession.connect(db, login), false);
  }

  private SqlWorker(String name, TestLedger db, Connection connection, boolean borrowed) {
    this.name = name;
    this.db = db;
    this.connection = connection;
    this.borrowed = borrowed;
  }

  /** Submits due tasks. The id, tenant and subject are expressions of their number n. */
  static void submit(
      TestLedger db, int count, String kind, String id, String tenant, String subject) {
    db.execute(
        "select count(*) from generate_series(1, %d) n, escapement.submit('/test', %s, %s, '%s', '{}', %s)"
            .formatted(count, id, tenant, kind, subject));
  }

  static void submit(TestLedger db, int count, String kind, String tenant) {
    submit(db, count, kind, "'" + kind + "-" + tenant + "-' || n", "'" + tenant + "'", "null");
  }

  /** The first column of every row. */
  List<String> run(String sql) throws SQLException {
    return LoginSession.column(connection, sql);
  }

  List<String> fetch(String column, int limit) throws SQLException {
    return run(
        "select %s from escapement.worker_fetch('%s', 'default', %d)"
            .formatted(column, name, limit));
  }

  List<String> tokens(int limit) throws SQLException {
    return fetch("token", limit);
  }

  String token() throws SQLException {
    return tokens(1).getFirst();
  }

  String heartbeat(String token) throws SQLException {
    return run("select state from escapement.worker_heartbeat('" + token + "')").getFirst();
  }

  void finish(String token) throws SQLException {
    run("select escapement.worker_finish('" + token + "')");
  }

  String fail(String token, String... more) throws SQLException {
    String others = more.length == 0 ? "" : ", " + String.join(", ", more);
    return run("select escapement.worker_fail('" + token + "'" + others + ")").getFirst();
  }

  @Override
  public void close() throws SQLException {
    if (borrowed) {
      db.closeSession(connection);
    } else {
      connection.close();
    }
  }
}
