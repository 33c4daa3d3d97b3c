package io.escapement.ledger;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.operations.ReadLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.ExtensionContext;

/** One test's turn with a {@link ReusedDatabase}; see {@link TestLedger#reused}. */
final class ReusedLedger extends TestLedger {
  private final ReusedDatabase database;
  private final Set<Connection> lent = ConcurrentHashMap.newKeySet();
  private boolean ended;

  ReusedLedger(ReusedDatabase database) {
    super(database.original());
    this.database = database;
  }

  @Override
  public IngestLedger ingest() {
    return new IngestLedger(database.pool(Role.INGEST));
  }

  @Override
  public DispatchLedger dispatcher() {
    return new DispatchLedger(database.pool(Role.DISPATCHER));
  }

  @Override
  public DispatchLedger dispatcher(LedgerConfig wanted) {
    // Only new sessions would see the settings of the database.
    String settings =
        """
        select count(*) from pg_db_role_setting
        where setdatabase = (select oid from pg_database where datname = current_database())""";
    return wanted.withPoolSize(config().poolSize()).equals(config()) && number(settings) == 0
        ? new DispatchLedger(database.dispatcherPools.lend(wanted), meters())
        : super.dispatcher(wanted);
  }

  @Override
  public TestOperator operator() {
    return new TestOperator(database.pool(Role.OPERATOR));
  }

  @Override
  public ReadLedger reader() {
    return new ReadLedger(database.pool(Role.READER)) {};
  }

  @Override
  Connection openSession() throws SQLException {
    Connection session = sessions.take();
    lent.add(session);
    return session;
  }

  /**
   * JUnit closes a test's fields after {@link #afterEach}, when another test may have the session.
   */
  @Override
  void closeSession(Connection session) throws SQLException {
    if (lent.remove(session)) {
      sessions.giveBack(session);
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    // The threads of a failed test may still be at work.
    if (context.getExecutionException().isPresent()) {
      database.drop();
    } else {
      drop();
    }
  }

  @Override
  public void drop() {
    if (ended) {
      return;
    }
    ended = true;
    try {
      for (Connection session : lent) {
        closeSession(session);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    database.giveBack();
  }
}
