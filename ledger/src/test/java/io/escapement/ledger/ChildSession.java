package io.escapement.ledger;

import com.zaxxer.hikari.HikariDataSource;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.DueClaims;
import io.micrometer.core.instrument.Metrics;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * What a job in a child process has: doors on the test's database, kept from one job to the next
 * while the database stays the same, and words with the test.
 */
final class ChildSession implements AutoCloseable {

  /** The exit status of a process that left by {@link #halt}. */
  static final int HALTED = 86;

  private final String name;
  private final BufferedReader fromTest;
  private final PrintStream toTest;
  private final Map<Class<?>, Ledger> doors = new HashMap<>();
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private @Nullable String url;
  private @Nullable Connection owner;
  private @Nullable DueClaims hints;
  private int claims;

  ChildSession(String name, BufferedReader fromTest, PrintStream toTest) {
    this.name = name;
    this.fromTest = fromTest;
    this.toTest = toTest;
  }

  /** Turns to a database; what was open on another one is closed. */
  void use(String wanted) {
    if (!wanted.equals(url)) {
      close();
      url = wanted;
    }
  }

  /** The name that the server shows as its sessions' application. */
  String name() {
    return name;
  }

  LedgerConfig config() {
    return LedgerConfig.of(
            url + "?ApplicationName=" + name, EmbeddedDatabase.USER, EmbeddedDatabase.USER)
        .withPoolSize(1);
  }

  /** The doors, each on one connection. */
  IngestLedger ingest() {
    return door(IngestLedger.class, IngestLedger::new);
  }

  DispatchLedger dispatcher() {
    return door(DispatchLedger.class, DispatchLedger::new);
  }

  TestOperator operator() {
    return door(TestOperator.class, TestOperator::new);
  }

  /** Connects what a job under a role will use, so that it need not be waited for. */
  void connect(Role role) {
    switch (role) {
      case INGEST -> ingest();
      case DISPATCHER -> dispatcher();
      case OPERATOR -> operator();
      case RELAY, READER -> throw new IllegalArgumentException("no job is done as " + role);
    }
  }

  private <T extends Ledger> T door(Class<T> type, Function<LedgerConfig, T> connect) {
    return type.cast(doors.computeIfAbsent(type, t -> keep(connect.apply(config()))));
  }

  /** Asks for one request on a partition of its own. */
  Decision admit(Requests request) {
    AdmissionBatch batch = batch(request);
    return ((Admission.Decided) ingest().admit(batch)).decisions().get(0).decision();
  }

  /** One request on a partition of its own. */
  static AdmissionBatch batch(Requests request) {
    return batch(UUID.randomUUID(), request);
  }

  /** One request, the first of a topic's only partition. */
  static AdmissionBatch batch(UUID topic, Requests request) {
    PartitionKey partition = new PartitionKey("requests", topic, 0);
    return new AdmissionBatch(
        List.of(new PositionAdvance(partition, null, 1)), List.of(request.build()));
  }

  /** A lease owner that no claim has had. */
  String nextOwner() {
    return name + "/" + ++claims;
  }

  /** Claims one task after a hint, with the cursor of the last such claim; null if it fails. */
  @Nullable ClaimedTask claim(long task) {
    if (hints == null) {
      hints = new DueClaims(dispatcher(), name);
    }
    return hints.hinted(task);
  }

  /** Fetches as a worker, and returns the tokens. */
  List<String> fetch(int limit) throws SQLException {
    return column(
        "select token from escapement.worker_fetch('%s/worker', 'default', %d)"
            .formatted(name, limit));
  }

  /** Finishes a worker's task, or reports the ledger's refusal. Returns the task's state. */
  String finish(String token) throws SQLException {
    return mark("select escapement.worker_finish('" + token + "')")
        ? "DONE"
        : text("select escapement.worker_fail('" + token + "')");
  }

  /** Commits a statement that marks a task; false if the task is cancelled or locked. */
  boolean mark(String statement) throws SQLException {
    try {
      run("begin; " + statement);
      run("commit");
      return true;
    } catch (SQLException e) {
      if (!List.of("ES003", "ES004").contains(e.getSQLState())) {
        throw e;
      }
      run("rollback");
      return false;
    }
  }

  /** The first column of a query as the owner. */
  List<String> column(String sql) throws SQLException {
    return LoginSession.column(owner(), sql);
  }

  /** A connection as the owner, in no role, the same every time. */
  Connection owner() throws SQLException {
    if (owner == null) {
      owner = connection();
    }
    return owner;
  }

  /** Runs statements as the owner. */
  void run(String sql) throws SQLException {
    try (Statement s = owner().createStatement()) {
      s.execute(sql);
    }
  }

  /** What a query as the owner answers with: the first column of its only row, as text. */
  String text(String sql) throws SQLException {
    try (Statement s = owner().createStatement();
        ResultSet row = s.executeQuery(sql)) {
      row.next();
      return String.valueOf(row.getString(1));
    }
  }

  /** The pool that a service would have under a role, with a timeout of the test's. */
  HikariDataSource pool(Role role, Duration statementTimeout) {
    LedgerConfig c = config();
    return keep(
        Connections.open(
            new LedgerConfig(
                c.url(),
                c.user(),
                c.password(),
                1,
                c.connectTimeout(),
                statementTimeout,
                c.lockTimeout()),
            role,
            Metrics.globalRegistry));
  }

  /** What operations run their statements on, with something to happen around each commit. */
  DataSource source(Role role, CommitBoundary boundary) {
    return source(role, Duration.ofSeconds(30), boundary);
  }

  /** The same, with the time that the server allows a statement, or a transaction that is idle. */
  DataSource source(Role role, Duration timeout, CommitBoundary boundary) {
    return boundary.around(pool(role, timeout));
  }

  /** A connection as the owner, in no role. */
  Connection connection() throws SQLException {
    return keep(Connections.connect(config()));
  }

  /** Waits, with all others, until the test lets them go. */
  void awaitStart() throws SQLException {
    StartLine.cross(owner());
  }

  /** Stands still at a named point until the test says so. */
  void pause(String point) {
    ChildMain.say(toTest, ChildMain.Word.PAUSED, point);
    try {
      if (fromTest.readLine() == null) {
        throw new IllegalStateException("the test is gone");
      }
    } catch (IOException e) {
      throw new IllegalStateException("paused " + point, e);
    }
  }

  /** Leaves as a killed process does: no hook, no closed connection, nothing flushed. */
  void halt() {
    Runtime.getRuntime().halt(HALTED);
  }

  /** Leaves as soon as the server makes one of its statements wait at a {@link Gate}. */
  void haltAtGate() throws SQLException {
    Connection watch = connection();
    Thread.ofPlatform()
        .daemon()
        .name("halt-at-gate")
        .start(
            () -> {
              try (Statement s = watch.createStatement()) {
                while (!waitsAtGate(s)) {
                  Thread.sleep(2);
                }
                halt();
              } catch (SQLException | InterruptedException e) {
                throw new IllegalStateException("the gate can't be watched", e);
              }
            });
  }

  private boolean waitsAtGate(Statement s) throws SQLException {
    try (ResultSet row =
        s.executeQuery(Gate.WAITING + " and a.application_name = '" + name + "'")) {
      return row.next() && row.getInt(1) > 0;
    }
  }

  private <T extends AutoCloseable> T keep(T one) {
    open.push(one);
    return one;
  }

  @Override
  public void close() {
    List<AutoCloseable> ending = new ArrayList<>(open);
    open.clear();
    doors.clear();
    owner = null;
    hints = null;
    for (AutoCloseable one : ending) {
      try {
        one.close();
      } catch (Exception e) {
        // The server may have ended it already, which is what some tests are about.
      }
    }
  }
}
