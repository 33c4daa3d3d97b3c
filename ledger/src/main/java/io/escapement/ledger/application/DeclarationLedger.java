package io.escapement.ledger.application;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Role;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Function;

/** Lends the login of a dispatcher that is about to start to the declarations of its kinds. */
public final class DeclarationLedger extends Ledger {

  public DeclarationLedger(LedgerConfig config) {
    super(config, Role.DISPATCHER);
  }

  /** Runs a declaration on a connection with autocommit. */
  public <T> T run(Function<Connection, T> declaration) {
    try (Connection connection = sql.connection()) {
      return declaration.apply(connection);
    } catch (SQLException e) {
      throw new LedgerException("declare_kind", e);
    }
  }
}
