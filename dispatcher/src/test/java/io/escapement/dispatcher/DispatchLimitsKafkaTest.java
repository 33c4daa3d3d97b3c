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
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Dispatchers under limits that they share. A task of the kind "work" ends when it is allowed to.
 */
@Tag("long")
class DispatchLimitsKafkaTest {

  private static final String ONE_A_DAY = "null, 1, '1 day'";

  @TempDir Path directory;

  private final Semaphore allowed = new Semaphore(0, true);
  private final TaskHandler work =
      handler(
          task -> {
            allowed.acquire();
            return new byte[0];
          });
  private DispatcherFixture fixture;

  @BeforeEach
  void open() {
    fixture = new DispatcherFixture(directory);
    run("select define_kind('work', p_lease => '5 minutes')");
  }

  @AfterEach
  void close() {
    allowed.release(1_000_000);
    fixture.close();
  }

  @Test
  void fourDispatchersFillEveryPermitAndEachMakesProgress() throws Exception {
    fixture.useBroker(4);
    List<Dispatcher> all =
        Stream.generate(() -> fixture.start(sized(fixture.config(), 50_000, 64, 12), work))
            .limit(4)
            .toList();
    await().until(() -> all.stream().allMatch(one -> one.stats().slots() == 64));
    run("select set_dispatch_limit('kind', 'work', 12)");
    fixture.submit(4_000, n -> request("r" + n));

    long done = 0;
    do {
      fixture.awaitState("CLAIMED", 12);
      allowed.release(4);
      done += 4;
      fixture.awaitState("DONE", done);
    } while (all.stream().anyMatch(one -> one.stats().done() < 3));
    assertThat(fixture.db.number(DispatchLimitsCrashTest.MOST_AT_ONCE)).isEqualTo(12);
    assertThat(fixture.db.number("select max(attempt) from escapement.task")).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "kind, work, quick, acme",
    "channel, local, quick, acme",
    "tenant, acme, work, other"
  })
  void aBacklogBehindALimitStaysInTheLedgerAndHidesNothing(
      String scope, String name, String otherKind, String otherTenant) {
    String set = "select set_dispatch_limit('%s', '%s', %%s)".formatted(scope, name);
    run(
        "select define_channel('second', 'TRANSACTIONAL'), define_kind('quick', 'default', '{second}')");
    fixture.submit(1_000, n -> request("r" + n).tenant("acme"));
    run(set.formatted(ONE_A_DAY));
    allowed.release(1_000_000);
    Dispatcher dispatcher = fixture.start(sized(fixture.config(), 200, 64, 8), work, quick());
    await().until(() -> dispatcher.stats().slots() == DispatcherFixture.SLOTS);
    fixture.awaitState("DONE", 1);

    fixture.submit(20, n -> request("o" + n).kind(otherKind).tenant(otherTenant));
    fixture.awaitState("DONE", 21);
    await().until(() -> dispatcher.stats().ready() == 0 && dispatcher.stats().throttled() == 1);

    run(set.formatted("10"));
    await().until(() -> dispatcher.stats().done() > 200);
    run("select clear_dispatch_limit('%s', '%s')".formatted(scope, name));
    fixture.awaitState("DONE", 1_020);
  }

  @Test
  void aSingleTaskOfAnotherQueueOrTenantPassesABacklogUnderTheSameLimit() throws Exception {
    run("select define_kind('quick', 'second'), set_dispatch_limit('channel', 'local', 1)");
    fixture.submit(2_000, n -> request("r" + n).tenant("acme"));
    Dispatcher dispatcher =
        fixture.start(fixture.alsoServing(fixture.config(), "second"), work, quick());
    await().until(() -> dispatcher.stats().throttled() > 0);
    fixture.submit(1, n -> request("of another queue").kind("quick").tenant("single"));
    fixture.submit(1, n -> request("of another tenant").tenant("single"));

    // One task ends with each look, and the first queue asks for its permit at once.
    await()
        .until(
            () -> {
              if (allowed.hasQueuedThreads()) {
                allowed.release();
              }
              return fixture.db.number(
                      "select count(*) from escapement.outstanding where tenant = 'single'")
                  == 0;
            });
    assertThat(dispatcher.stats().done()).isLessThan(400);
  }

  private static TaskHandler quick() {
    return new EffectHandler() {
      @Override
      public String kind() {
        return "quick";
      }

      @Override
      public HandlerResult handle(Task task) {
        return HandlerResult.done(new byte[0]);
      }
    };
  }

  private void run(String sql) {
    fixture.db.execute("set search_path = escapement; " + sql);
  }
}
