package io.escapement.ledger;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A migrated database of its own on a PostgreSQL server that all tests of one JVM share. The server
 * ends with the JVM.
 */
public class TestLedger implements AutoCloseable, AfterEachCallback {

  /** Every slot there is. */
  public static final List<Integer> ALL_SLOTS = IntStream.range(0, 256).boxed().toList();

  private static final String USER = "postgres";
  private static final AtomicInteger NEXT = new AtomicInteger();

  private final String name;
  private final LedgerConfig config;
  final ReusedSessions sessions;
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final List<Ledger> open = new CopyOnWriteArrayList<>();

  private TestLedger(String name, LedgerConfig config) {
    this.name = name;
    this.config = config;
    this.sessions = new ReusedSessions(config);
  }

  /** The same database and sessions. */
  TestLedger(TestLedger other) {
    this.name = other.name;
    this.config = other.config;
    this.sessions = other.sessions;
  }

  /**
   * Like {@link #create} for a fraction of the CPU time: an earlier test's database and sessions,
   * with the rows and sequences of a new one. Not for tests that look at plans, statistics or the
   * meters of its own ledgers, or leave threads running.
   */
  public static TestLedger reused() {
    return new ReusedLedger(ReusedDatabase.take());
  }

  /** A new database with the current schema and one kind, {@code work}. */
  public static TestLedger create() {
    return copyOf(Template.name());
  }

  /** Like {@link #reused}, but like {@link #create} for a test method marked {@link NewLedger}. */
  static TestLedger reusedUnlessMarked(TestInfo test) {
    boolean marked = test.getTestMethod().orElseThrow().isAnnotationPresent(NewLedger.class);
    return marked ? create() : reused();
  }

  /**
   * Like {@link #create}, for all tests of a class: an {@link OwnerSession} gets a used session.
   */
  static TestLedger createShared() {
    return new TestLedger(create()) {
      @Override
      Connection openSession() throws SQLException {
        return sessions.take();
      }

      @Override
      void closeSession(Connection session) throws SQLException {
        sessions.giveBack(session);
      }
    };
  }

  /** A new database with only what the migrations make: no rules for tests, and no kind. */
  static TestLedger createPlain() {
    return copyOf(Template.plainName());
  }

  /** A new database without a schema. */
  public static TestLedger createEmpty() {
    return copyOf("template1");
  }

  /** The same as {@link #create}, with an ICU locale for the order of text. */
  static TestLedger createWithCollation(String locale) {
    TestLedger db = copyOf("template0 locale_provider icu icu_locale '" + locale + "'");
    Migrator.migrate(db.config);
    return db.withRulesAndKind();
  }

  /** The same as {@link #create}, without a kind, on a test's own {@link MigratedServer}. */
  public static TestLedger createOn(EmbeddedDatabase server) {
    String name = "ledger_" + NEXT.incrementAndGet();
    server.execute(
        "postgres",
        "create database " + name + " template " + MigratedServer.DATABASE + " strategy file_copy");
    return new TestLedger(name, LedgerConfig.of(server.jdbcUrl(name), USER, USER));
  }

  /** Adds what {@link #create} has and {@link #createOn} lacks. */
  TestLedger withRulesAndKind() {
    execute(script("row_rules.sql"));
    withClaims();
    try (TestOperator operator = new TestOperator(config, meters)) {
      operator.defineKind(KindDefinition.local("work"), "test");
    }
    return this;
  }

  /** Adds the functions of {@code claims.sql}, which {@link #create} has already. */
  TestLedger withClaims() {
    execute(script("claims.sql"));
    return this;
  }

  public static String script(String file) {
    try (InputStream in = TestLedger.class.getResourceAsStream(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static TestLedger copyOf(String template) {
    String name = "ledger_" + NEXT.incrementAndGet();
    // The default strategy writes every page to the WAL, where each test's slot must read it.
    runOnServer("create database " + name + " template " + template + " strategy file_copy");
    return new TestLedger(name, LedgerConfig.of(Server.INSTANCE.jdbcUrl(name), USER, USER));
  }

  private static void runOnServer(String sql) {
    try {
      Server.SESSIONS.run(statement -> statement.execute(sql));
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  /** Where it is, and a login that may do everything. */
  public LedgerConfig config() {
    return config;
  }

  /** A registry for this test alone. Tests that run at the same time share the global one. */
  public MeterRegistry meters() {
    return meters;
  }

  /** Its doors are closed with this fixture. */
  public IngestLedger ingest() {
    return keep(new IngestLedger(config, meters));
  }

  public DispatchLedger dispatcher() {
    return keep(new DispatchLedger(config, meters));
  }

  /** With a pool of its own. The caller closes it. */
  public DispatchLedger dispatcher(LedgerConfig wanted) {
    return new DispatchLedger(wanted, meters);
  }

  public TestOperator operator() {
    return keep(new TestOperator(config, meters));
  }

  public ReadLedger reader() {
    return keep(new ReadLedger(config, meters));
  }

  private <T extends Ledger> T keep(T ledger) {
    open.add(ledger);
    return ledger;
  }

  /** A plain connection as the owner; the caller closes it. */
  public Connection connection() throws SQLException {
    return DriverManager.getConnection(config.url(), config.user(), config.password());
  }

  /** For {@link OwnerSession}. */
  Connection openSession() throws SQLException {
    return connection();
  }

  void closeSession(Connection session) throws SQLException {
    session.close();
  }

  /** Runs statements as the owner. */
  public void execute(String sql) {
    try {
      sessions.run(statement -> statement.execute(sql));
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  /** Ends all leases now, so that a test can use long ones and need not wait. */
  public void expireLeases() {
    execute("update escapement.task set lease_until = clock_timestamp() where state = 'CLAIMED'");
  }

  /** The partitions that wait for room in a budget, like {@code requests-0 at 2: global_full}. */
  public List<String> held() {
    return column(
        "select topic || '-' || partition || ' at ' || position || ': ' || held_for"
            + " from escapement.ingest_positions where held_since is not null");
  }

  /** The first column of every row, as text. */
  public List<String> column(String sql) {
    try {
      return sessions.run(
          statement -> {
            ResultSet rows = statement.executeQuery(sql);
            List<String> values = new ArrayList<>();
            while (rows.next()) {
              values.add(String.valueOf(rows.getString(1)));
            }
            return values;
          });
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  /** Every event of the outbox, in order. */
  public List<OutboxEvent> events() {
    return column("select events from escapement.outbox order by id").stream()
        .flatMap(row -> OutboxRow.parse(row).stream())
        .toList();
  }

  /** What the outcome events of the outbox say, in order. */
  public List<String> outcomes() {
    return events().stream()
        .filter(OutboxEvent.Outcome.class::isInstance)
        .map(event -> ((OutboxEvent.Outcome) event).change())
        .toList();
  }

  /** The one number that a query answers with. */
  public long number(String sql) {
    return Long.parseLong(column(sql).get(0));
  }

  /** Counts sessions that wait for a lock in this database; other tests use the same server. */
  public long blockedSessions() {
    return number(
        "select count(*) from pg_stat_activity where datname = current_database()"
            + " and wait_event_type = 'Lock'");
  }

  /**
   * Admits requests of the kind {@code work} on a partition of its own, all due now.
   *
   * @return the decisions
   */
  public List<Decision> submit(IngestLedger ingest, Submission.Request... requests) {
    PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
    AdmissionBatch batch =
        new AdmissionBatch(
            List.of(new PositionAdvance(partition, null, requests.length)), List.of(requests));
    return ((Admission.Decided) ingest.admit(batch))
        .decisions().stream().map(Admission.Decided.One::decision).toList();
  }

  /** Closes its connection pools. The database stays until the server ends. */
  @Override
  public void close() {
    for (Ledger one : open) {
      one.close();
    }
    sessions.close();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    drop();
  }

  /**
   * Closes it and drops its database from the shared server. Deleting hundreds of databases at the
   * JVM's exit takes longer than Surefire waits.
   */
  public void drop() {
    close();
    runOnServer("drop database " + name + " with (force)");
  }

  /** Drops this database and gives another one its name, like a restore under running processes. */
  public void replaceBy(TestLedger restored) {
    restored.close();
    runOnServer("drop database " + name + " with (force)");
    runOnServer("alter database " + restored.name + " rename to " + name);
  }

  /** Migrated once: copying a database is ten times as quick as migrating one. */
  private static final class Template {
    private static final String NAME = MigratedServer.DATABASE;
    private static final String PLAIN = "plain_ledger";
    private static final String CATALOGS =
        "select tablename from pg_tables where schemaname = 'pg_catalog'";

    static {
      runOnServer("create database " + PLAIN + " template " + NAME + " strategy file_copy");
      runOnServer("alter database " + PLAIN + " allow_connections false");
      LedgerConfig config = MigratedServer.config(Server.INSTANCE);
      try (TestLedger template = new TestLedger(NAME, config).withRulesAndKind()) {
        // The data directory may be days old.
        template.execute("update escapement.budget set drained_at = now()");
        // Otherwise each copy would write its catalogs again, to mark their rows as committed.
        template.execute(
            "vacuum (freeze, analyze) " + String.join(", ", template.column(CATALOGS)));
      }
      // A session that is left in the template would block every copy.
      runOnServer("alter database " + NAME + " allow_connections false");
      runOnServer(
          "select pg_terminate_backend(pid) from pg_stat_activity where datname = '" + NAME + "'");
    }

    static String name() {
      return NAME;
    }

    static String plainName() {
      return PLAIN;
    }
  }

  /** Started by the first test that needs it. */
  private static final class Server {
    static final EmbeddedDatabase INSTANCE = MigratedServer.start();
    static final ReusedSessions SESSIONS =
        new ReusedSessions(LedgerConfig.of(INSTANCE.jdbcUrl("postgres"), USER, USER));
  }
}
