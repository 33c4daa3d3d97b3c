package io.escapement.ledger;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * The queries that every role may make. Subclasses add the operations of one role.
 *
 * <p>Cost: each call is one statement in its own transaction and one round trip, whatever the size
 * of the batch. Threads: any; each call takes a connection from the pool. Failure: {@link
 * LedgerException}; the call may or may not have been committed, and each operation says how to
 * find out. Expected outcomes are return values.
 */
public class Ledger implements AutoCloseable {

  private record Position(UUID topicId, int partition, StoredPosition position) {}

  private static final Duration OUTAGE = Duration.ofSeconds(10);

  /** The host name: the part of the JVM's name after "pid@". */
  private static final String HOST =
      ManagementFactory.getRuntimeMXBean().getName().replaceFirst(".*@", "");

  protected final Sql sql;
  private final DataSource source;
  private final MeterRegistry registry;

  /**
   * Connects with a role and checks that the database has a ledger.
   *
   * @throws LedgerUnavailableException with one line that names the setting and the fix
   */
  public Ledger(LedgerConfig config, Role role) {
    this(config, role, Metrics.globalRegistry);
  }

  /** Connects with a {@link #meterRegistry} other than Micrometer's global one. */
  public Ledger(LedgerConfig config, Role role, MeterRegistry registry) {
    this(Connections.open(config, role, registry), registry);
  }

  /** For tests, which wrap the pool of a role. */
  protected Ledger(DataSource source) {
    this(source, Metrics.globalRegistry);
  }

  protected Ledger(DataSource source, MeterRegistry registry) {
    this.source = source;
    this.registry = registry;
    this.sql = new Sql(source, registry);
  }

  /** Holds the meters of this ledger's calls and connections, and of the part that uses it. */
  public MeterRegistry meterRegistry() {
    return registry;
  }

  public LedgerSettings settings() {
    return sql.one(LedgerSettings.class, LedgerSettings.QUERY);
  }

  public List<Kind> kinds() {
    return sql.list(
        Kind.class,
        "select name, queue, channels from escapement.kinds where not retired order by name");
  }

  /** Every queue in which tasks may wait. */
  public List<String> queues() {
    return sql.list(String.class, "select queue from escapement.queues order by queue");
  }

  public List<ChannelDefinition> channels() {
    return sql.list(
        ChannelDefinition.class,
        """
        select name, contract, timeout_millis, settle_millis, key_retention_millis
        from escapement.channels order by name""");
  }

  public Preconditions preconditions() {
    return sql.one(
        Preconditions.class,
        """
        select server_version, wal_level, max_slot_wal_keep_mb, max_replication_slots,
          replication_slots, max_connections, synchronous_commit, durable, encoding,
          shortest_guard_millis, max_payload_bytes, default_tenant_tasks, default_tenant_bytes,
          max_tenants, max_tasks, max_bytes, tenants, tenants_above, clock
        from escapement.preconditions""");
  }

  public SchemaState schema() {
    return SchemaState.of(sql);
  }

  /** The database's clock, which decides about due times and leases. */
  public Instant clock() {
    return sql.one(Instant.class, "select escapement.clock()");
  }

  /** The positions of these partitions. Partitions without a position are absent. */
  public Map<PartitionKey, StoredPosition> positions(Collection<PartitionKey> partitions) {
    List<Position> known =
        sql.list(
            Position.class,
            "select topic_id, partition, position, epoch, stopped from escapement.positions(?, ?)",
            Sql.array("uuid", partitions.stream().map(PartitionKey::topicId).toList()),
            Sql.array("int4", partitions.stream().map(PartitionKey::partition).toList()));
    Map<PartitionKey, StoredPosition> positions = new HashMap<>();
    for (PartitionKey key : partitions) {
      for (Position one : known) {
        if (one.topicId().equals(key.topicId()) && one.partition() == key.partition()) {
          positions.put(key, one.position());
        }
      }
    }
    return positions;
  }

  /** Keeps a partition stopped at its position until an operator has moved it. */
  public void stopPosition(PartitionKey partition, long expected, String reason) {
    sql.one(
        Boolean.class,
        "select true from escapement.stop_position(?, ?, ?, ?)",
        partition.topicId(),
        partition.partition(),
        expected,
        reason);
  }

  /** The metrics of the whole ledger. */
  public List<Figure> figures() {
    return sql.list(Figure.class, "select metric, help, labels, value from escapement.figures()");
  }

  /** Stores that a part runs in this process, with its status. */
  public void report(UUID process, String part, ProcessReport report) {
    ProcessHandle self = ProcessHandle.current();
    String version = Ledger.class.getPackage().getImplementationVersion();
    sql.one(
        Boolean.class,
        "select true from escapement.report_process(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        process,
        part,
        HOST,
        self.pid(),
        version == null ? "not packaged" : version,
        report.state(),
        report.owned(),
        texts(report.queues()),
        texts(report.kinds()),
        texts(report.channels()),
        texts(report.troubles()),
        texts(report.limits()),
        texts(report.outages()),
        texts(report.failing()));
  }

  /** Stores the backlog of this minute for the console's charts, unless another process has. */
  public void sampleBacklog() {
    sql.one(Boolean.class, "select true from escapement.sample_backlog()");
  }

  /** Finalizes the marks that dispatchers have left. Returns the argument of the next call. */
  public Instant sweepMarks(Instant from) {
    return sql.one(Instant.class, "select escapement.internal_sweep_marks(?)", from);
  }

  private static Object texts(List<String> texts) {
    return Sql.array(
        "text", texts.stream().map(text -> Texts.storable(text, Limits.DETAIL_BYTES)).toList());
  }

  /**
   * Whether no call has reached the database for some seconds, so that other processes should get
   * this one's share of the work.
   */
  public boolean isUnreachable() {
    return sql.unreachableFor().compareTo(OUTAGE) > 0;
  }

  /** Sets the maximum number of connections. */
  public void resize(int connections) {
    if (source instanceof HikariDataSource pool) {
      pool.setMaximumPoolSize(connections);
    }
  }

  @Override
  public void close() {
    if (source instanceof HikariDataSource pool) {
      pool.close();
    }
  }
}
