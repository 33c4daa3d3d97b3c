package io.escapement.ledger;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.ledger.metrics.Meters;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The connections of one role. They carry no state, because behind a pooler each transaction may
 * run in another session: {@link Sql} takes the role and sets the timeouts in every transaction.
 */
final class LedgerPool extends HikariDataSource {

  /** Then a connection that only a burst has needed is closed. */
  private static final Duration IDLE_LIMIT = Duration.ofSeconds(30);

  /**
   * HikariCP opens a spare connection if none is idle at its first check, after 100 ms. That is
   * usual while a part starts. So minimumIdle is 0 until the pool is used after this time.
   */
  private static final Duration START = Duration.ofSeconds(1);

  private final LedgerConfig config;
  private final Role role;
  private final TransactionSettings transactions;
  private final long startNanos = System.nanoTime();

  LedgerPool(
      LedgerConfig config, Role role, TransactionSettings transactions, MeterRegistry registry) {
    super(settings(config, role, registry));
    this.config = config;
    this.role = role;
    this.transactions = transactions;
    setMinimumIdle(config.poolSize() > 1 ? 0 : 1);
  }

  @Override
  public Connection getConnection() throws SQLException {
    if (getMinimumIdle() == 0 && System.nanoTime() - startNanos > START.toNanos()) {
      setMinimumIdle(1); // otherwise a full pool replaces no broken connection for those who wait
    }
    return super.getConnection();
  }

  private static HikariConfig settings(LedgerConfig config, Role role, MeterRegistry registry) {
    HikariConfig pool = new HikariConfig();
    pool.setPoolName("ledger-" + role.sqlName());
    pool.setDataSource(new Opener(config, role));
    pool.setMaximumPoolSize(config.poolSize());
    pool.setMinimumIdle(1);
    if (config.poolSize() > 1) { // HikariCP warns of it otherwise
      pool.setIdleTimeout(IDLE_LIMIT.toMillis());
    }
    pool.setConnectionTimeout(config.connectTimeout().toMillis());
    // Fail the start if the first connection fails. HikariCP reads the isolation level from it, and
    // never recovers if that read fails. Setting a level instead would change a pooler's sessions.
    pool.setInitializationFailTimeout(1);
    pool.setAutoCommit(true);
    if (Meters.takesLibraries(registry)) {
      pool.setMetricRegistry(registry);
    }
    return pool;
  }

  LedgerConfig config() {
    return config;
  }

  Role role() {
    return role;
  }

  TransactionSettings transactions() {
    return transactions;
  }

  /** Closes the idle connections now, and the others when they return. */
  void evictAll() {
    getHikariPoolMXBean().softEvictConnections();
  }

  /** HikariCP has no other way to let us look at a new connection. */
  private static final class Opener extends PGSimpleDataSource {

    private static final long serialVersionUID = 1L;

    private final transient LedgerConfig config;
    private final Role role;

    Opener(LedgerConfig config, Role role) {
      this.config = config;
      this.role = role;
    }

    @Override
    public Connection getConnection() throws SQLException {
      return Connections.connectFor(config, role);
    }

    /**
     * A pool that closes waits this many seconds for a connection that it is opening, then warns.
     */
    @Override
    public int getLoginTimeout() {
      return 2;
    }

    @Override
    public void setLoginTimeout(int seconds) {
      // Ignored: one limit for all hosts would end the attempt at the first unresponsive host.
    }
  }
}
