package io.escapement.bench.sql;

import io.escapement.embedded.TemporaryDatabase;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Role;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/** A new database, dropped when it is closed. Not thread-safe. */
public final class BenchDatabase implements AutoCloseable {

  private static final int HISTORY_STEP = 250_000;
  private static final String NO_PERMISSION = "42501";

  private final LedgerConfig server;
  private final String name;
  private final TemporaryDatabase database;
  private final LedgerConfig config;
  private final BenchSql sql;
  private boolean hasLogin;

  /** The server may be given by any of its databases. The user must be able to create others. */
  public BenchDatabase(LedgerConfig server, String name) {
    this.server = server;
    this.name = name;
    this.database = new TemporaryDatabase(server.url(), server.user(), server.password(), name);
    this.config = server.withUrl(database.url());
    this.sql = connect();
  }

  public LedgerConfig config() {
    return config;
  }

  BenchSql sql() {
    return sql;
  }

  public BenchSql connect() {
    return BenchSql.connect(config);
  }

  /** The number of decided records of a requests topic. */
  public long decided(String topic) {
    return sql.number("decided", topic);
  }

  /** Vacuums, analyzes and writes dirty pages, so that all cases start in the same state. */
  public void vacuum() {
    sql.update("vacuum");
    try {
      sql.update("checkpoint");
    } catch (LedgerException e) {
      // Without permission for a checkpoint, the results vary more.
      if (!NO_PERMISSION.equals(e.sqlState())) {
        throw e;
      }
    }
  }

  /**
   * Blocks all ingest processes until it is closed, which must be before their lock timeout. The
   * query {@code gate_waiting} counts the blocked sessions.
   */
  public BenchSql closeGate() {
    BenchSql gate = connect().begin(Connection.TRANSACTION_READ_COMMITTED);
    gate.update("gate");
    return gate;
  }

  /** Until it is closed, vacuum can't remove rows that are deleted from now on. */
  public BenchSql oldSnapshot() {
    BenchSql snapshot = connect().begin(Connection.TRANSACTION_REPEATABLE_READ);
    snapshot.number("old_snapshot");
    return snapshot;
  }

  /** The size on disk, with indexes and TOAST. */
  public long outboxBytes() {
    return sql.number("outbox_bytes");
  }

  public BareLoop bareLoop(BareLoop.Shape shape, long firstTask) {
    return new BareLoop(connect(), shape, firstTask);
  }

  /**
   * The lower bound for the cost of a dispatcher: claims due tasks in one transaction and completes
   * them in a second one.
   *
   * @return the number of tasks
   */
  public int drainBare(int batch) {
    return sql.drain("bare_claim", "bare_complete", batch);
  }

  /** Creates the due jobs of a loop on minimal tables. */
  public void createPeerJobs(int jobs, int valueBytes) {
    sql.update("effect");
    sql.update("peer_jobs", valueBytes, jobs);
  }

  /** Creates an application's tables, and a login that is dropped with this database. */
  public ApplicationDatabase application(int valueBytes) {
    hasLogin = true;
    return new ApplicationDatabase(
        sql, LedgerConfig.of(config.url(), name, UUID.randomUUID().toString()), valueBytes);
  }

  /** The name of a login that is dropped with this database. */
  public String applicationLogin() {
    return name + "_app";
  }

  /** Lets {@link #applicationLogin} create schemas. */
  public void allowSchemas() {
    sql.update("allow_schemas");
  }

  /** The sessions of a login, except those of the Spring application's own pool. */
  public long connectionsOutsideOfPool(String login) {
    return sql.number("connections", login);
  }

  /** The rows that jobs have inserted, whether or not they are committed. */
  public long effectsBegun() {
    return sql.number("effects_begun");
  }

  /**
   * Creates accepted tasks without outbox rows, so dispatchers get no hints.
   *
   * @param firstDue time until the first task is due; negative: it is overdue
   * @param step between the due times of two tasks
   * @return the due time of the first task
   */
  public Instant loadWaiting(BareLoop.Shape shape, int tasks, Duration firstDue, Duration step) {
    return sql.row(
        "waiting",
        row -> row.getObject(1, OffsetDateTime.class).toInstant(),
        shape.source(),
        shape.tenants(),
        shape.kind(),
        shape.valueBytes(),
        tasks,
        TimeUnit.NANOSECONDS.toMicros(firstDue.toNanos()),
        TimeUnit.NANOSECONDS.toMicros(step.toNanos()));
  }

  /**
   * Fills an empty ledger with overdue tasks, and creates their tenants.
   *
   * @param kinds how many; their names are the shape's kind and a number
   */
  public void loadBacklog(BareLoop.Shape shape, int kinds, int tasks) {
    sql.update("drop_indexes");
    sql.update(
        "backlog", shape.source(), shape.tenants(), shape.kind(), kinds, shape.valueBytes(), tasks);
    sql.update("create_indexes");
  }

  /** Creates the first task of a key of the first tenant, and quarantines it. */
  public void blockKey(BareLoop.Shape shape, String key) {
    sql.number(
        "key_head", shape.source(), key, shape.tenant(0), shape.kind(), shape.valueBytes(), key);
    sql.number("quarantine", shape.source(), key);
  }

  /** Creates tasks like the one of {@link #blockKey}, which wait behind it. */
  public void loadFollowers(BareLoop.Shape shape, String key, int tasks) {
    sql.number("followers", shape.source(), key, tasks);
  }

  /** Deletes the waiting tasks of a kind that were never claimed, and returns their number. */
  public long removeWaiting(String kind) {
    return sql.number("remove_waiting", kind);
  }

  /** Defines schedules that are due at each full hour of UTC, named by the prefix and a number. */
  public void defineHourly(BareLoop.Shape shape, String prefix, List<String> zones, int schedules) {
    sql.number(
        "hourly",
        shape.source(),
        prefix,
        shape.kind(),
        shape.valueBytes(),
        shape.tenants(),
        sql.array("text", zones.toArray()),
        schedules);
  }

  /**
   * Sets the schedules' clock so that it reaches a time after a delay.
   *
   * @return when that is by the real clock
   */
  public Instant setScheduleClock(Instant time, Duration delay) {
    return sql.row(
        "schedule_clock",
        row -> row.getObject(1, OffsetDateTime.class).toInstant(),
        time.atOffset(ZoneOffset.UTC),
        TimeUnit.NANOSECONDS.toMicros(delay.toNanos()));
  }

  /** Divides the global limits among the tenants as reservations, or removes these. */
  public void reserveAll(boolean reserved) {
    sql.number("reserve_all", reserved, reserved);
  }

  /** The attempts of a kind that were claimed since a time and have ended. */
  public List<TimedAttempt> attempts(String kind, Instant since) {
    return sql.rows(
        "attempts",
        row ->
            new TimedAttempt(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getObject(4, OffsetDateTime.class).toInstant(),
                row.getObject(5, OffsetDateTime.class).toInstant(),
                row.getBoolean(6)),
        kind,
        since.atOffset(ZoneOffset.UTC));
  }

  /** What {@code audit()} finds. */
  public List<String> violations() {
    return sql.rows("violations", row -> row.getString(1));
  }

  /** The outstanding tasks of a tenant, or of all tenants for "". */
  public long outstanding(String tenant) {
    return sql.number("outstanding", tenant);
  }

  public Instant clock() {
    return sql.row("clock", row -> row.getObject(1, OffsetDateTime.class).toInstant());
  }

  public PipelineTables pipeline() {
    return new PipelineTables(sql);
  }

  /** Only tasks that were due in this time and are done. */
  public ClaimLateness lateness(Instant dueFrom, Instant dueUntil) {
    return sql.row(
        "claim_lateness",
        row ->
            new ClaimLateness(
                row.getLong(1),
                row.getDouble(2),
                row.getDouble(3),
                row.getDouble(4),
                row.getDouble(5)),
        dueFrom.atOffset(ZoneOffset.UTC),
        dueUntil.atOffset(ZoneOffset.UTC));
  }

  /** Measures the load by the sessions of a role. */
  public UsageMeter usage(Role role) {
    return new UsageMeter(new BenchDatabase(server, name + "_meter"), role, name);
  }

  /**
   * Creates tasks that are done.
   *
   * @param randomIds whether event ids are random or increasing
   * @param progress gets the number of tasks so far
   */
  public void loadHistory(
      BareLoop.Shape shape, boolean randomIds, long tasks, LongConsumer progress) {
    for (long done = 0; done < tasks; ) {
      int step = (int) Math.min(HISTORY_STEP, tasks - done);
      sql.update(
          "history",
          shape.source(),
          randomIds,
          shape.tenants(),
          shape.kind(),
          shape.valueBytes(),
          step);
      done += step;
      progress.accept(done);
    }
  }

  /** Drops the database even if there are other connections. */
  @Override
  public void close() {
    sql.close();
    database.close();
    if (hasLogin) {
      try (BenchSql other = BenchSql.connect(server)) {
        other.dropRole(name);
      }
    }
  }
}
