package io.escapement.ledger.wake;

import io.escapement.ledger.Connections;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** What a listener of a ledger receives. */
public final class Notifications implements AutoCloseable {

  private final Connection connection;

  public Notifications(TestLedger db) throws SQLException {
    connection = Connections.connect(db.config());
    Sql.execute(
        connection,
        "listen escapement_requests; listen escapement_tasks; listen escapement_ends; listen mark");
  }

  /** The wake-ups that were committed since the last call. They arrive in the order of commits. */
  public List<String> take() throws SQLException {
    Sql.execute(connection, "notify mark");
    List<String> lines = new ArrayList<>();
    boolean marked = false;
    while (!marked) {
      for (PGNotification one : connection.unwrap(PGConnection.class).getNotifications(0)) {
        if (one.getName().equals("mark")) {
          marked = true;
        } else {
          lines.add(one.getName().replace("escapement_", "") + " " + one.getParameter());
        }
      }
    }
    return lines;
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
