package io.escapement.ledger;

import io.micrometer.core.instrument.Metrics;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.MigrationState;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.flywaydb.database.postgresql.PostgreSQLConfigurationExtension;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates a database to this version's schema.
 *
 * <p>Cost: seconds on an empty database. Each run invalidates the database's cached query plans.
 * Concurrent migrators wait for each other. The services may keep running: a migration waits for a
 * lock for two seconds at most and is then repeated, up to {@value #MAX_TRIES} times. Failure:
 * {@link LedgerUnavailableException}; the schema stays at the last migration that succeeded. A new
 * ledger and one of format 1 take one transaction: see {@link LedgerInstall} and {@link
 * Format1Conversion}.
 */
public final class Migrator {

  private static final Logger LOG = LoggerFactory.getLogger(Migrator.class);
  private static final String SCHEMA = "escapement";

  /** Tells the sessions of migrators from those of running parts. */
  static final String APPLICATION = "escapement migrate";

  /** Others who need the lock queue behind the migration for this long. */
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(2);

  /**
   * An administrator's migration must create its objects as the ledger's owner. The existing
   * functions run as that owner, and could not use anyone else's.
   */
  private static final String ACT_AS_OWNER =
      """
      select set_config('role', pg_get_userbyid(relowner), false) from pg_class
      where relnamespace = to_regnamespace('escapement') and relname = 'flyway_schema_history'
        and pg_has_role(relowner, 'usage')""";

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final int MAX_TRIES = 60;

  /** SQLSTATE of lock timeouts and deadlocks. */
  private static final Set<String> RETRYABLE = Set.of("55P03", "40P01");

  /** SQLSTATE of a missing privilege, and of a read-only session. */
  private static final Set<String> NOT_ALLOWED = Set.of("42501", Connections.READ_ONLY);

  private static final String DEPENDENT_OBJECTS = "2BP01";

  /** SQLSTATE of {@code raise_fault()}. */
  private static final String REFUSED = "22023";

  /** The default of {@code relay.slot}. */
  private static final String SLOT = "escapement_outbox";

  /**
   * What a migration did.
   *
   * @param applied the number of migrations
   * @param repairs lines that describe them; see {@link LedgerRepair}
   */
  public record Result(int applied, List<String> repairs) {}

  /** The properties of a ledger that determine its topics. */
  public record TopicNeeds(List<String> queues, int maxPayloadBytes) {}

  private Migrator() {}

  /** Like {@link #run} for the default slot; returns how many migrations were applied. */
  public static int migrate(LedgerConfig config) {
    return run(config, SLOT).applied();
  }

  /**
   * Applies the pending migrations, and restores missing roles, grants and the publication. A
   * schema of a later version stays as it is.
   *
   * @param slot the relay's, which can't be used any more after the publication was missing
   */
  public static Result run(LedgerConfig config, String slot) {
    prepare(config, false);
    int converted = convert(config);
    SchemaState schema = schema(config);
    if (schema.isTooNew()) {
      throw new LedgerUnavailableException(
          "%s: the schema is newer than this program (it has %s) and was not changed; use the newer version of Escapement"
              .formatted(
                  LedgerUrl.of(config.url()).setting(), String.join(", ", schema.unknown())));
    }
    if (schema.isNewer()) {
      LOG.warn("the schema is of a newer version and stays so: it has {}", schema.unknown());
      return new Result(0, List.of());
    }
    List<String> oldGrants =
        ask(
            config,
            "migrated",
            connection -> {
              Sql.execute(connection, SqlScript.setup("before_install"));
              LedgerRepair.createRoles(connection);
              return LedgerRepair.grantees(connection);
            });
    int installed =
        ask(
            config,
            "migrated",
            connection -> {
              Sql.execute(connection, ACT_AS_OWNER);
              return LedgerInstall.run(connection);
            });
    int applied = installed + converted;
    if (installed == 0 && needsFlyway(config, schema)) {
      applied += migrate(config, SqlScript.migrations());
    }
    return new Result(
        applied,
        ask(config, "repaired", connection -> LedgerRepair.run(connection, slot, oldGrants)));
  }

  /** Flyway takes a second to find that it has nothing to do. It refuses other logins, though. */
  private static boolean needsFlyway(LedgerConfig config, SchemaState schema) {
    return !schema.pending().isEmpty()
        || ask(config, "read", session -> Sql.list(session, String.class, ACT_AS_OWNER).isEmpty());
  }

  /**
   * Stores whether a migrated ledger uses Kafka, and returns whether that has changed it.
   *
   * @param slot the relay's
   * @throws LedgerUnavailableException with the reason and the fix if the change is refused
   */
  public static boolean setKafka(LedgerConfig config, boolean enabled, String slot) {
    return changeMode(config, "select escapement.set_kafka(?, ?)", enabled, slot);
  }

  /** Changes nothing, and throws as {@link #setKafka} would if it were to add Kafka. */
  public static void requireKafkaPossible(LedgerConfig config) {
    changeMode(config, "begin; select escapement.set_kafka(?, ?); rollback", true, "");
  }

  private static boolean changeMode(
      LedgerConfig config, String call, boolean enabled, String slot) {
    try (Connection connection = new Sessions(config).getConnection()) {
      return Sql.list(connection, Boolean.class, call, enabled, slot).getFirst();
    } catch (SQLException e) {
      if (REFUSED.equals(e.getSQLState())) {
        throw new LedgerUnavailableException(
            "kafka.enabled: " + ConnectionFailures.reason(e).replaceFirst("^ERROR: ", ""), e);
      }
      throw failure(config, "changed", e);
    }
  }

  /** Changes nothing, and throws if the server or the login does not allow a migration. */
  public static void check(LedgerConfig config) {
    prepare(config, true);
  }

  /** Compares the schema with this program's as the configured user, who needs no role for it. */
  public static SchemaState schema(LedgerConfig config) {
    try {
      return SchemaState.of(new Sql(new Sessions(config), Metrics.globalRegistry));
    } catch (LedgerException e) {
      throw failure(config, "read", e);
    }
  }

  /** Reads as the configured user, who needs no role for it. */
  public static TopicNeeds topicNeeds(LedgerConfig config) {
    String query =
        "select array(select queue from escapement.queues), max_payload_bytes from escapement.settings";
    return ask(
        config, "read", connection -> Sql.list(connection, TopicNeeds.class, query).getFirst());
  }

  /** Reads as the configured user, who needs no role for it. */
  public static LedgerSettings settings(LedgerConfig config) {
    return ask(
        config,
        "read",
        connection -> Sql.list(connection, LedgerSettings.class, LedgerSettings.QUERY).getFirst());
  }

  private interface Step<T> {
    T on(Connection connection) throws SQLException;
  }

  private static <T> T ask(LedgerConfig config, String verb, Step<T> step) {
    try (Connection connection = new Sessions(config).getConnection()) {
      return step.on(connection);
    } catch (SQLException e) {
      throw failure(config, verb, e);
    }
  }

  private static int convert(LedgerConfig config) {
    try {
      return Format1Conversion.run(config, SqlScript.migrations());
    } catch (SQLException e) {
      throw failure(config, "converted from format 1", e);
    }
  }

  /**
   * A migration checks its login's rights only after a failure, because other grants than the
   * expected ones may suffice.
   */
  static void prepare(LedgerConfig config, boolean withLogin) {
    DirectConnection.require(config, "migrate");
    LedgerUrl url = LedgerUrl.of(config.url());
    ask(config, "read", MigrationNeeds::of)
        .ofServer(url)
        .map(lack -> url.setting() + ": " + lack)
        .or(() -> withLogin ? lackOfLogin(config) : Optional.empty())
        .ifPresent(
            line -> {
              throw new LedgerUnavailableException(line);
            });
  }

  private static Optional<String> lackOfLogin(LedgerConfig config) {
    try (Connection connection = new Sessions(config).getConnection()) {
      return MigrationNeeds.of(connection).ofLogin(connection).map(lack -> "ledger.user: " + lack);
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  static int migrate(LedgerConfig config, List<SqlScript> migrations) {
    FlywayScripts scripts = new FlywayScripts(migrations);
    ask(
        config,
        "migrated",
        connection -> {
          scripts.updatePositions(connection);
          return true;
        });
    FluentConfiguration settings =
        Flyway.configure()
            .dataSource(new Sessions(config, ACT_AS_OWNER))
            .placeholderReplacement(false)
            .schemas(SCHEMA)
            .defaultSchema(SCHEMA)
            .createSchemas(true)
            .resourceProvider(scripts)
            // Otherwise Flyway would look for the Java migrations of an application.
            .javaMigrationClassProvider(List::of)
            // A repeatable migration may be renamed or deleted; see SchemaState. Release 0.2.0 does
            // not ignore them, which keeps it from replacing newer functions by its own.
            .ignoreMigrationPatterns("*:future", "repeatable:missing")
            .callbacks(new ImpliedStatements(migrations), new CustomGrants())
            .validateMigrationNaming(true);
    // By default a transaction holds Flyway's lock, and an index that is built concurrently would
    // wait for it.
    settings
        .getConfigurationExtension(PostgreSQLConfigurationExtension.class)
        .setTransactionalLock(false);
    // Wait without limit: another migrator may be building an index.
    // Not -1 ("no limit"): that sets a static flag, which another Flyway in this JVM would clear
    // during the wait. A count is copied when the wait begins.
    settings.lockRetryCount(Integer.MAX_VALUE);
    Flyway flyway = settings.load();
    try {
      return migrate(flyway);
    } catch (FlywayValidateException e) {
      LedgerUrl url = LedgerUrl.of(config.url());
      throw new LedgerUnavailableException(
          "%s: the schema of %s was migrated with files that differ from this program's (%s); use the version of Escapement that migrated it last, or a later release"
              .formatted(url.setting(), url, differing(flyway)),
          e);
    } catch (FlywayException e) {
      throw failure(config, "migrated", e);
    }
  }

  private static String differing(Flyway flyway) {
    return Arrays.stream(flyway.info().all())
        .filter(
            one ->
                !one.getState().isResolved()
                    || one.getState() == MigrationState.IGNORED
                    || (one.isVersioned()
                        && !(one.isChecksumMatching() && one.isDescriptionMatching())))
        .map(MigrationInfo::getScript)
        .distinct()
        .collect(Collectors.joining(", "));
  }

  private static LedgerUnavailableException failure(LedgerConfig config, String verb, Exception e) {
    Optional<String> lack =
        NOT_ALLOWED.contains(sqlState(e)) ? lackOfLogin(config) : Optional.empty();
    if (lack.isPresent()) {
      return new LedgerUnavailableException(lack.get(), e);
    }
    String fix =
        RETRYABLE.contains(sqlState(e))
            ? "; end the open transactions that use the ledger, then migrate again"
            : sqlState(e).equals(DEPENDENT_OBJECTS)
                ? "; drop your views and functions that use it, migrate again, then create them again"
                : "";
    LedgerUrl url = LedgerUrl.of(config.url());
    return new LedgerUnavailableException(
        "%s: the schema of %s could not be %s: %s%s"
            .formatted(url.setting(), url, verb, ConnectionFailures.reason(e), fix),
        e);
  }

  /**
   * Retries after each lock timeout. The timeout is short, so that other sessions never wait long
   * behind a migration.
   */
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

  /** Opens a migrator's sessions. Flyway prints their URL, so it has no passwords. */
  private static final class Sessions extends PGSimpleDataSource {
    private static final long serialVersionUID = 1L;

    private final transient LedgerConfig config;
    private final String setup;

    Sessions(LedgerConfig config) {
      this(config, "");
    }

    Sessions(LedgerConfig config, String setup) {
      this.config = config;
      this.setup = setup;
    }

    @Override
    public Connection getConnection() throws SQLException {
      Connection connection =
          Connections.connect(config, "ApplicationName", APPLICATION, "socketTimeout", "0");
      try {
        Sql.execute(
            connection,
            "set default_transaction_isolation = 'read committed'; set lock_timeout = %d; %s; %s"
                .formatted(LOCK_TIMEOUT.toMillis(), SchemaTimeouts.OFF_IN_SESSION, setup));
        return connection;
      } catch (SQLException e) {
        connection.close();
        throw e;
      }
    }
  }
}
