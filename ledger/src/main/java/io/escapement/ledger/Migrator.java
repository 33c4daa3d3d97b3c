package io.escapement.ledger;

import io.micrometer.core.instrument.Metrics;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.flywaydb.database.postgresql.PostgreSQLConfigurationExtension;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates a database to this version's schema.
 *
 * <p>Cost: seconds on an empty database, nothing if the schema is current. Concurrent migrators
 * wait for each other. The services may keep running: a migration waits for a lock for two seconds
 * at most and is then repeated, up to {@value #MAX_TRIES} times. Failure: {@link
 * LedgerUnavailableException}; the schema stays at the last migration that succeeded.
 */
public final class Migrator {

  private static final Logger LOG = LoggerFactory.getLogger(Migrator.class);
  static final String MIGRATIONS = "classpath:io/escapement/ledger/migration";
  private static final String SCHEMA = "escapement";

  /** Others who need the lock queue behind the migration for this long. */
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final int MAX_TRIES = 60;

  /** SQLSTATE of lock timeouts and deadlocks. */
  private static final Set<String> RETRYABLE = Set.of("55P03", "40P01");

  private Migrator() {}

  /**
   * Applies the pending migrations. The user must be allowed to create schemas, roles and
   * publications. A schema of a later version stays as it is.
   *
   * @return how many were applied
   */
  public static int migrate(LedgerConfig config) {
    checkServer(config);
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(config.url());
    source.setUser(config.user());
    source.setPassword(config.password());
    SchemaState schema = SchemaState.of(new Sql(source, Metrics.globalRegistry));
    if (schema.isNewer()) {
      LOG.warn("the schema is of a newer version and stays so: it has {}", schema.unknown());
      return 0;
    }
    return migrate(config, MIGRATIONS);
  }

  private static void checkServer(LedgerConfig config) {
    try (Connection probe = Connections.connect(config)) {
      int version = probe.getMetaData().getDatabaseMajorVersion();
      if (version < 15) {
        throw new LedgerUnavailableException(
            "ledger.url: PostgreSQL " + version + " is too old; use 15 or newer");
      }
    } catch (SQLException e) {
      throw Connections.unavailable(config, null, e);
    }
  }

  static int migrate(LedgerConfig config, String... locations) {
    FluentConfiguration settings =
        Flyway.configure()
            .dataSource(config.url(), config.user(), config.password())
            .initSql("set lock_timeout = '" + LOCK_TIMEOUT.toMillis() + "ms'")
            .schemas(SCHEMA)
            .defaultSchema(SCHEMA)
            .createSchemas(true)
            .locations(locations)
            .callbacks(new Comments())
            .validateMigrationNaming(true);
    // By default a transaction holds Flyway's lock, and an index that is built concurrently would
    // wait for it.
    settings
        .getConfigurationExtension(PostgreSQLConfigurationExtension.class)
        .setTransactionalLock(false);
    // Wait without limit: another migrator may be building an index.
    settings.lockRetryCount(-1);
    Flyway flyway = settings.load();
    try {
      return migrate(flyway);
    } catch (FlywayException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new LedgerUnavailableException(
          "ledger.url: the schema of "
              + config.url()
              + " could not be migrated: "
              + String.valueOf(cause.getMessage()).lines().findFirst().orElse("")
              + "; the user '"
              + config.user()
              + "' must own the database and be allowed to create roles",
          e);
    }
  }

  /** Gives up locks again and again, so that nobody waits long behind a migration. */
  private static int migrate(Flyway flyway) {
    for (int tries = 1; ; tries++) {
      if (Arrays.stream(flyway.info().all()).anyMatch(one -> one.getState().isFailed())) {
        // Lets a migration that failed outside of a transaction run again.
        flyway.repair();
      }
      try {
        return flyway.migrate().migrationsExecuted;
      } catch (FlywayException e) {
        if (tries == MAX_TRIES || !RETRYABLE.contains(sqlState(e))) {
          throw e;
        }
        LOG.warn("the migration did not get a lock in time; trying again");
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }

  private static String sqlState(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException sql && sql.getSQLState() != null) {
        return sql.getSQLState();
      }
    }
    return "";
  }
}
