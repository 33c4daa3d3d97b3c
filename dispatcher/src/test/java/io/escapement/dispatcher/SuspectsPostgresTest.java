package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.LEASE;
import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.sized;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.dispatcher.limits.LaneLimit;
import io.escapement.dispatcher.limits.LaneLimits;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.TestClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a dispatcher runs the tasks whose leases a dead one has lost. */
@Tag("long")
class SuspectsPostgresTest {

  @TempDir Path directory;
  private final CountDownLatch finish = new CountDownLatch(1);
  private DispatcherFixture fixture;

  @BeforeEach
  void open() throws Exception {
    fixture = new DispatcherFixture(directory);
    fixture.operator.defineKind(KindDefinition.local("work").withLease(LEASE), "test");
  }

  @AfterEach
  void close() {
    finish.countDown();
    fixture.close();
  }

  @Test
  void suspectsRunAloneAmongTheHandlersAndCallsOfAllQueues() throws Exception {
    fixture.db.execute(
        """
        select escapement.define_channel('mail', 'IDEMPOTENT', '1 minute');
        select escapement.define_kind('mail', 'other', '{mail}', p_lease => '5 minutes',
          p_backoff_base => '0 s')
        """);
    fixture.submit(16, i -> request("suspect" + i).kind(i % 2 == 0 ? "work" : "mail"));
    crash();
    fixture.submit(300, i -> request("fresh" + i).kind(i % 2 == 0 ? "work" : "mail"));
    fixture.start(fixture.alsoServing(fixture.config(), "other"), mail(), handler(Task::data));
    fixture.awaitState("DONE", 316);

    assertThat(overlaps("suspect", "")).isZero();
    assertThat(overlaps("fresh", "fresh")).as("the control").isPositive();
  }

  @Test
  void thousandsOfSuspectsRunInGroupsExceptThoseOnTheirLastTry() {
    fixture.submit(2_000, i -> request("many" + i));
    fixture.submit(20, i -> request("last" + i).maxAttempts(2));
    crash();
    fixture.start(sized(fixture.config(), 50_000, 1_000, 8), handler(Task::data));
    fixture.awaitState("DONE", 2_020);

    assertThat(overlaps("last", "")).isZero();
    String claims = "select count(*) from escapement.attempt where number = 2 group by worker";
    assertThat(fixture.db.column(claims))
        .hasSizeLessThan(1_000)
        .allSatisfy(size -> assertThat(Integer.parseInt(size)).isLessThanOrEqualTo(125));
  }

  @Test
  void aSlowSuspectHoldsUpOthersForSecondsAndASecondLossKeepsSuspectsApart() {
    fixture.submit(2, i -> request("twice" + i));
    crash();
    fixture.submit(2, i -> request("once" + i).tenant("other"));
    crash();
    CountDownLatch finishOnce = new CountDownLatch(1);
    AtomicInteger started = new AtomicInteger();
    TestClock clock = TestClock.running();
    fixture.start(
        fixture.config(),
        clock,
        new Channels(List.of()),
        handler(
            task -> {
              if (task.attempt() > 1) {
                started.incrementAndGet();
                (task.attempt() == 2 ? finishOnce : finish).await();
              }
              return task.data();
            }));
    advanceUntil(clock, started, 2);
    finishOnce.countDown();
    await().until(() -> done().size() == 2);
    advanceUntil(clock, started, 3);
    fixture.submit(1, i -> request("fresh"));
    clock.advance(Duration.ofSeconds(6));
    await().until(() -> done().contains("fresh"));
    finish.countDown();
    fixture.awaitState("DONE", 5);

    assertThat(overlaps("twice", "twice") + overlaps("twice", "once")).isZero();
  }

  @Test
  void aSuspectThatRunsForLongHoldsUpAnotherRankForAMinute() {
    fixture.submit(1, i -> request("slow"));
    fixture.submit(1, i -> request("last").maxAttempts(2));
    crash();
    AtomicInteger started = new AtomicInteger();
    TestClock clock = TestClock.running();
    fixture.start(
        fixture.config(),
        clock,
        new Channels(List.of()),
        handler(
            task -> {
              started.incrementAndGet();
              finish.await();
              return task.data();
            }));
    advanceUntil(clock, started, 1);
    clock.advance(Duration.ofMinutes(1));
    advanceUntil(clock, started, 2);
    assertThat(fixture.db.column("select attempt from escapement.in_flight"))
        .containsExactly("2", "2");
  }

  @Test
  void aSuspectThatWaitsForALimitHoldsUpNobody() {
    fixture.db.execute(
        """
        select escapement.define_channel('mail', 'IDEMPOTENT', '1 minute');
        select escapement.define_kind('mail', p_channels => '{mail}', p_lease => '5 minutes',
          p_backoff_base => '0 s')
        """);
    fixture.submit(2, i -> request("suspect" + i).kind("mail"));
    crash();
    LaneLimits oneADay = new LaneLimits(Map.of("mail", new LaneLimit(1, 1e-5)), Map.of());
    fixture.start(
        DispatcherFixture.with(fixture.config(), Map.of("limits", oneADay)),
        mail(),
        handler(Task::data));
    fixture.awaitState("DONE", 1);
    fixture.submit(50, i -> request("fresh" + i));
    fixture.awaitState("DONE", 51);
    assertThat(done()).filteredOn(id -> id.startsWith("suspect")).hasSize(1);
  }

  private List<String> done() {
    return fixture.db.column("select event_id from escapement.requests where state = 'DONE'");
  }

  private static Channels mail() {
    return new Channels(
        List.of(
            new Channel() {
              @Override
              public String name() {
                return "mail";
              }

              @Override
              public SendResult send(Call call) {
                return new SendResult.Accepted("m");
              }
            }));
  }

  private static void advanceUntil(TestClock clock, AtomicInteger started, int count) {
    await()
        .until(
            () -> {
              clock.advance(Duration.ofMillis(500));
              return started.get() >= count;
            });
  }

  /** A process claims all waiting tasks and dies. */
  private void crash() {
    fixture.db.execute("select public.claim_tasks('dead', array(select id from escapement.task))");
    fixture.db.expireLeases();
    fixture.db.execute(
        "select escapement.reclaim(queue, array(select generate_series(0, 255)), 10000)"
            + " from escapement.queues");
  }

  /** Counts the pairs of attempts that were in flight together, by the prefixes of their ids. */
  private long overlaps(String first, String second) {
    return fixture.db.number(
        """
      select count(*) from escapement.attempts a join escapement.attempts b
        on a.task <> b.task and a.claimed_at < b.finished_at and b.claimed_at < a.finished_at
      where a.worker <> 'dead' and b.worker <> 'dead' and a.event_id like '%s%%'
        and b.event_id like '%s%%'
      """
            .formatted(first, second));
  }
}
