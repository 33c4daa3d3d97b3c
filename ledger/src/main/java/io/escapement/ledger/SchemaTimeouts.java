package io.escapement.ledger;

/**
 * Statements that turn a login's timeouts off. Those are meant for its queries, and would cancel a
 * change of the schema.
 */
final class SchemaTimeouts {

  static final String OFF_IN_SESSION = off(false);
  static final String OFF_IN_TRANSACTION = off(true);

  private SchemaTimeouts() {}

  /** PostgreSQL has transaction_timeout from version 17 on. */
  private static String off(boolean local) {
    return """
        do $$ begin
          perform set_config(name, '0', %s) from pg_settings
          where name in ('statement_timeout', 'transaction_timeout');
        end $$"""
        .formatted(local);
  }
}
