package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.TestLedger.ALL_SLOTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.DueClaims;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A process is stopped inside a transaction, with all its locks. The others get on after the
 * configured timeout, and what the process does when it wakes changes nothing.
 */
@Tag("long")
class LedgerZombieCrashTest {
  @RegisterExtension private final TestLedger db = TestLedger.create();

  private static final Duration PATIENT = AwaitDefaults.TIMEOUT;
  private static final Duration IMPATIENT = Duration.ofSeconds(2);

  /** How long the server lets a frozen transaction stay idle. */
  private static final Duration ZOMBIES_TIMEOUT = Duration.ofSeconds(1);

  private static final byte[] EFFECT = "done".getBytes(StandardCharsets.UTF_8);
  private static final int ROUNDS = Boolean.getBoolean("chaos") ? 8 : 4;
  private static final String LOCK_TIMEOUT = "55P03";
  private static final String IN_TRANSACTION = "inside its transaction";

  private IngestLedger ingest;
  private DispatchLedger worker;
  private TestOperator operator;
  private ChildProcess zombie;

  @BeforeEach
  void open() {
    zombie = ChildProcess.start();
    ingest = new IngestLedger(config(PATIENT));
    worker = new DispatchLedger(config(PATIENT));
    operator = new TestOperator(config(PATIENT));
    db.execute(
        "create table public.booking (task bigint, by text);"
            + " grant insert on public.booking to escapement_dispatcher");
    zombie.awaitReady();
  }

  @AfterEach
  void close() {
    zombie.close();
    ingest.close();
    worker.close();
    operator.close();
  }

  // Admission.

  @Test
  void aFrozenAdmissionHoldsUpOthersNoLongerThanItsTimeout() {
    operator.setTenant("acme", 100, 10_000, 1, "a new tenant is decided in two tries");
    freeze(LedgerZombieCrashTest::admission, true);
    assertThat(db.submit(ingest, request("other").build())).containsExactly(Decision.ACCEPTED);
    assertThat(db.submit(ingest, request("a").build()))
        .as("nothing of the zombie's promise is known")
        .containsExactly(Decision.ACCEPTED);
    assertThatItWakesInVain();
  }

  /** The control: without the timeout the others stay where they are. */
  @Test
  void withoutATimeoutAFrozenAdmissionHoldsUpAllOthers() {
    operator.setTenant("acme", 100, 10_000, 1, "a new tenant is decided in two tries");
    freeze(LedgerZombieCrashTest::admission, false);
    try (IngestLedger impatient = new IngestLedger(config(IMPATIENT))) {
      assertBlocked(() -> db.submit(impatient, request("other").build()));
    }
  }

  private static String admission(ChildSession session, CommitBoundary boundary) {
    return String.valueOf(
        new IngestLedger(session.source(Role.INGEST, PATIENT, boundary))
            .admit(ChildSession.batch(request("a"))));
  }

  // Claim.

  @Test
  void aFrozenClaimHoldsItsTasksNoLongerThanItsTimeout() {
    storeLanes();
    freeze(LedgerZombieCrashTest::fiveTasks, true);
    claimAndFetchUntilSoManyWait(0);
    assertThatItWakesInVain();
  }

  /** The control. The claim has locked stored lanes too, and their other tasks still run. */
  @Test
  void withoutATimeoutAFrozenClaimHoldsItsTasksAndNoOthers() {
    storeLanes();
    freeze(LedgerZombieCrashTest::fiveTasks, false);
    assertThat(db.column("select 1 from escapement.stored_lane for update skip locked"))
        .hasSizeLessThan((int) db.number("select count(*) from escapement.stored_lane"));
    claimAndFetchUntilSoManyWait(5);
    assertThat(new DueClaims(worker, "last").next(10)).isEmpty();
  }

  private void storeLanes() {
    db.execute(
        """
        select escapement.define_kind('work', p_lease => '10 min', p_timeout => '10 min');
        select escapement.submit('/test', n::text, 't' || n % 40, 'work', 'x') from generate_series(1, 120) n""");
    new DueClaims(worker, "first").next(1);
  }

  private static String fiveTasks(ChildSession session, CommitBoundary boundary) {
    DispatchLedger ledger = new DispatchLedger(session.source(Role.DISPATCHER, PATIENT, boundary));
    return new DueClaims(ledger, "zombie").next(5).toString();
  }

  private void claimAndFetchUntilSoManyWait(int tasks) {
    DueClaims other = new DueClaims(worker, "other");
    await()
        .until(
            () -> {
              other.next(20);
              db.execute("select escapement.worker_fetch('w', 'default', 20)");
              return db.number("select count(*) from escapement.task where attempt = 0") == tasks;
            });
    assertThat(db.number("select max(attempt) from escapement.task")).isEqualTo(1);
  }

  // Completion.

  @Test
  void aFrozenCompletionHoldsUpOthersNoLongerThanItsTimeout() {
    long task = submitOne("a");
    freeze((session, boundary) -> completion(session, boundary, task), true);
    assertThat(operator.cancel("/test", "a", true, "waits for the row"))
        .containsExactly(new CancelAnswer(task, CancelAnswer.Result.NOT_CANCELLED));
    db.expireLeases();
    assertThat(worker.discovery().reclaim("default", ALL_SLOTS, 10, OffsetDateTime.MIN).waiting())
        .hasSize(1);
    ClaimedTask again = claim(task);
    assertThat(
            OneTask.complete(
                worker,
                again,
                c -> {
                  book(c, task, "another");
                  return Observation.completed(task, again.attempt(), EFFECT);
                }))
        .isInstanceOf(ObserveAnswer.Applied.class);
    assertThatItWakesInVain();
    assertThat(db.column("select by from public.booking")).containsExactly("another");
    assertThat(db.column("select attempt from escapement.effect")).containsExactly("2");
  }

  /** The control: without the timeout the row stays locked, for the sweep and for operators. */
  @Test
  void withoutATimeoutAFrozenCompletionHoldsUpAllOthers() {
    long task = submitOne("a");
    freeze((session, boundary) -> completion(session, boundary, task), false);
    try (TestOperator impatient = new TestOperator(config(IMPATIENT))) {
      assertBlocked(() -> impatient.cancel("/test", "a", true, "waits for the row"));
    }
  }

  private static String completion(ChildSession session, CommitBoundary boundary, long task) {
    ClaimedTask claimed = Objects.requireNonNull(session.claim(task));
    CompletionAnswer answer =
        OneTask.mark(
            new DispatchLedger(session.source(Role.DISPATCHER, PATIENT, CommitBoundary.none())),
            OneTask.runner(session.source(Role.DISPATCHER, PATIENT, boundary)),
            () -> false,
            c -> {
              book(c, task, "the zombie");
              return List.of(Observation.completed(task, claimed.attempt(), EFFECT));
            });
    if (answer instanceof CompletionAnswer.Aborted aborted) {
      throw new LedgerException("complete: " + aborted.cause());
    }
    return answer.toString();
  }

  // An operator's act.

  @Test
  void aFrozenOperatorHoldsUpOthersNoLongerThanItsTimeout() {
    long task = submitOne("a");
    ClaimedTask claimed = claim(task);
    freeze(LedgerZombieCrashTest::cancellation, true);
    List<Observation> done = List.of(Observation.completed(task, claimed.attempt(), EFFECT));
    ObserveAnswer answer =
        await("the operator's end")
            .until(
                () -> worker.attempts().observe(done).get(0),
                one -> !(one instanceof ObserveAnswer.Busy));
    assertThat(answer)
        .as("the cancellation was never committed")
        .isEqualTo(new ObserveAnswer.Applied(task, 1, TaskState.DONE, null));
    assertThatItWakesInVain();
    assertThat(db.number("select count(*) from escapement.operator_action where action = 'cancel'"))
        .isZero();
  }

  /** The control: without the timeout the worker can't complete what it has done. */
  @Test
  void withoutATimeoutAFrozenOperatorHoldsUpTheWorker() {
    long task = submitOne("a");
    ClaimedTask claimed = claim(task);
    freeze(LedgerZombieCrashTest::cancellation, false);
    await("the control")
        .during(ZOMBIES_TIMEOUT.multipliedBy(2))
        .until(
            () ->
                worker
                        .attempts()
                        .observe(List.of(Observation.completed(task, claimed.attempt(), EFFECT)))
                        .get(0)
                    instanceof ObserveAnswer.Busy);
  }

  private static String cancellation(ChildSession session, CommitBoundary boundary) {
    return String.valueOf(
        new TestOperator(session.source(Role.OPERATOR, PATIENT, boundary))
            .cancel("/test", "a", false, "zombie"));
  }

  // Anywhere.

  /** The tests above shorten the timeout by SQL; this one uses the setting. */
  @Test
  void theConfiguredTimeoutEndsAnIdleTransaction() {
    zombie.begin(
        db,
        session -> {
          DataSource pausing =
              session.source(
                  Role.INGEST,
                  ZOMBIES_TIMEOUT,
                  CommitBoundary.before(c -> session.pause(IN_TRANSACTION)));
          try {
            new IngestLedger(pausing).clock();
          } catch (LedgerException e) {
            return "failed";
          }
          return "committed";
        });
    zombie.awaitPause(IN_TRANSACTION);
    zombie.awaitNoOpenTransaction(db);
    zombie.goOn();
    assertThat(zombie.answer()).isEqualTo("failed");
  }

  @Test
  void aProcessFrozenAnywhereHoldsUpOthersNoLongerThanItsTimeout() {
    long seed = Long.getLong("seed", System.nanoTime());
    SplittableRandom random = new SplittableRandom(seed);
    zombie.begin(db, LedgerZombieCrashTest::admitClaimAndCompleteForEver);
    for (int round = 0; round < ROUNDS; round++) {
      String what = "seed " + seed + ", round " + round;
      long done = db.number("select count(*) from escapement.effect");
      await(what).until(() -> db.number("select count(*) from escapement.effect") > done);
      LockSupport.parkNanos(random.nextLong(20_000_000));
      zombie.suspend();
      String id = "other" + round;
      assertThat(db.submit(ingest, request(id).build()))
          .as(what)
          .containsExactly(Decision.ACCEPTED);
      String latest =
          db.column(
                  "select event_id from escapement.intent where event_id like 'z%'"
                      + " order by substr(event_id, 2)::int desc limit 1")
              .get(0);
      assertThat(operator.cancel("/test", latest, false, what)).as(what).hasSize(1);
      assertThat(operator.cancel("/test", id, false, what))
          .as(what)
          .extracting(CancelAnswer::result)
          .containsExactly(CancelAnswer.Result.CANCELLED_UNSTARTED);
      zombie.awaitNoOpenTransaction(db);
      assertThat(operator.audit()).as(what).isEmpty();
      zombie.resume();
    }
  }

  /** Whatever becomes of one of them, it goes on with the next; the test ends the process. */
  private static String admitClaimAndCompleteForEver(ChildSession session) {
    CommitBoundary none = CommitBoundary.none();
    IngestLedger admit = new IngestLedger(session.source(Role.INGEST, ZOMBIES_TIMEOUT, none));
    DispatchLedger observe =
        new DispatchLedger(session.source(Role.DISPATCHER, ZOMBIES_TIMEOUT, none));
    for (int i = 0; i < 1_000_000; i++) {
      try {
        admit.admit(ChildSession.batch(request("z" + i)));
        long task =
            Long.parseLong(
                session.text(
                    "select first_task from escapement.intent where event_id = 'z" + i + "'"));
        ClaimedTask claimed = session.claim(task);
        if (claimed != null) {
          OneTask.complete(
              observe,
              claimed,
              c -> {
                for (int n = 0; n < 5; n++) {
                  book(c, task, "the zombie");
                }
                return Observation.completed(task, claimed.attempt(), EFFECT);
              });
        }
      } catch (LedgerException | SQLException e) {
        // It woke too late, and its connection is gone.
      }
    }
    return "";
  }

  // Helpers.

  /** An operation whose transaction has something to happen before its commit. */
  @FunctionalInterface
  private interface Operation extends Serializable {
    String run(ChildSession session, CommitBoundary boundary);
  }

  /** Lets the process begin an operation, and stops it before the commit. */
  private void freeze(Operation operation, boolean withTimeout) {
    zombie.begin(
        db,
        session ->
            operation.run(
                session,
                CommitBoundary.before(
                    c -> {
                      capIdleTimeout(c, withTimeout ? ZOMBIES_TIMEOUT : Duration.ZERO);
                      session.pause(IN_TRANSACTION);
                    })));
    zombie.awaitPause(IN_TRANSACTION);
    zombie.suspend();
  }

  /**
   * Shortens the timeout only now, so that it can't end a slow process before its pause. Zero turns
   * it off, so a session without a timeout does not get one here.
   */
  private static void capIdleTimeout(Connection connection, Duration cap) throws SQLException {
    try (Statement s = connection.createStatement()) {
      s.execute(
          "select set_config(name, least(setting::int, %d)::text, true) from pg_settings"
                  .formatted(cap.toMillis())
              + " where name = 'idle_in_transaction_session_timeout'");
    }
  }

  /** Its commit fails, and every row stays as it is. */
  private void assertThatItWakesInVain() {
    Map<String, List<String>> before = LedgerImage.of(db);
    zombie.resume();
    zombie.goOn();
    assertThat(zombie.failure()).contains(LedgerException.class.getName());
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    operator.applyDeltas();
    assertThat(operator.audit()).isEmpty();
  }

  private static void assertBlocked(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            LedgerException.class, e -> assertThat(e.sqlState()).isEqualTo(LOCK_TIMEOUT));
  }

  private LedgerConfig config(Duration lockTimeout) {
    LedgerConfig c = db.config();
    return new LedgerConfig(
        c.url(), c.user(), c.password(), 1, c.connectTimeout(), PATIENT, lockTimeout);
  }

  private static void book(Connection connection, long task, String by) throws SQLException {
    try (PreparedStatement s =
        connection.prepareStatement("insert into public.booking values (?, ?)")) {
      s.setLong(1, task);
      s.setString(2, by);
      s.executeUpdate();
    }
  }

  private ClaimedTask claim(long task) {
    return Objects.requireNonNull(new DueClaims(worker, "w").hinted(task));
  }

  private long submitOne(String id) {
    assertThat(db.submit(ingest, request(id).build())).containsExactly(Decision.ACCEPTED);
    return db.number("select max(id) from escapement.task where state = 'SCHEDULED'");
  }
}
