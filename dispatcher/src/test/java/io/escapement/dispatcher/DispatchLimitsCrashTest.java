package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.sized;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A limit holds while its permits belong to dispatchers that die, freeze, come and go. */
@Tag("long")
class DispatchLimitsCrashTest {

  /** By the finished attempts. */
  static final String MOST_AT_ONCE =
      """
      select max(running) from (
        select sum(step) over (order by at, step) as running
        from escapement.attempt, lateral (values (claimed_at, 1), (finished_at, -1)) e(at, step)) r""";

  @TempDir Path directory;

  private final Semaphore allowed = new Semaphore(0);
  private DispatcherFixture fixture;

  /** Holds its permit until the file "go" exists. */
  static final class Holder implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) throws IOException {
      Path go = Path.of(System.getProperty("test.directory"), "go");
      Files.createTempFile(go.resolveSibling("begun"), "task", "");
      await().forever().until(() -> Files.exists(go));
      return HandlerResult.done(new byte[0]);
    }
  }

  @BeforeEach
  void open() throws Exception {
    fixture = new DispatcherFixture(directory, 4);
  }

  @AfterEach
  void close() {
    allowed.release(1_000_000);
    fixture.close();
  }

  @Test
  void aKillAFreezeAndRebalancesNeitherExceedTheLimitNorLoseAPermit() throws Exception {
    fixture.db.execute(
        """
        select escapement.define_kind('work', p_lease => '5 minutes', p_backoff_base => '0');
        select escapement.set_dispatch_limit('kind', 'work', 4)""");
    fixture.submit(100, n -> request("r" + n));
    Path begun = Files.createDirectory(directory.resolve("begun"));
    DispatcherConfig small = sized(fixture.config(), 1_000, 2, 2);
    DispatcherProcess killed = fixture.startProcess("killed", small, Holder.class);
    DispatcherProcess frozen = fixture.startProcess("frozen", small, Holder.class);
    // Claimed is not enough: a task that waits long for a thread is handed back.
    await().until(() -> files(begun) == 4);
    TaskHandler work =
        handler(
            task -> {
              allowed.acquire();
              return new byte[0];
            });
    Dispatcher leaving = fixture.start(fixture.config(), work);
    Dispatcher staying = fixture.start(fixture.config(), work);
    await().until(() -> leaving.stats().throttled() > 0 && staying.stats().throttled() > 0);

    fixture.kill(killed);
    frozen.jvm().suspend();
    assertThat(allowed.getQueueLength())
        .as("after %s", fixture.db.column("select outcome from escapement.attempt"))
        .isZero();
    String expiry = fixture.db.column("select clock_timestamp()").getFirst();
    fixture.db.expireLeases();
    await().until(() -> allowed.getQueueLength() == 4);
    allowed.release(50);
    fixture.awaitState("DONE", 50);

    Files.createFile(directory.resolve("go"));
    frozen.jvm().resume();
    allowed.release(1_000);
    leaving.close();
    fixture.awaitState("DONE", 100);
    // A lost attempt gave up its permit before it was reclaimed.
    fixture.db.execute(
        "update escapement.attempt set finished_at = least(finished_at, '%s') where claimed_at < '%1$s'"
            .formatted(expiry));
    assertThat(fixture.db.number(MOST_AT_ONCE)).isEqualTo(4);

    // The control: a limit that forgets its holders is exceeded, and both checks see it.
    fixture.kill(frozen);
    allowed.drainPermits();
    fixture.submit(8, n -> request("control" + n));
    fixture.awaitState("CLAIMED", 4);
    fixture.db.execute(
        "begin; select from escapement.dispatch_limit for update;"
            + " update escapement.limit_use set tasks = '{}'; commit");
    fixture.awaitState("CLAIMED", 8);
    assertThat(fixture.db.column("select invariant from escapement.audit()"))
        .containsExactly("I14");
    allowed.release(8);
    fixture.awaitState("DONE", 108);
    assertThat(fixture.db.number(MOST_AT_ONCE)).isEqualTo(8);
  }

  private static long files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.count();
    }
  }
}
