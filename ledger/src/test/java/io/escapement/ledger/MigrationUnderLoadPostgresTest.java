package io.escapement.ledger;

import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static io.escapement.ledger.dispatch.ReleasedCalls.released;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.WorkFilter;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Processes go on working while the schema is upgraded under them. A call may fail, for example
 * while a function is missing, and is then repeated. No call may wait long for a lock.
 */
@Tag("long")
@Isolated("its calls have a timeout")
class MigrationUnderLoadPostgresTest {

  /** A migration waits two seconds for a lock, and holds others meanwhile. */
  private static final Duration LONGEST_CALL = Duration.ofSeconds(8);

  /** Together, the migration's waits are longer than a call may take. */
  private static final int WAITS = 4;

  private static final int BATCH = 5;
  private static final String STATEMENT_TIMEOUT = "57014";

  /**
   * Undefined function; a cached plan with another result type; deadlock; serialization failure; a
   * catalog entry that vanished during its look-up.
   */
  private static final Set<String> TRANSIENT = Set.of("42883", "0A000", "40P01", "40001", "XX000");

  private final TestLedger db = TestLedger.create();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<String> accepted = new ConcurrentLinkedQueue<>();
  private final Queue<String> unexpected = new ConcurrentLinkedQueue<>();
  private final AtomicInteger timeouts = new AtomicInteger();
  private final AtomicInteger completed = new AtomicInteger();
  private volatile boolean admitting = true;
  private volatile boolean working = true;

  @AfterEach
  void close() {
    admitting = false;
    working = false;
    threads.shutdownNow();
    db.close();
  }

  @Test
  void anUpgradeGivesWayToWorkAndLosesNothing() throws Exception {
    List<Future<?>> load = startLoad(LONGEST_CALL);
    Future<Integer> upgrade;
    try (GivesWay log = new GivesWay();
        Connection elsewhere = db.connection()) {
      lockATask(elsewhere);
      upgrade = threads.submit(() -> TestUpgrade.apply(db));
      await().until(() -> log.times() >= WAITS);
      awaitProgress();
      elsewhere.rollback();
    }
    assertThat(upgrade.get()).isPositive();
    awaitProgress();
    admitting = false;
    load.get(0).get();
    await().until(() -> completed.get() == accepted.size() || !unexpected.isEmpty());
    working = false;
    for (Future<?> one : load) {
      one.get();
    }

    assertThat(unexpected).isEmpty();
    assertThat(timeouts).as("calls that took longer than %s", LONGEST_CALL).hasValue(0);
    assertThat(db.reader().audit()).isEmpty();
    assertThat(
            db.column(
                """
                select event_id from escapement.intent i join escapement.task t on t.intent_id = i.id
                  join escapement.effect e on e.task_id = t.id
                where t.state = 'DONE' and convert_from(e.bytes, 'UTF8') = event_id
                """))
        .hasSizeGreaterThan(BATCH)
        .containsExactlyInAnyOrderElementsOf(accepted);
    TestUpgrade.assertComplete(db);
  }

  /** The control: a change that does not give way. */
  @Test
  void aChangeThatWaitsForItsLockBlocksTheWork() throws Exception {
    startLoad(Duration.ofSeconds(2));
    try (Connection elsewhere = db.connection()) {
      lockATask(elsewhere);
      Future<?> change =
          threads.submit(() -> db.execute("alter table escapement.task add column impatient int"));
      await().until(() -> timeouts.get() > 0);
      elsewhere.rollback();
      change.get();
    }
    assertThat(unexpected).isEmpty();
  }

  /** Locks a task that is not due, so that the load never waits for it. */
  private void lockATask(Connection connection) throws SQLException {
    db.submit(
        db.ingest(),
        Requests.request("not due").dueAt(Instant.now().plus(Duration.ofDays(1))).build());
    connection.setAutoCommit(false);
    try (Statement s = connection.createStatement()) {
      s.execute("select from escapement.task where due_at > now() + interval '1 hour' for update");
    }
  }

  private List<Future<?>> startLoad(Duration longestCall) {
    List<Future<?>> load =
        List.of(
            threads.submit(() -> admit(longestCall)),
            threads.submit(() -> work("w1", longestCall)),
            threads.submit(() -> work("w2", longestCall)));
    awaitProgress();
    return load;
  }

  private void awaitProgress() {
    int now = completed.get();
    await().until(() -> completed.get() >= now + 2 * BATCH);
  }

  private void admit(Duration longestCall) {
    try (IngestLedger ingest = new IngestLedger(config(longestCall))) {
      for (int batch = 0; admitting; batch++) {
        Submission.Request[] requests = new Submission.Request[BATCH];
        for (int i = 0; i < BATCH; i++) {
          requests[i] = Requests.request(batch + "-" + i).build();
        }
        List<Decision> decisions = repeat(() -> db.submit(ingest, requests));
        for (int i = 0; i < decisions.size(); i++) {
          if (decisions.get(i) == Decision.ACCEPTED) {
            accepted.add(batch + "-" + i);
          } else {
            unexpected.add("admit: " + decisions.get(i));
          }
        }
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      }
    }
  }

  private void work(String name, Duration longestCall) {
    try (DispatchLedger worker = new DispatchLedger(config(longestCall))) {
      for (int claim = 0; working; claim++) {
        String owner = name + "/" + claim;
        List<ClaimedTask> tasks =
            repeat(() -> claimDue(worker, owner, "default", WorkFilter.ANY, BATCH)).stream()
                .filter(ClaimAnswer.Claimed.class::isInstance)
                .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
                .toList();
        repeat(
            () ->
                List.copyOf(
                    released(worker)
                        .routesOf(tasks.stream().map(ClaimedTask::task).toList())
                        .keySet()));
        if (claim % 4 == 0) {
          repeat(
              () ->
                  worker
                      .attempts()
                      .renew(
                          tasks.stream().map(t -> new LeaseKey(t.task(), t.attempt())).toList()));
          repeat(
              () ->
                  worker
                      .discovery()
                      .reclaim("default", TestLedger.ALL_SLOTS, 100, OffsetDateTime.MIN)
                      .waiting());
          repeat(() -> List.of(worker.applyDeltas()));
        }
        complete(worker, tasks);
        LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
      }
    }
  }

  /** Repeats what is busy, as a dispatcher does: the other worker's claim can lock a task. */
  private void complete(DispatchLedger worker, List<ClaimedTask> tasks) {
    List<Observation> open = new ArrayList<>(tasks.stream().map(this::completion).toList());
    while (working && !open.isEmpty()) {
      for (ObserveAnswer answer : repeat(() -> worker.attempts().observe(open))) {
        if (answer instanceof ObserveAnswer.Busy) {
          continue;
        }
        open.removeIf(one -> one.task() == answer.task());
        if (answer instanceof ObserveAnswer.Applied) {
          completed.incrementAndGet();
        } else {
          unexpected.add("observe: " + answer);
        }
      }
    }
  }

  private Observation completion(ClaimedTask task) {
    return Observation.completed(
        task.task(), task.attempt(), task.id().getBytes(StandardCharsets.UTF_8));
  }

  private LedgerConfig config(Duration longestCall) {
    LedgerConfig config = db.config();
    return new LedgerConfig(
        config.url(),
        config.user(),
        config.password(),
        1,
        Duration.ofSeconds(10),
        longestCall,
        longestCall.multipliedBy(2));
  }

  /** Makes a call until it succeeds. Returns nothing if the test has ended meanwhile. */
  private <T> List<T> repeat(Supplier<List<T>> call) {
    while (working) {
      try {
        return call.get();
      } catch (LedgerException e) {
        String state = String.valueOf(e.sqlState());
        if (state.equals(STATEMENT_TIMEOUT)) {
          timeouts.incrementAndGet();
        } else if (!TRANSIENT.contains(state)) {
          unexpected.add(state + " " + e.getMessage());
        }
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      }
    }
    return List.of();
  }
}
