package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts back what a dump or a restore can leave out: roles, grants and the publication. */
public final class LedgerRepair {

  private record Slot(String name, boolean active) {}

  private static final Logger LOG = LoggerFactory.getLogger(LedgerRepair.class);

  /** Waits for another migrator without the session's limit. */
  private static final String LOCK =
      """
      set local lock_timeout = 0; select pg_advisory_xact_lock(hashtext('escapement repair'), 1);
      set local lock_timeout = '1min'""";

  private static final String ROLES =
      """
      '{escapement_ingest, escapement_relay, escapement_dispatcher, escapement_operator,
        escapement_reader, escapement_app}'::text[]""";

  static final String CREATE_ROLES =
      """
      do $$ declare r text; begin
        for r in select n from unnest(%s) n where to_regrole(n) is null loop
          begin
            execute 'create role ' || r || ' nologin';
            execute 'grant ' || r || ' to ' || quote_ident(current_user);
          exception when duplicate_object or unique_violation then
            null; -- another migrator was first
          end;
        end loop;
      end $$;
      """
          .formatted(ROLES);

  /**
   * A function inherits planner settings from its callers, but keeps its plans when a caller is
   * replaced. This grant adds no right, but it makes PostgreSQL invalidate all cached plans.
   */
  private static final String INVALIDATE_PLANS =
      "grant usage on schema escapement to escapement_app";

  private static final int MAX_SHOWN = 10;

  private LedgerRepair() {}

  static List<String> missingRoles(Connection connection) throws SQLException {
    return Sql.list(
        connection,
        String.class,
        "select r from unnest(" + ROLES + ") r where to_regrole(r) is null");
  }

  /** Needs {@code createrole} only if one is missing. */
  static void createRoles(Connection connection) throws SQLException {
    Sql.execute(connection, CREATE_ROLES);
  }

  /** Who has a right on the ledger's schema, relations and functions, as NAME/ROLE_OID. */
  static List<String> grantees(Connection connection) throws SQLException {
    return Sql.list(
        connection,
        String.class,
        """
        select distinct o.name || '/' || a.grantee
        from (select oid, nspname, nspacl from pg_namespace
              union all select relnamespace, relname, relacl from pg_class
              union all select pronamespace, proname, proacl from pg_proc) o(schema, name, acl),
          aclexplode(o.acl) a
        where o.schema = to_regnamespace('escapement')""");
  }

  /** The statement that lets the publication send the outbox; empty if it does. */
  public static Optional<String> publicationFix(Connection connection) throws SQLException {
    return Sql.list(
            connection,
            String.class,
            """
            select case
              when p.oid is null then 'create publication escapement_outbox for table'
                || ' escapement.outbox with (publish = ''insert'')'
              else concat_ws('; ',
                case when not p.pubinsert
                  then 'alter publication escapement_outbox set (publish = ''insert'')' end,
                case when not exists (
                    select from pg_publication_tables t where t.pubname = p.pubname
                      and t.schemaname = 'escapement' and t.tablename = 'outbox')
                  then 'alter publication escapement_outbox add table escapement.outbox' end)
              end
            from (select) one left join pg_publication p on p.pubname = 'escapement_outbox'""")
        .stream()
        .filter(fix -> !fix.isEmpty())
        .findAny();
  }

  /**
   * Repairs a ledger whose schema is current, and returns lines that say what it did.
   *
   * @param slot the relay's
   * @param oldGrants the {@link #grantees} before the migration
   */
  static List<String> run(Connection connection, String slot, List<String> oldGrants)
      throws SQLException {
    List<String> done = new ArrayList<>();
    connection.setAutoCommit(false);
    // Commit the grants first, so that functions don't stay callable by everybody during a wait for
    // the slot.
    Sql.execute(connection, LOCK);
    Sql.execute(
        connection,
        "select set_config('escapement.old_grants', ?::text[]::text, true)",
        Sql.array("text", oldGrants));
    Sql.execute(connection, SqlScript.setup("default_privileges"));
    restoreGrants(connection, done);
    // Runs even if the schema was current, because an earlier run may have died before this step.
    Sql.execute(connection, INVALIDATE_PLANS);
    connection.commit();
    Sql.execute(connection, LOCK);
    Optional<String> fix = publicationFix(connection);
    if (fix.isPresent()) {
      Sql.execute(connection, fix.get());
      dropSlot(connection, slot, done);
      done.add("publication escapement_outbox: restored");
    }
    connection.commit();
    return done;
  }

  private static void restoreGrants(Connection connection, List<String> done) throws SQLException {
    List<String> fixes = grantFixes(connection);
    if (fixes.isEmpty()) {
      return;
    }
    Sql.execute(connection, String.join("; ", fixes));
    List<String> left = grantFixes(connection);
    if (!left.isEmpty()) {
      // PostgreSQL only warns of a grant that has no effect.
      throw new SQLException("'" + left.getFirst() + "' had no effect", "42501");
    }
    done.add("grants: " + fixes.size() + " restored");
    fixes.stream().limit(MAX_SHOWN).forEach(fix -> done.add("  " + fix));
    if (fixes.size() > MAX_SHOWN) {
      done.add("  and " + (fixes.size() - MAX_SHOWN) + " more");
    }
  }

  private static List<String> grantFixes(Connection connection) throws SQLException {
    return SchemaGrants.differences(connection).stream()
        .filter(SchemaGrants.Difference::lost)
        .map(SchemaGrants.Difference::fix)
        .toList();
  }

  /**
   * A slot decodes each row with the publication of that row's time. It would skip the rows that
   * were written without one, or fail at them for ever. With a new slot, the relay reads them from
   * the table.
   */
  private static void dropSlot(Connection connection, String name, List<String> done)
      throws SQLException {
    List<Slot> slots =
        Sql.list(
            connection,
            Slot.class,
            """
            select slot_name::text, active from pg_replication_slots
            where database = current_database() and plugin = 'pgoutput'""");
    for (Slot slot : slots) {
      String drop = "select pg_drop_replication_slot('" + slot.name() + "')";
      if (!slot.name().equals(name)) {
        LOG.warn("if the slot {} is a relay's, it would miss events; run: {}", slot.name(), drop);
        continue;
      }
      try {
        Sql.execute(connection, drop);
      } catch (SQLException e) {
        throw new LedgerUnavailableException(
            "relay.slot: the publication must be restored, and the slot %s would then miss events; %sas a login with replication, run: %s; then migrate again"
                .formatted(name, slot.active() ? "stop the relays; " : "", drop),
            e);
      }
      done.add("slot " + name + ": dropped; the relay creates a new one");
    }
  }
}
