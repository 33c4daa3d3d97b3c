package io.escapement.e2e;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Migrator;
import java.sql.SQLException;

/** A ledger on the shared server that is migrated once. A copy costs a tenth of a migration. */
final class LedgerTemplate {

  /** Also owns the copies. */
  static final String OWNER = "template_owner";

  private static final String DATABASE = "template_ledger";

  private static boolean exists;

  private LedgerTemplate() {}

  static synchronized void copyTo(TestServers servers, String database) throws SQLException {
    if (!exists) {
      servers.createOwnedDatabase(DATABASE, OWNER);
      Migrator.migrate(LedgerConfig.of(servers.jdbcUrl(DATABASE), OWNER, ""));
      exists = true;
    }
    servers.execute(
        "create database %s template %s owner %s strategy file_copy"
            .formatted(database, DATABASE, OWNER));
  }
}
