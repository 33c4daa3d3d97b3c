package io.escapement.test;

import io.escapement.embedded.stub.StubProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A real PostgreSQL, a real Kafka and Escapement, in a process of their own. The application under
 * test runs the dispatcher with its handlers.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final EscapementExtension escapement = EscapementExtension.withSql("/setup.sql");
 * }</pre>
 *
 * <p>All test classes of a JVM share the servers, which take 10 to 20 seconds to start and end with
 * the JVM. After each test, what is left to do is cancelled, so tests can't run in parallel in one
 * JVM.
 *
 * <p>The system property {@code escapement-test.servers} chooses the servers: {@code embedded} (the
 * default), {@code containers} or {@code given}. See {@code docs/applications.md}.
 */
public final class EscapementExtension implements BeforeAllCallback, AfterEachCallback {

  /** How long {@link #advance} waits. */
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static final Duration CHECK = Duration.ofMillis(20);

  private static final String UNFINISHED =
      """
      select string_agg(what, ', ') from (
        select requests - waiting_for_room || ' undecided requests of tenant ' || tenant as what
        from escapement.undecided where requests > waiting_for_room
        union all
        select count(*) || ' deferred tasks' from escapement.deferred having count(*) > 0
        union all
        select count(*) || ' stored commands' from escapement.stored_command
        where run_at is not null having count(*) > 0
        union all
        select count(*) || ' of kind ' || kind || ' on channel ' || channel
          || case state when 'CLAIMED' then ' (running)' else ' (due)' end
        from escapement.outstanding
        where state = 'CLAIMED' or state in ('SCHEDULED', 'UNKNOWN') and due_at <= now()
        group by kind, channel, state = 'CLAIMED', state
      ) left_to_do""";

  /** Milliseconds until the next task is due; no row if there is none in time. */
  private static final String NEXT =
      """
      select greatest(1, ceil(extract(epoch from due_at - now()) * 1000)::bigint)
      from escapement.outstanding
      where state in ('SCHEDULED', 'UNKNOWN') and due_at <= now() + ? * interval '1 ms'
      order by due_at limit 1""";

  private static final String SHIFT =
      """
      select escapement.reschedule(id, attempt, due_at - ? * interval '1 ms', 'advance')
      from escapement.outstanding where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null""";

  private static final String CANCEL =
      """
      select escapement.cancel(source, event_id, 'end of the test') from escapement.enqueued
      union all
      select escapement.cancel(namespace, event_id, 'end of the test')
      from escapement.intent where id in (select intent_id from escapement.outstanding)""";

  /** Of this JVM, whose test classes share the database. */
  private static final Set<String> EXECUTED = new HashSet<>();

  private final String script;
  private @Nullable StubProcess provider;

  private EscapementExtension(String script) {
    this.script = script;
  }

  /** Executes a script as the database's superuser, once for all test classes that name it. */
  public static EscapementExtension withSql(String resource) {
    return new EscapementExtension(read(resource));
  }

  /** For {@code spring.datasource.url}. Only given servers check passwords. */
  public String jdbcUrl() {
    prepare();
    return Servers.running().jdbcUrl();
  }

  /** For {@code escapement.kafka.bootstrap-servers}. */
  public String bootstrapServers() {
    prepare();
    return Servers.running().bootstrapServers();
  }

  /** For {@code escapement.topics.prefix}. On given servers, each JVM has its own topics. */
  public String topicsPrefix() {
    prepare();
    return Servers.running().topicsPrefix();
  }

  /**
   * A provider of an HTTP API that remembers idempotency keys, and can lose answers: {@code
   * provider().defaultScript(List.of("accept-drop"), List.of())}. {@code docs/stub-provider.md}
   * lists the steps. Its scripts and counts are cleared after each test.
   */
  public synchronized StubProcess provider() {
    if (provider == null) {
      provider = StubProcess.start();
    }
    return provider;
  }

  /**
   * Runs what comes due within a time, in this order, as if the time had passed: timers, retries,
   * and what they lead to. With {@link Duration#ZERO}, runs what is due now.
   *
   * <p>Requests must have been accepted, or enqueued and committed. Expiry times stay as they are.
   *
   * @throws IllegalStateException if something is still due after a minute; it may have no handler
   */
  public void advance(Duration time) {
    long leftMillis = time.toMillis();
    awaitAllDone();
    String next = query(NEXT, leftMillis);
    while (next != null) {
      long stepMillis = Long.parseLong(next);
      query(SHIFT, stepMillis);
      leftMillis -= stepMillis;
      awaitAllDone();
      next = query(NEXT, leftMillis);
    }
    query(SHIFT, leftMillis);
  }

  /** Executes SQL as the database's superuser. */
  public void execute(String sql) {
    prepare();
    run(sql);
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    prepare();
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    query(CANCEL);
    if (provider != null) {
      provider.reset();
    }
  }

  /** Spring asks for the addresses before the tests begin if a test has a single instance. */
  private void prepare() {
    synchronized (EXECUTED) {
      if (!EXECUTED.contains(script)) {
        run(script);
        EXECUTED.add(script);
      }
    }
  }

  private static void awaitAllDone() {
    long deadlineNanos = System.nanoTime() + LIMIT.toNanos();
    String found = query(UNFINISHED);
    while (found != null) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw new IllegalStateException("still to do after " + LIMIT.toSeconds() + " s: " + found);
      }
      LockSupport.parkNanos(CHECK.toNanos());
      found = query(UNFINISHED);
    }
  }

  /** Returns the first value of the first row. */
  private static @Nullable String query(String sql, Object... arguments) {
    try (Connection connection = connect();
        PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < arguments.length; i++) {
        statement.setObject(i + 1, arguments[i]);
      }
      try (ResultSet rows = statement.executeQuery()) {
        return rows.next() ? rows.getString(1) : null;
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  private static void run(String sql) {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  private static Connection connect() throws SQLException {
    return Servers.running().connect();
  }

  private static String read(String resource) {
    try (InputStream file = EscapementExtension.class.getResourceAsStream(resource)) {
      if (file == null) {
        throw new IllegalArgumentException(resource + " is not on the class path");
      }
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(resource, e);
    }
  }
}
