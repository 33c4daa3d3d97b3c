package io.escapement.ledger.operations;

import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.Connections;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerRepair;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.Role;
import io.escapement.ledger.SchemaGrants;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What {@code doctor} asks of the server. Any login may ask, also one without a role.
 *
 * <p>Each call opens a connection. Failure: {@link LedgerUnavailableException}.
 */
public final class ServerChecks {

  /**
   * What the login is.
   *
   * @param roles those of Escapement that it can take
   * @param migrated whether the database has a ledger
   * @param owner whether it has the privileges of the ledger's owner
   */
  public record Login(List<String> roles, boolean migrated, boolean owner) {
    public boolean has(Role role) {
      return roles.contains(role.sqlName());
    }
  }

  /**
   * What the relay needs of the server.
   *
   * @param slotDatabase of the slot with the relay's name; null if there is no such slot
   * @param slotFits whether the relay can use that slot
   * @param ignoresStandbys whether the relay may read commits that no synchronous standby has,
   *     although the server's version of PostgreSQL could prevent it
   */
  public record Replication(
      @Nullable String slotDatabase, boolean slotFits, int freeSlots, boolean ignoresStandbys) {}

  /** As in {@link io.escapement.ledger.Preconditions}, but also before there is a ledger. */
  public record WalSettings(String level, long maxSlotKeepMegabytes) {}

  /**
   * A schema that has the name of an application's login, and so precedes the application's own
   * tables in the search path.
   *
   * @param hidden the application's tables that it shadows; none if the schema is still empty
   * @param fix the statement that takes it out of the search path
   */
  public record HidingSchema(String login, List<String> hidden, String fix) {}

  private interface Query<T> {
    T on(Connection connection) throws SQLException;
  }

  private static final String INVALID_PARAMETER = "22023";

  private final LedgerConfig config;

  public ServerChecks(LedgerConfig config) {
    this.config = config;
  }

  public Login login() {
    return one(
        Login.class,
        """
        select array(
            select rolname::text from pg_roles
            where rolname like 'escapement%' and pg_has_role(session_user, oid,
              case when current_setting('server_version_num')::int < 160000
                then 'member' else 'set' end)),
          c.oid is not null, coalesce(pg_has_role(c.relowner, 'usage'), false)
        from (select) one left join pg_class c
          on c.relname = 'ledger' and c.relnamespace = to_regnamespace('escapement')""");
  }

  public Replication replication(String slot) {
    return one(
        Replication.class,
        """
        select case when s.slot_name is not null then coalesce(s.database::text, 'none') end,
          coalesce(s.database = current_database() and s.plugin = 'pgoutput', false),
          current_setting('max_replication_slots')::int
            - (select count(*)::int from pg_replication_slots),
          current_setting('synchronous_standby_names') <> ''
            and coalesce(current_setting('synchronized_standby_slots', true) = '', false)
        from (select) one left join pg_replication_slots s on s.slot_name = ?""",
        slot);
  }

  public WalSettings walSettings() {
    return one(
        WalSettings.class,
        """
        select case when current_setting('server_version_num')::int >= 190000
            then replace(current_setting('wal_level'), 'replica', 'logical')
            else current_setting('wal_level') end, setting::bigint
        from pg_settings where name = 'max_slot_wal_keep_size'""");
  }

  public List<HidingSchema> hidingSchemas() {
    String sql =
        """
        select r.rolname::text,
          array_remove(array_agg(n.nspname || '.' || twin.relname order by twin.relname), null),
          format('alter role %I in database %I set search_path = %s', r.rolname, current_database(),
            replace(p.path, '"$user", ', ''))
        from pg_roles r join pg_namespace own on own.nspname = r.rolname
          cross join lateral (select coalesce((
            select substr(c, length('search_path=') + 1)
            from pg_db_role_setting s, unnest(s.setconfig) c
            where starts_with(c, 'search_path=') and s.setrole in (0, r.oid) and s.setdatabase
              in (0, (select oid from pg_database where datname = current_database()))
            order by s.setrole desc, s.setdatabase desc limit 1), '"$user", public')) p(path)
          join pg_namespace n on n.oid <> own.oid and quote_ident(n.nspname)
            = any(string_to_array(split_part(p.path, '"$user", ', 2), ', '))
          join pg_class t on t.relnamespace = n.oid and t.relkind in ('r', 'p')
          left join pg_class twin on twin.relnamespace = own.oid and twin.relname = t.relname
        where pg_has_role(r.oid, to_regrole('escapement_app'), 'member')
          and case when twin.oid is not null and not r.rolsuper
            then has_table_privilege(r.oid, t.oid, 'insert')
            else t.relowner = r.oid and (twin.oid is not null
              or not exists (select from pg_class c where c.relnamespace = own.oid)) end
        group by r.rolname, p.path order by 1""";
    return ask(connection -> Sql.list(connection, HidingSchema.class, sql));
  }

  public List<String> publicationsOfAllTables() {
    String sql = "select pubname::text from pg_publication where puballtables order by 1";
    return ask(connection -> Sql.list(connection, String.class, sql));
  }

  /** A local time as the server's zone data reads it; empty if it lacks the zone. */
  public Optional<Instant> instantOf(LocalDateTime local, String zone) {
    String sql = "select ?::timestamp at time zone ?";
    return ask(
        connection -> {
          try {
            return Sql.list(connection, Instant.class, sql, local.toString(), zone).stream()
                .findFirst();
          } catch (SQLException e) {
            if (INVALID_PARAMETER.equals(e.getSQLState())) {
              return Optional.empty();
            }
            throw e;
          }
        });
  }

  /** Whether the publication sends the outbox. */
  public boolean isPublished() {
    return ask(LedgerRepair::publicationFix).isEmpty();
  }

  /** Meaningful only if the schema is this program's. */
  public List<SchemaGrants.Difference> grants() {
    return ask(SchemaGrants::differences);
  }

  /** Opens a replication connection and uses it. */
  public void tryReplication() {
    try (Connection connection = DirectConnection.forReplication(config);
        Statement statement = connection.createStatement()) {
      statement.execute("IDENTIFY_SYSTEM");
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  private <T> T one(Class<T> type, String sql, Object... arguments) {
    return ask(connection -> Sql.list(connection, type, sql, arguments).getFirst());
  }

  private <T> T ask(Query<T> query) {
    try (Connection connection = Connections.connect(config)) {
      return query.on(connection);
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }
}
