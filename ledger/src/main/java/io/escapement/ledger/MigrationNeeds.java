package io.escapement.ledger;

import static io.escapement.ledger.ConnectionFailures.quoted;
import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a migration needs of the server and of its login.
 *
 * @param owner of the ledger; null if there is none yet
 * @param schemaOwner the owner of a schema escapement that the login can't use; otherwise null
 * @param mayCreate whether the login may create schemas and publications in the database
 */
record MigrationNeeds(
    int version,
    String encoding,
    boolean standby,
    boolean readOnly,
    String user,
    String database,
    @Nullable String owner,
    boolean owns,
    @Nullable String schemaOwner,
    boolean mayCreate,
    boolean mayCreateRoles) {

  static MigrationNeeds of(Connection connection) throws SQLException {
    return Sql.list(
            connection,
            MigrationNeeds.class,
            """
            select current_setting('server_version_num')::int / 10000, getdatabaseencoding()::text,
              pg_is_in_recovery(), current_setting('transaction_read_only')::boolean,
              current_user::text, current_database()::text,
              pg_get_userbyid(c.relowner)::text, coalesce(pg_has_role(c.relowner, 'usage'), false),
              (select pg_get_userbyid(nspowner)::text from pg_namespace where nspname = 'escapement'
                 and not (has_schema_privilege(oid, 'create') and has_schema_privilege(oid, 'usage'))),
              has_database_privilege(current_database(), 'create'), r.rolcreaterole or r.rolsuper
            from pg_roles r left join pg_class c
              on c.relname = 'flyway_schema_history'
                and c.relnamespace = to_regnamespace('escapement')
            where r.rolname = current_user""")
        .getFirst();
  }

  /** Why no login can migrate this database. */
  Optional<String> ofServer(LedgerUrl url) {
    if (version < 15) {
      return Optional.of("PostgreSQL " + version + " is too old; use 15 or newer");
    } else if (standby) {
      return Optional.of(url + " is a standby; name the primary");
    } else if (!encoding.equals("UTF8")) {
      return Optional.of(
          "%s has the encoding %s, which can't store all requests; use a database made with: create database … encoding 'UTF8' template template0"
              .formatted(url, encoding));
    }
    return Optional.empty();
  }

  /** What this login lacks, with the fix. */
  Optional<String> ofLogin(Connection connection) throws SQLException {
    if (owner != null && !owns) {
      return Optional.of(
          "the ledger belongs to '%s', not to '%s'; migrate as its owner".formatted(owner, user));
    }
    if (owner == null && schemaOwner != null) {
      return Optional.of(
          "the schema escapement belongs to '%s'; migrate as that role, or run: alter schema escapement owner to %s"
              .formatted(schemaOwner, quoted(user)));
    }
    if (readOnly) {
      return Optional.of(
          "the sessions of '%s' are read-only; turn default_transaction_read_only off for it and the database"
              .formatted(user));
    }
    if (!mayCreate && LedgerRepair.publicationFix(connection).isPresent()) {
      return Optional.of(
          "'%s' must own the database, or its owner must run: grant create on database %s to %s"
              .formatted(user, quoted(database), quoted(user)));
    }
    List<String> missing = LedgerRepair.missingRoles(connection);
    if (!mayCreateRoles && !missing.isEmpty()) {
      return Optional.of(
          "'%s' may not create the missing roles; give it createrole, or as an administrator, run: %s"
              .formatted(
                  user,
                  missing.stream().map(role -> "create role " + role).collect(joining("; "))));
    }
    return Optional.empty();
  }
}
