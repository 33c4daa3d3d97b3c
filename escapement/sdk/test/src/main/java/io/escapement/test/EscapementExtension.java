package io.escapement.test;

import io.escapement.embedded.stub.StubProcess;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A real PostgreSQL, a real Kafka and Escapement, in a process of their own. The application under
 * test runs the dispatcher with its handlers. For a Spring test, {@link EscapementTest} is simpler.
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
 * default), {@code containers} or {@code given}. With {@code escapement-test.kafka.enabled=false},
 * no broker starts. See {@code docs/reference/testing.md}.
 */
public final class EscapementExtension implements BeforeAllCallback, AfterEachCallback {

  private static final String CANCEL =
      """
      select escapement.cancel(source, event_id, 'end of the test') from escapement.enqueued
      union all
      select escapement.cancel(namespace, event_id, 'end of the test')
      from escapement.intent where id in (select intent_id from escapement.outstanding)""";

  private final String script;
  private @Nullable StubProcess provider;

  private EscapementExtension(String script) {
    this.script = script;
  }

  /** Executes a script as the database's superuser, once for all test classes that name it. */
  public static EscapementExtension withSql(String resource) {
    return new EscapementExtension(Servers.script(resource));
  }

  /** For {@code spring.datasource.url}. Only given servers check passwords. */
  public String jdbcUrl() {
    prepare();
    return Servers.standard().up().jdbcUrl();
  }

  /** For {@code escapement.kafka.bootstrap-servers}. */
  public String bootstrapServers() {
    prepare();
    return Servers.standard().up().bootstrapServers();
  }

  /** For {@code escapement.topics.prefix}. On given servers, each JVM has its own topics. */
  public String topicsPrefix() {
    prepare();
    return Servers.standard().up().topicsPrefix();
  }

  /**
   * A provider of an HTTP API that remembers idempotency keys, and can lose answers: {@code
   * provider().defaultScript(List.of("accept-drop"), List.of())}. {@code
   * docs/reference/stub-provider.md} lists the steps. Its scripts and counts are cleared after each
   * test.
   */
  public synchronized StubProcess provider() {
    if (provider == null) {
      provider = StubProcess.start();
    }
    return provider;
  }

  /**
   * Runs what comes due within a time, in this order, as if the time had passed: timers, retries,
   * occurrences of schedules, and what they lead to. With {@link Duration#ZERO}, runs what is due
   * now.
   *
   * <p>Requests must have been accepted, or enqueued and committed. Expiry times stay as they are.
   * A schedule with more than 100 occurrences within the time runs only the last.
   *
   * @throws IllegalStateException if something is still due after a minute; it may have no handler
   */
  public void advance(Duration time) {
    TimeTravel.withoutClock(Servers.standard()).advance(time);
  }

  /** Executes SQL as the database's superuser. */
  public void execute(String sql) {
    prepare();
    Servers.standard().execute(sql);
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    prepare();
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    Servers.standard().query(CANCEL);
    Servers.standard().execute(LedgerCleaner.REFILL_LIMITS);
    if (provider != null) {
      provider.reset();
    }
  }

  /** Spring asks for the addresses before the tests begin if a test has a single instance. */
  private void prepare() {
    Servers.standard().executeOnce(script);
  }
}
