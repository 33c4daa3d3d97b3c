package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.DONE;
import static io.escapement.dispatcher.execution.PoolFixture.allBut;
import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.execute;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.limits.LaneLimit;
import io.escapement.dispatcher.limits.LaneLimits;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tasks share a transaction, and none pays for what its neighbour does. */
class SharedTransactionPostgresTest {

  @AutoClose private final PoolFixture f = new PoolFixture();

  @Test
  void whileClaimsAreFullEachGroupGetsOneThread() {
    f.submit(30, i -> "tenant");
    f.serve(8, handler(30, PoolFixture::charge));
    f.claimOnly();
    f.pool.startFullGroups();
    f.awaitFinished();
    assertThat(f.groups()).containsExactly("30");
  }

  @Test
  void tasksGetTheFreeThreadsIfTheNextClaimHangs() {
    CountDownLatch running = new CountDownLatch(6);
    f.submit(6, i -> "tenant" + i % 2);
    f.serve(
        8,
        handler(
            2,
            (task, connection) -> {
              running.countDown();
              running.await();
              return PoolFixture.charge(task, connection);
            }));
    f.claimOnly();
    f.pool.startFullGroups();
    await("two groups of each tenant").until(() -> running.getCount() == 2);
    f.clock.advance(Duration.ofMillis(300));
    f.pool.releaseDelayed();
    f.awaitFinished();
    assertThat(f.others()).isEmpty();
  }

  @Test
  void aTaskIsHandedBackAfterItsWaitForAThreadAndNotAfterASlowClaim() {
    f.submit(1, i -> "tenant");
    f.serve(1, handler(1, PoolFixture::charge));
    f.claimOnly(Duration.ofSeconds(2));
    f.pool.releaseDelayed();
    f.pool.startWaiting();
    f.awaitFinished();
    assertThat(f.others()).isEmpty();

    f.submit(1, i -> "tenant");
    f.claimOnly();
    f.clock.advance(Duration.ofSeconds(2));
    f.pool.releaseDelayed();
    f.awaitFinished();
    assertThat(f.others()).singleElement().asString().contains("RELEASED");
  }

  @Test
  void aGroupEndsAtTheLimitOrAfterATenthOfASecondAndHasOneTenant() {
    f.submit(13, i -> i == 2 ? "other" : "tenant");
    f.serve(
        1,
        handler(
            5,
            (task, connection) -> {
              f.clock.advance(Duration.ofMillis(number(task) == 9 ? 101 : 0));
              return charge(task, connection);
            }));
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).containsExactly("5", "1", "3", "4");
    assertThat(f.others()).isEmpty();
    assertThat(f.counters.done.sum()).isEqualTo(13);
  }

  @Test
  void aHandlerMayMixTenantsAndNonePaysForAnother() {
    f.submit(6, i -> "tenant" + i);
    f.serve(
        1,
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public int tasksPerTransaction() {
            return 10;
          }

          @Override
          public boolean acrossTenants() {
            return true;
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) throws Exception {
            return number(task) == 6 ? HandlerResult.failed("") : charge(task, connection);
          }
        });
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).containsExactly("5");
    assertThat(f.others()).containsExactly("6 SCHEDULED FAILED 1");
  }

  @Test
  void aSnoozeOfABatchPostponesNoOtherTenant() {
    f.submit(4, i -> "tenant" + i);
    f.serve(
        1,
        batch(
            10,
            tasks -> {
              if (tasks.stream().anyMatch(task -> number(task) == 2)) {
                throw new Snooze(Duration.ofHours(1));
              }
              return tasks.stream().map(task -> PoolFixture.DONE).toList();
            }));
    f.claim();
    f.awaitFinished();
    assertThat(f.fees()).containsExactly(1, 3, 4);
    assertThat(f.others()).containsExactly("2 SCHEDULED RELEASED 0");
  }

  @Test
  void byDefaultAndForRetriesEachTaskHasItsOwnTransaction() {
    f.run(3, handler(1, PoolFixture::charge));
    f.run(
        3,
        handler(10, (task, c) -> task.attempt() > 1 ? charge(task, c) : HandlerResult.failed("")));
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).hasSize(6).containsOnly("1");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "throws, 37 SCHEDULED FAILED 1",
    "is poisoned, 37 QUARANTINED POISONED 1",
    "snoozes, 37 SCHEDULED RELEASED 0",
    "swallows an error, 37 SCHEDULED FAILED 1",
    "breaks a deferred constraint, 37 SCHEDULED FAILED 1",
    "rolls back, 37 SCHEDULED FAILED 1",
    "is cancelled, 37 CANCELLED RELEASED 0",
    "loses its lease, 37 SCHEDULED LEASE_EXPIRED 1"
  })
  void oneTaskOfAHundredWritesAndThen(String fault, String end) {

    f.run(
        100,
        handler(
            100,
            (task, connection) -> {
              charge(task, connection);
              return number(task) == 37 ? fail(fault, task, connection) : DONE;
            }));
    assertThat(f.fees()).isEqualTo(allBut(100, 37));
    assertThat(f.others()).containsExactly(end);
    assertThat(f.groups()).as("the others still share").hasSizeLessThan(10);
  }

  private HandlerResult fail(String fault, Task task, Connection connection) throws SQLException {
    switch (fault) {
      case "throws" -> throw new StackOverflowError();
      case "is poisoned" -> {
        return HandlerResult.poisoned("no");
      }
      case "snoozes" -> throw new IllegalStateException(new Snooze(Duration.ofHours(1)));
      case "swallows an error" -> {
        try {
          execute(connection, "select 1/0");
        } catch (SQLException swallowed) {
          return DONE;
        }
      }
      case "breaks a deferred constraint" -> {
        f.db.execute(
            "create table if not exists public.once (n int unique deferrable initially deferred)");
        execute(connection, "insert into public.once values (1), (1)");
      }
      case "rolls back" -> execute(connection, "rollback");
      case "is cancelled" -> f.db.execute("select escapement.cancel('/test', '37')");
      case "loses its lease" ->
          f.db.execute("update escapement.task set lease_until = now() where id = " + task.id());
      default -> throw new IllegalArgumentException(fault);
    }
    return DONE;
  }

  @Test
  void aTaskThatOnlyFailsBesideItsNeighboursKeepsItsTry() {
    f.run(
        5,
        handler(
            5,
            (task, connection) -> {
              execute(connection, "create temporary table scratch (n int)");
              return charge(task, connection);
            }));
    assertThat(f.fees()).isEqualTo(allBut(5));
    assertThat(f.others()).isEmpty();
  }

  @Test
  void twoGroupsThatDeadlockLoseNoTryAndGroupsShrinkForAMinute() {
    f.db.execute("create table public.account as select n from generate_series(0, 1) n");
    CountDownLatch bothLocked = new CountDownLatch(2);
    f.submit(4, i -> i % 2 == 0 ? "even" : "odd");
    f.serve(
        2,
        handler(
            2,
            (task, connection) -> {
              // Tasks 1 and 3 lock the rows 0 and 1; tasks 2 and 4 lock 1 and 0.
              execute(
                  connection, "update public.account set n = n where n = " + number(task) / 2 % 2);
              bothLocked.countDown();
              bothLocked.await();
              return charge(task, connection);
            }));
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).containsExactlyInAnyOrder("2", "1", "1");
    assertThat(f.fees()).isEqualTo(allBut(4));
    assertThat(f.others()).isEmpty();

    f.submit(6, i -> "tenant");
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).hasSize(3 + 6);
  }

  @Test
  void tasksThatAHangingNeighbourHoldsUpKeepTheirTry() throws InterruptedException {
    CountDownLatch hanging = new CountDownLatch(1);
    f.submit(3, i -> "tenant");
    f.serve(
        1,
        handler(
            3,
            (task, connection) -> {
              charge(task, connection);
              if (number(task) == 3) {
                hanging.countDown();
                new CountDownLatch(1).await();
              }
              return DONE;
            }));
    f.claim();
    hanging.await();
    f.clock.advance(PoolFixture.LEASE);
    f.renewer.stopExpired();
    f.awaitFinished();
    assertThat(f.others()).startsWith("1 SCHEDULED RELEASED 0", "2 SCHEDULED RELEASED 0");
    assertThat(f.counters.leasesLost.sum()).isEqualTo(1);
    assertThat(f.fees()).isEmpty();
  }

  @Test
  void aBatchThatHangsCostsNoTryAndItsTasksThenRunAlone() throws InterruptedException {
    CountDownLatch hanging = new CountDownLatch(1);
    f.submit(3, i -> "tenant");
    f.serve(
        1,
        batch(
            3,
            tasks -> {
              hanging.countDown();
              while (tasks.size() > 1 && !Thread.currentThread().isInterrupted()) {
                LockSupport.park();
              }
              return List.of(DONE);
            }));
    f.claim();
    hanging.await();
    f.clock.advance(PoolFixture.LEASE);
    f.renewer.stopExpired();
    f.awaitFinished();
    assertThat(f.others()).hasSize(3).allMatch(task -> task.endsWith("SCHEDULED RELEASED 0"));
    f.claim();
    f.awaitFinished();
    assertThat(f.groups()).containsExactly("1", "1", "1");
  }

  @Test
  void aBatchHandlerGetsAllWaitingTasksUpToItsLimit() {
    f.run(25, batch(10, tasks -> tasks.stream().map(task -> DONE).toList()));
    assertThat(f.groups()).containsExactly("10", "10", "5");
    assertThat(f.others()).isEmpty();
  }

  @Test
  void aBatchHasOneResultForEachTask() {
    f.run(
        100,
        batch(
            100,
            tasks ->
                tasks.stream()
                    .map(
                        task ->
                            switch (number(task)) {
                              case 7 -> HandlerResult.failed("later");
                              case 37 -> HandlerResult.poisoned("never");
                              default -> HandlerResult.done(new byte[] {(byte) number(task)});
                            })
                    .toList()));
    assertThat(f.fees()).isEqualTo(allBut(100, 7, 37));
    assertThat(f.groups()).containsExactly("98");
    assertThat(f.others()).containsExactly("7 SCHEDULED FAILED 1", "37 QUARANTINED POISONED 1");
    assertThat(
            f.db.number(
                "select count(*) from escapement.effect e join escapement.requests r"
                    + " on r.task = e.task_id and r.event_id::int = get_byte(e.bytes, 0)"))
        .isEqualTo(98);
  }

  @Test
  void aBatchWithTooFewResultsIsHalvedUntilTheFaultyTaskIsAlone() {
    f.run(
        100,
        batch(100, tasks -> tasks.stream().filter(t -> number(t) != 37).map(t -> DONE).toList()));
    assertThat(f.fees()).isEqualTo(allBut(100, 37));
    assertThat(f.others()).containsExactly("37 SCHEDULED FAILED 1");
    assertThat(f.db.column("select detail from escapement.attempt where outcome = 'FAILED'"))
        .singleElement()
        .asString()
        .contains("returned 0 results for 1 tasks");
  }

  @ParameterizedTest
  @CsvSource({
    "100, Infinity, 4, RELEASED 0",
    "null, 100, 4, RELEASED 0",
    "null, Infinity, 12, FAILED 1"
  })
  void underARateAFailingBatchIsHandedEachTaskOnceForEachClaim(
      String sharedRate, double processRate, int handed, String end) {
    f.db.execute("select escapement.set_dispatch_limit('kind', 'work', 4, " + sharedRate + ")");
    f.limit(new LaneLimits(Map.of("work", new LaneLimit(4, processRate)), Map.of()));
    List<Task> seen = new CopyOnWriteArrayList<>();
    f.run(
        4,
        batch(
            4,
            tasks -> {
              seen.addAll(tasks);
              throw new IllegalStateException();
            }));
    assertThat(seen).hasSize(handed);
    assertThat(f.others()).hasSize(4).allMatch(task -> task.endsWith(end));
    f.claim();
    f.awaitFinished();
    assertThat(seen).hasSize(handed + 4);
    assertThat(f.others()).allMatch(task -> task.contains("FAILED"));
  }

  @Test
  void underARateOnlyTheFirstDeadlocksOfATaskAreFree() {
    f.db.execute("select escapement.set_dispatch_limit('kind', 'work', p_rate => 100)");
    f.submit(1, i -> "tenant");
    f.serve(
        1,
        handler(
            2,
            (task, connection) -> {
              execute(connection, "do 'begin raise deadlock_detected; end'");
              return DONE;
            }));
    for (String end : List.of("RELEASED 0", "RELEASED 0", "RELEASED 0", "FAILED 1")) {
      f.claim();
      f.awaitFinished();
      assertThat(f.others()).containsExactly("1 SCHEDULED " + end);
    }
  }

  @Test
  void aSnoozeOfABatchIsForAllItsTasks() {
    AtomicBoolean called = new AtomicBoolean();
    f.run(
        2,
        batch(
            2,
            tasks -> {
              assertThat(called.getAndSet(true)).isFalse();
              throw new Snooze(Duration.ofHours(1));
            }));
    assertThat(f.others()).containsExactly("1 SCHEDULED RELEASED 0", "2 SCHEDULED RELEASED 0");
    assertThat(f.fees()).isEmpty();
  }

  private static BatchHandler batch(int limit, Function<List<Task>, List<HandlerResult>> results) {
    return new BatchHandler() {
      @Override
      public String kind() {
        return "work";
      }

      @Override
      public int tasksPerTransaction() {
        return limit;
      }

      @Override
      public boolean acrossTenants() {
        return true;
      }

      @Override
      public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection)
          throws SQLException {
        for (Task task : tasks) {
          charge(task, connection);
        }
        return new ArrayList<>(results.apply(tasks));
      }
    };
  }
}
