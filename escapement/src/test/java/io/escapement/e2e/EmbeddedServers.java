package io.escapement.e2e;

import io.escapement.e2e.TestServers.Addresses;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.TestBroker;
import java.sql.SQLException;
import java.util.Map;

/** Servers in this process and beside it, without Docker. Classes share them like external ones. */
final class EmbeddedServers {

  /** Benchmarks count statements. */
  private static final Map<String, String> SETTINGS =
      Map.of("shared_preload_libraries", "pg_stat_statements", "max_connections", "400");

  private EmbeddedServers() {}

  static TestServers shared() throws SQLException {
    return on(Shared.DATABASE);
  }

  static TestServers withOwnPostgres(Map<String, String> settings) throws SQLException {
    EmbeddedDatabase database = EmbeddedDatabase.start(null, 0, settings);
    TestServers servers = on(database);
    return new TestServers(
        servers.name(), addresses(database), () -> CloseAll.of(servers, database));
  }

  private static TestServers on(EmbeddedDatabase database) throws SQLException {
    return ExternalServers.use(addresses(database), database.jdbcUrl("postgres"));
  }

  private static Addresses addresses(EmbeddedDatabase database) {
    return new Addresses(
        database.jdbcUrl(""), "", EmbeddedDatabase.USER, "", TestBroker.bootstrapServers());
  }

  /** Started by the first test that needs it; its own shutdown hook ends it. */
  private static final class Shared {
    static final EmbeddedDatabase DATABASE = EmbeddedDatabase.start(null, 0, SETTINGS);

    static {
      // Creates the server's roles, so that they don't belong to the first test that migrates.
      Migrator.migrate(LedgerConfig.of(DATABASE.jdbcUrl("postgres"), EmbeddedDatabase.USER, ""));
    }
  }
}
