package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.sized;
import static io.escapement.dispatcher.DispatcherFixture.timed;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.Requests;
import io.escapement.ledger.TestClock;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a backlog does to those who have none, and to memory. {@code -Pchaos} makes it a million
 * tasks that are drained through little room.
 */
@Tag("long")
class BacklogKafkaTest {

  private static final boolean LONG = Boolean.getBoolean("chaos");
  private static final int MANY = LONG ? 1_000_000 : 5_000;
  private static final int FEW = LONG ? 50_000 : 500;
  private static final int TENANTS = 7;
  private static final long BYTES = 1L << 40;

  private static final int BACKLOG = 5_000;

  private static final int PARTITIONS = 2;
  private static final int IN_HAND = 4;
  private static final int NEW = 10;

  /** Fewer than ten wins in so many fair draws have a chance of less than one in a billion. */
  private static final int NEXT = 100;

  @TempDir Path directory;
  private final Semaphore permits = new Semaphore(0);
  private final List<String> served = new ArrayList<>();
  private DispatcherFixture fixture;

  @BeforeEach
  void open() {
    fixture = new DispatcherFixture(directory);
  }

  @AfterEach
  void close() {
    permits.release(BACKLOG);
    fixture.close();
  }

  @Test
  void tasksOfAFullClaimGetAllThreadsIfNoClaimFollows() {
    CountDownLatch running = new CountDownLatch(4);
    fixture.submit(4, n -> Requests.request("" + n));
    fixture.start(
        DispatcherFixture.with(fixture.config(), Map.of("claimBatch", 4)),
        TestClock.manual(),
        new Channels(List.of()),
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
          public HandlerResult handle(Task task, Connection connection)
              throws InterruptedException {
            running.countDown();
            running.await();
            return HandlerResult.done(null);
          }
        });
    fixture.awaitState("DONE", 4);
    assertThat(fixture.db.number("select count(distinct worker) from escapement.attempt"))
        .as("claims")
        .isOne();
  }

  /** Each claim is a lottery between the two tenants. No hint tells of the new tasks. */
  @Test
  void aTenantsBacklogDelaysAnothersTasksByItsShareAndNotByItsLength() {
    assertThat(newAmongTheNext(fixture.config(), "south", () -> {})).isEqualTo(NEW);
  }

  /** The control: in the backlog's own lane, the new ones wait for all of it. */
  @Test
  void inOneLaneNewTasksWaitForTheBacklog() {
    assertThat(newAmongTheNext(fixture.config(), "giant", () -> {})).isZero();
  }

  /** The same by hints alone: there is no sweep in time. */
  @Test
  void aHintIsHeededBesideABacklog() throws Exception {
    fixture.useBroker(PARTITIONS);
    DispatcherConfig config = timed(fixture.config(), Duration.ofHours(1), Duration.ofMinutes(30));
    assertThat(newAmongTheNext(config, "south", () -> fixture.hint("south", PARTITIONS)))
        .isEqualTo(NEW);
  }

  /** Without a hint it would be late by up to a sweep. */
  @Test
  void aBacklogLeavesRoomForTheTimersOfOthers() {
    TestClock clock = TestClock.running();
    Dispatcher dispatcher =
        startOnABacklog(
            timed(fixture.config(), Duration.ofMinutes(4), Duration.ofMinutes(2)), clock);
    fixture.submit(1, i -> request("later").tenant("south").dueAt(Instant.now().plusSeconds(200)));
    // The next load is after half of the horizon.
    clock.advance(Duration.ofMinutes(2));
    await().until(() -> dispatcher.stats().timers() == 1);
  }

  private Dispatcher startOnABacklog(DispatcherConfig config, LongSupplier clock) {
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(Duration.ofMinutes(10)), "test");
    fixture.submit(BACKLOG, i -> request("old" + i).tenant("giant"));
    Dispatcher dispatcher =
        fixture.start(
            sized(config, BACKLOG / 5, IN_HAND, IN_HAND),
            clock,
            new Channels(List.of()),
            handler(
                task -> {
                  permits.acquire();
                  return note(task);
                }));
    await()
        .until(
            () ->
                dispatcher.stats().slots() == DispatcherFixture.SLOTS
                    && dispatcher.stats().inHand() == IN_HAND);
    return dispatcher;
  }

  /** Adds tasks beside a backlog, and returns how many of them are among the next that run. */
  private long newAmongTheNext(DispatcherConfig config, String tenant, Runnable tell) {
    Dispatcher dispatcher = startOnABacklog(config, System::nanoTime);
    fixture.submit(NEW, i -> request("new" + i).tenant(tenant));
    tell.run();
    await().until(() -> dispatcher.stats().ready() == (tenant.equals("giant") ? 1 : 2));
    permits.release(NEXT);
    await().until(() -> served().size() == NEXT);
    return served().stream().filter(one -> one.startsWith("new")).count();
  }

  private byte[] note(Task task) {
    synchronized (served) {
      served.add(task.eventId());
    }
    return task.data();
  }

  private List<String> served() {
    synchronized (served) {
      return new ArrayList<>(served);
    }
  }

  @Test
  void aBacklogIsDrainedWithoutACopyInMemory() {
    fixture.operator.setLimits(MANY, BYTES, "room for all of them");
    for (int t = 0; t < TENANTS; t++) {
      fixture.operator.setTenant("tenant" + t, MANY, BYTES, 1, "room for all of them");
    }
    fixture.submit(MANY, i -> request("n" + i).tenant("tenant" + i % TENANTS));

    Dispatcher narrow = fixture.start(sized(fixture.config(), FEW, 128, 8), handler(Task::data));
    AtomicInteger most = new AtomicInteger();
    await()
        .until(
            () -> {
              DispatcherStats now = narrow.stats();
              most.accumulateAndGet(now.ready() + now.timers(), Math::max);
              return outstanding() == 0;
            });
    assertThat(most.get())
        .as("a cursor for each tenant, and the timers of leases")
        .isBetween(1, TENANTS + 128);
    assertThat(fixture.db.number("select count(*) from escapement.task where state = 'DONE'"))
        .isEqualTo(MANY);
    assertThat(fixture.db.number("select count(*) from escapement.effect")).isEqualTo(MANY);
    assertThat(
            fixture.db.number(
                "select count(*) from escapement.attempt where outcome = 'COMPLETED'"))
        .as("each done once")
        .isEqualTo(MANY);
  }

  /** What has not ended, as the budget counts it: no task is read, however many there are. */
  private long outstanding() {
    return fixture.db.number(
        "select used_tasks - coalesce((select sum(tasks) from escapement.release_slip), 0)"
            + " from escapement.budget where tenant = ''");
  }
}
