package io.escapement.e2e;

import io.escapement.e2e.TestServers.Addresses;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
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
    EmbeddedDatabase database = MigratedServer.start(settings);
    TestServers servers = on(database);
    return new TestServers(
        servers.name(), addresses(database), () -> CloseAll.of(servers, database));
  }

  static boolean isShared(Addresses addresses) {
    return addresses.postgres().equals(Shared.DATABASE.jdbcUrl(""));
  }

  private static TestServers on(EmbeddedDatabase database) throws SQLException {
    return ExternalServers.use(addresses(database), database.jdbcUrl("postgres"));
  }

  private static Addresses addresses(EmbeddedDatabase database) {
    return new Addresses(
        database.jdbcUrl(""), "", EmbeddedDatabase.USER, "", TestBroker.bootstrapServers());
  }

  /** Started by the first test that needs it. It has the roles, so that no test owns them. */
  private static final class Shared {
    static final EmbeddedDatabase DATABASE = MigratedServer.start(SETTINGS);
  }
}
