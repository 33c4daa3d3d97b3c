package io.escapement.ledger.outbox;

import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.Connections;
import io.escapement.ledger.DatabaseAddress;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of the relay, on one connection to the primary. An advisory lock on it elects the
 * leader, which manages the replication slot and the outbox.
 *
 * <p>The server ends a session that makes no call for the silence limit, and so releases the lock
 * of a process that is frozen or unreachable. Therefore the leader must make a call, for example
 * {@link #slot}, several times within that limit.
 *
 * <p>Threads: any. Calls wait for each other, except those of the replication protocol, which use
 * connections of their own to the same server. Failure: {@link LedgerException}; the session can't
 * be used any more.
 */
public final class RelayLedger implements AutoCloseable {

  private record Server(
      String walLevel, String maxSlotWalKeepSize, boolean migrated, boolean member) {}

  private record Source(boolean readOnly, @Nullable String publication) {}

  private record SlotRow(
      @Nullable String plugin, @Nullable String database, String here, SlotState state) {}

  private static final Logger LOG = LoggerFactory.getLogger(RelayLedger.class);

  /** Sessions are opened repeatedly after failures; one warning is enough. */
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private final DatabaseAddress address;
  private final LedgerConfig config;
  private final String slot;
  private final Connection connection;
  private final ReplicationCommands replication;

  /** For statements that only read the server's state. After this time it counts as silent. */
  private final Duration quickLimit;

  private final Duration slowLimit;

  /**
   * Connects to the primary and checks that it is configured for the relay.
   *
   * @param slot the name of the replication slot
   * @param silenceLimit the server ends the session after this time without a call
   * @throws LedgerUnavailableException with one line that names the setting and the fix
   */
  public RelayLedger(PrimaryFinder servers, String slot, Duration silenceLimit) {
    PrimaryFinder.Primary primary = servers.connect();
    this.address = primary.address();
    this.config = primary.config();
    this.connection = primary.connection();
    this.slot = slot;
    this.replication = new ReplicationCommands(config, slot);
    this.quickLimit = silenceLimit.multipliedBy(2);
    this.slowLimit = config.statementTimeout().plus(silenceLimit);
    try {
      requireDirect();
      checkServer();
      prepare(silenceLimit);
      checkSource();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** The server of this session. */
  public DatabaseAddress address() {
    return address;
  }

  /** For further connections to that server. */
  public LedgerConfig server() {
    return config;
  }

  /** The lock and the settings would stay in a session that others use. */
  private void requireDirect() {
    try {
      if (Connections.isPooled(connection)) {
        DirectConnection.require(config, "the relay");
      }
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  private void checkServer() {
    Server server =
        one(
            Server.class,
            """
            select case when current_setting('server_version_num')::int >= 190000
                        then replace(current_setting('wal_level'), 'replica', 'logical')
                        else current_setting('wal_level') end,
              current_setting('max_slot_wal_keep_size'),
              to_regnamespace('escapement') is not null
                and to_regrole('escapement_relay') is not null,
              case when to_regrole('escapement_relay') is null then false
                   else pg_has_role(session_user, 'escapement_relay', 'member') end""");
    LedgerUrl url = LedgerUrl.of(config.url());
    if (!server.walLevel().equals("logical")) {
      throw new LedgerUnavailableException(
          "wal_level of PostgreSQL at "
              + url
              + " is '"
              + server.walLevel()
              + "'; set wal_level = logical in postgresql.conf and restart it");
    }
    if (!server.migrated()) {
      throw new LedgerUnavailableException(
          "%s: %s has no ledger; run 'escapement migrate' first".formatted(url.setting(), url));
    }
    if (!server.member()) {
      throw new LedgerUnavailableException(
          "ledger.user: '%1$s' may not relay; grant escapement_relay to \"%1$s\""
              .formatted(config.user()));
    }
    if (server.maxSlotWalKeepSize().equals("-1") && WARNED.compareAndSet(false, true)) {
      LOG.warn(
          "max_slot_wal_keep_size is not set: while no relay runs, the write-ahead log can fill the disk of PostgreSQL");
    }
  }

  /**
   * Makes the server end the session, and so release its advisory lock, if the host is gone
   * (keepalive) or the process is frozen (no statement for too long). The session's commits don't
   * wait for a standby: losing them is harmless, and a waiting session would keep the lock even
   * without its client.
   */
  private void prepare(Duration silenceLimit) {
    one(
        String.class,
        """
        select set_config('tcp_keepalives_idle', '2', false),
               set_config('tcp_keepalives_interval', '1', false),
               set_config('tcp_keepalives_count', '3', false),
               set_config('tcp_user_timeout', ?, false),
               set_config('idle_session_timeout', ?, false),
               set_config('statement_timeout', ?, false),
               set_config('lock_timeout', ?, false),
               set_config('default_transaction_isolation', 'read committed', false),
               set_config('synchronous_commit', 'local', false),
               set_config('role', 'escapement_relay', false)""",
        millis(silenceLimit),
        millis(silenceLimit),
        millis(config.statementTimeout()),
        millis(config.lockTimeout()));
  }

  private static String millis(Duration duration) {
    return duration.toMillis() + "ms";
  }

  /** Tries to become the only leader for the slot. The lock is held until the session ends. */
  public boolean tryLead() {
    return one(
        Boolean.class,
        "select pg_try_advisory_lock(hashtext('escapement relay'), hashtext(?))",
        slot);
  }

  public UUID ledgerId() {
    return one(UUID.class, "select ledger_id from escapement.settings");
  }

  public List<String> queues() {
    return list(String.class, "select queue from escapement.queues order by queue");
  }

  /**
   * Asks the server for its identity.
   *
   * @throws LedgerUnavailableException if the user may not replicate
   */
  public ServerIdentity identity() {
    return replication.identity();
  }

  /**
   * The position at which the server's timeline branched off an earlier one. Up to there, both have
   * the same commits.
   *
   * @return empty if the server does not descend from that timeline, or does not say so
   */
  public Optional<Lsn> endOfTimeline(int earlier, ServerIdentity server) {
    return replication.endOfTimeline(earlier, server.timeline());
  }

  /**
   * Checks that the server is still the primary, and publishes the outbox.
   *
   * @return the version of the publication. If it changes, the stream may lack rows: PostgreSQL
   *     leaves out those that were not published when they were written
   * @throws LedgerUnavailableException otherwise
   */
  public String checkSource() {
    Source source =
        one(
            Source.class,
            """
            select current_setting('transaction_read_only')::boolean,
              (select p.xmin::text || '/' || coalesce(r.oid, 0)
               from pg_publication p
               join pg_class t
                 on t.relname = 'outbox' and t.relnamespace = 'escapement'::regnamespace
               left join pg_publication_rel r on r.prpubid = p.oid and r.prrelid = t.oid
               where p.pubname = 'escapement_outbox' and p.pubinsert
                 and (p.puballtables or r.oid is not null
                   or exists (select from pg_publication_namespace n
                              where n.pnpubid = p.oid and n.pnnspid = t.relnamespace)))""");
    if (source.readOnly()) {
      throw new LedgerUnavailableException("PostgreSQL at " + address + " has become read-only");
    }
    String publication = source.publication();
    if (publication == null) {
      throw new LedgerUnavailableException(
          "the publication escapement_outbox is missing or lacks the outbox; run 'escapement migrate'");
    }
    return publication;
  }

  /**
   * Empty if the slot does not exist.
   *
   * @throws LedgerUnavailableException if the slot belongs to something else
   */
  public Optional<SlotState> slot() {
    List<SlotRow> rows =
        list(
            SlotRow.class,
            """
            select plugin, database, current_database(),
              coalesce(confirmed::pg_lsn - '0/0', 0)::bigint, (written::pg_lsn - '0/0')::bigint,
              coalesce(retained_bytes, 0), unusable
            from escapement.slot_state(?)""",
            slot);
    for (SlotRow row : rows) {
      if (!ReplicationCommands.PLUGIN.equals(row.plugin()) || !row.here().equals(row.database())) {
        throw new LedgerUnavailableException(
            "the replication slot '%s' belongs to something else (plugin %s, database %s); choose"
                    .formatted(slot, row.plugin(), row.database())
                + " another name with relay.slot. If it is another ledger's, this one also needs its"
                + " own topics.prefix");
      }
    }
    return rows.stream().findFirst().map(SlotRow::state);
  }

  /** Whether somebody streams from the slot on this server. */
  public boolean isSlotActive() {
    return one(
        Boolean.class,
        "select exists (select from pg_replication_slots where slot_name = ? and active)",
        slot);
  }

  /** Lets standbys synchronize the slot, from PostgreSQL 17 on. Nobody may stream from it. */
  public void enableFailover() {
    if (one(
        Boolean.class,
        """
        select exists (select from pg_replication_slots s
                       where slot_name = ? and to_jsonb(s) ->> 'failover' = 'false')""",
        slot)) {
      replication.enableFailover();
    }
  }

  /**
   * Names a slot of {@code synchronized_standby_slots} that keeps the server from streaming a
   * position, and says why, as in {@code 'db_b', which does not exist}.
   */
  public Optional<String> awaitedStandby(Lsn position) {
    return list(
            String.class,
            """
            select format('%L, which %s', n.name,
              case when s.slot_name is null then 'does not exist'
                   when s.slot_type <> 'physical' then 'is not a physical slot'
                   when s.wal_status = 'lost' then 'is invalidated'
                   when not s.active then 'no standby uses'
                   else 'is behind' end)
            from string_to_table(current_setting('synchronized_standby_slots', true), ',') l(entry)
            cross join lateral lower(btrim(l.entry, ' "')) n(name)
            left join pg_replication_slots s on s.slot_name = n.name
            where n.name <> ''
              and (s.slot_type = 'physical' and s.restart_lsn >= ?::text::pg_lsn) is not true""",
            position.toString())
        .stream()
        .findFirst();
  }

  /**
   * Disconnects a former leader that still streams from the slot. Uses the privileges of the user,
   * because the role may not end other sessions.
   */
  public synchronized void evict() {
    execute("reset role");
    try {
      list(
          Boolean.class,
          """
          select pg_terminate_backend(active_pid) from pg_replication_slots
          where slot_name = ? and active_pid is not null""",
          slot);
    } finally {
      execute("set role escapement_relay");
    }
  }

  /**
   * Creates or recreates the slot, and reads the outbox at its beginning. Waits for all running
   * transactions.
   *
   * @throws LedgerUnavailableException if the server has no free slot
   */
  public OutboxSnapshot createSlot() {
    return replication.createSlot(slot().isPresent());
  }

  /** Whether the outbox has this row, or had it as its last relayed one. */
  public boolean hasRow(RelayedRow row) {
    return slow(
        Boolean.class,
        """
        select exists (
          select from (
            select id, created_at from escapement.outbox
            union all
            select id, created_at from escapement.relayed) r
          where r.id = ? and r.created_at = ?)""",
        row.id(),
        row.createdAt());
  }

  /**
   * Writes a small transaction without outbox rows, so that the relayed position advances even if
   * all other writes bypass the outbox.
   *
   * @return a position after all that can have been relayed, and before the end of its commit
   */
  public Lsn heartbeat() {
    // On Aurora, the function's own result can be an unrelated position.
    return one(
        Lsn.class,
        """
        select (pg_current_wal_lsn() - '0/0')::bigint + 1
        from pg_logical_emit_message(true, 'escapement', 'heartbeat')""");
  }

  /** Writes events about budgets that have changed, or are in use and were not reported lately. */
  public void reportBudgets() {
    slow(Boolean.class, "select escapement.report_budgets() is null");
  }

  /**
   * Lets the server discard log up to here as soon as the slot has confirmed it, instead of after
   * its own snapshot every 15 seconds.
   *
   * @return false if it is not possible: it needs PostgreSQL 16 and a permission of the ledger's
   *     owner
   */
  public boolean logSnapshot() {
    return one(Boolean.class, "select escapement.log_snapshot()");
  }

  /** The oldest rows that are older than the grace time. */
  public Prunable prunable(Duration grace, int limit) {
    return slow(
        Prunable.class,
        "select ids, (written::pg_lsn - '0/0')::bigint from escapement.prunable_outbox(?, ?)",
        grace,
        limit);
  }

  /**
   * Deletes relayed rows.
   *
   * @param last the last relayed row, which {@link #hasRow} still knows afterwards
   * @return how many existed
   */
  public long prune(List<Long> ids, @Nullable RelayedRow last) {
    return slow(
        Long.class,
        "select escapement.prune_outbox(?, ?)",
        Sql.array("int8", ids),
        last == null ? 0 : last.id());
  }

  /** Ends the session and aborts the creation of a slot. */
  @Override
  public void close() {
    replication.abort();
    PrimaryFinder.closeQuietly(connection);
  }

  /** Closes the connection if the answer takes longer than the limit. */
  private synchronized <T> List<T> query(
      Duration limit, Class<T> type, String sql, @Nullable Object... arguments) {
    try {
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(limit.toMillis()));
      return Sql.list(connection, type, sql, arguments);
    } catch (SQLException e) {
      throw new LedgerException(
          ConnectionFailures.isOutage(e)
              ? "the connection to PostgreSQL at " + address + " is lost"
              : Sql.functionIn(sql),
          e);
    }
  }

  private <T> List<T> list(Class<T> type, String sql, @Nullable Object... arguments) {
    return query(quickLimit, type, sql, arguments);
  }

  /** For statements on tables, which may wait for locks or read much. */
  private <T> T slow(Class<T> type, String sql, @Nullable Object... arguments) {
    return query(slowLimit, type, sql, arguments).get(0);
  }

  private <T> T one(Class<T> type, String sql, @Nullable Object... arguments) {
    return list(type, sql, arguments).get(0);
  }

  private void execute(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new LedgerException(sql, e);
    }
  }
}
