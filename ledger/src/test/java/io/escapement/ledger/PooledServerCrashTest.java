package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** PostgreSQL is killed behind PgBouncer, during the commit of a call with a long answer. */
@Tag("long")
class PooledServerCrashTest {

  /** The cursor's query runs in the commit. With one column, no wrong length can fill the heap. */
  private static final String CALL =
      "declare slow cursor with hold for select pg_sleep(600); select repeat('x', 12000)";

  private static final String POOLERS_ERROR = "server conn crashed";

  @AutoClose private final EmbeddedDatabase server = MigratedServer.start();
  private final LedgerConfig direct = MigratedServer.config(server);
  @AutoClose private TestPgBouncer bouncer;

  @BeforeEach
  void startPooler() {
    bouncer = TestPgBouncer.inFrontOf(direct).start();
  }

  @Test
  void thePoolersErrorIsNotReadAsPartOfARow() throws SQLException {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    try (LedgerPool pool = Connections.open(bouncer.pooled(direct), Role.DISPATCHER, meters)) {
      assertThat(killDuring(() -> new Sql(pool, meters).list(String.class, CALL)))
          .hasMessageContaining(POOLERS_ERROR)
          .matches(ConnectionFailures::isOutage);
    }
  }

  @Test
  void negativeControlTheDriverAloneReadsItAsPartOfARow() throws SQLException {
    try (Connection plain = Connections.connect(bouncer.pooled(direct))) {
      assertThat(killDuring(() -> Sql.execute(plain, "begin; " + CALL + "; commit")))
          .hasStackTraceContaining("receiveTuple")
          .hasMessageNotContaining(POOLERS_ERROR);
    }
  }

  private Throwable killDuring(ThrowingCallable call) throws SQLException {
    CompletableFuture<Throwable> failure =
        CompletableFuture.supplyAsync(() -> catchThrowable(call), Thread.ofPlatform()::start);
    String committing = "select pid::bigint from pg_stat_activity where wait_event = 'PgSleep'";
    try (Connection watcher = Connections.connect(direct)) {
      long backend =
          await()
              .failFast(() -> assertThat(failure).isNotDone())
              .until(() -> Sql.list(watcher, Long.class, committing), found -> !found.isEmpty())
              .getFirst();
      ProcessHandle.of(backend).orElseThrow().destroyForcibly();
      await().until(() -> !watcher.isValid(0));
    }
    // A server that is told to stop during its recovery can hang.
    await().ignoreExceptions().untilAsserted(() -> Connections.connect(direct).close());
    return failure.join();
  }
}
