package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.DueClaims;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Twelve processes that want the same thing at the same time. Who wins is not asserted. */
@Tag("long")
class ProcessContentionPostgresTest {

  private static final Logger LOG = LoggerFactory.getLogger(ProcessContentionPostgresTest.class);

  private static final int PROCESSES = 12;
  private static final int CLAIM_ROUNDS = Boolean.getBoolean("chaos") ? 100 : 30;
  private static final int MAX_CANCEL_ROUNDS = 200;
  private static final int MIN_CANCEL_ROUNDS = Boolean.getBoolean("chaos") ? MAX_CANCEL_ROUNDS : 60;
  private static final long PLENTY = 1_000_000;
  private static final byte[] EFFECT = "done".getBytes(StandardCharsets.UTF_8);

  private static final String WON = "won";

  /** Ten characters, thirty bytes. */
  private static final String THIRTY_BYTES = "€".repeat(10);

  /** The processes keep their sessions from one test to the next, so no other class may get it. */
  private static final Deque<ReusedDatabase> IDLE = new ArrayDeque<>();

  private static Children children;

  @RegisterExtension private final TestLedger db = new ReusedLedger(ReusedDatabase.takeFrom(IDLE));
  private final IngestLedger ingest = db.ingest();
  private final TestOperator operator = db.operator();

  @BeforeAll
  static void start() {
    children = Children.start(PROCESSES);
  }

  @AfterAll
  static void end() {
    children.close();
    IDLE.forEach(ReusedDatabase::drop);
    IDLE.clear();
  }

  // Seats.

  @Test
  void twelveProcessesForFourSeatsAreFourAcceptedAndEightFull() throws Exception {
    operator.setLimits(4, PLENTY, "test");
    assertThat(seatFaults(ofManyTenants("{}"), 4, Decision.GLOBAL_FULL)).isEmpty();
  }

  @Test
  void twelveProcessesForTwoSeatsOfATenantAreTwoAcceptedAndTenFull() throws Exception {
    operator.setTenant("acme", 2, PLENTY, 1, "test");
    assertThat(seatFaults(ofOneTenant("{}"), 2, Decision.TENANT_FULL)).isEmpty();
  }

  @Test
  void aBudgetOfBytesIsFullWhenItsBytesAreAndNotItsCharacters() throws Exception {
    operator.setLimits(PLENTY, 4 * 30 + 29, "test");
    assertThat(seatFaults(ofManyTenants(THIRTY_BYTES), 4, Decision.GLOBAL_FULL)).isEmpty();
    assertThat(db.column("select used_bytes from escapement.budgets where tenant is null"))
        .containsExactly("120");
  }

  @Test
  void aTenantsBudgetOfBytesIsFullWhenItsBytesAre() throws Exception {
    operator.setTenant("acme", PLENTY, 2 * 30 + 29, 1, "test");
    assertThat(seatFaults(ofOneTenant(THIRTY_BYTES), 2, Decision.TENANT_FULL)).isEmpty();
    assertThat(db.column("select used_bytes from escapement.budgets")).containsOnly("60");
  }

  @Test
  void twelveProcessesLeaveAReservationToItsTenant() throws Exception {
    assertThat(acceptedBesideAReservation()).containsExactly("kept 3", "other 4");
    assertThat(operator.audit()).isEmpty();
  }

  /** The control: a ledger that forgets the unused reservations gives them away. */
  @Test
  void aReservationThatAdmissionIgnoresIsTaken() throws Exception {
    db.execute(WrongSql.IGNORE_RESERVATIONS);
    assertThat(acceptedBesideAReservation()).containsExactly("other 7");
  }

  /** Of seven seats, three are reserved. Twelve others ask first, then both sides at once. */
  private List<String> acceptedBesideAReservation() throws SQLException {
    operator.setLimits(7, PLENTY, "test");
    operator.setTenant("other", PLENTY, PLENTY, 1, "a known tenant takes the fast path");
    db.execute("select escapement.set_tenant('kept', p_reserved_tasks => 3)");
    atOnce(i -> s -> s.admit(request("n" + i).tenant("other")).toString());
    atOnce(i -> s -> s.admit(request("m" + i).tenant(i % 2 == 0 ? "kept" : "other")).toString());
    return db.column(
        "select tenant || ' ' || count(*) from escapement.task group by tenant order by 1");
  }

  /** The control: all twelve see room before any of them takes a seat. */
  @Test
  void aBudgetReadBeforeTheTransactionIsExceeded() throws Exception {
    operator.setLimits(4, PLENTY, "test");
    List<String> saw = atOnce(i -> ProcessContentionPostgresTest::seesRoom);
    List<String> answers =
        atOnce(
            i -> {
              String room = saw.get(i);
              return s -> promiseUnasked(s, "n" + i, room);
            });
    assertThat(seatFaults(answers, 4, Decision.GLOBAL_FULL))
        .contains("12 of 12 accepted, not 4", "12 tasks, not 4");
  }

  private List<String> ofManyTenants(String value) throws SQLException {
    return atOnce(i -> s -> s.admit(request("n" + i).tenant("t" + i).value(value)).toString());
  }

  private List<String> ofOneTenant(String value) throws SQLException {
    return atOnce(i -> s -> s.admit(request("n" + i).value(value)).toString());
  }

  private List<String> atOnce(IntFunction<ChildJob> jobs) throws SQLException {
    return children.atOnce(db, Role.INGEST, PROCESSES, jobs);
  }

  /** What is wrong with these answers to twelve requests for so many seats. */
  private List<String> seatFaults(List<String> answers, int seats, Decision refusal) {
    List<String> faults = new ArrayList<>();
    int accepted = Collections.frequency(answers, Decision.ACCEPTED.toString());
    if (accepted != seats) {
      faults.add(accepted + " of " + answers.size() + " accepted, not " + seats);
    }
    int refused = Collections.frequency(answers, refusal.toString());
    if (refused != answers.size() - seats) {
      faults.add(refused + " " + refusal + ", not " + (answers.size() - seats));
    }
    long tasks = db.number("select count(*) from escapement.task");
    if (tasks != seats) {
      faults.add(tasks + " tasks, not " + seats);
    }
    operator.audit().forEach(v -> faults.add(v.toString()));
    return faults;
  }

  private static String seesRoom(ChildSession session) throws SQLException {
    return session.text("select used_tasks < max_tasks from escapement.budget where tenant = ''");
  }

  private static String promiseUnasked(ChildSession session, String id, String room)
      throws SQLException {
    if (!room.equals("t")) {
      return Decision.GLOBAL_FULL.toString();
    }
    session.run(WrongSql.promise(id));
    return Decision.ACCEPTED.toString();
  }

  // Identity.

  @Test
  void aKnownIdIsAReplayWhileAnotherProcessTakesTheLastSeat() throws Exception {
    assertThat(whileTheLastSeatIsTaken(s -> s.admit(request("known")).toString()))
        .isEqualTo(Decision.REPLAY.toString());
  }

  /** The control: whoever looks at capacity first calls what it has accepted long ago full. */
  @Test
  void capacityBeforeIdentityRefusesWhatIsKnown() throws Exception {
    assertThat(
            whileTheLastSeatIsTaken(
                s -> {
                  // The other one may replace the row of the budget, and a plain query misses it.
                  s.run("select escapement.lock_budgets()");
                  return s.text(WrongSql.capacityBeforeIdentity("known"));
                }))
        .isEqualTo(Decision.GLOBAL_FULL.toString());
  }

  /** What one process hears of a known id that it asks for while another is about to commit. */
  private String whileTheLastSeatIsTaken(ChildJob asking) throws SQLException {
    operator.setLimits(2, PLENTY, "test");
    assertThat(db.submit(ingest, request("known").build())).containsExactly(Decision.ACCEPTED);
    ChildProcess taker = children.get(0);
    ChildProcess asker = children.get(1);
    taker.begin(db, ProcessContentionPostgresTest::takeTheLastSeat);
    taker.awaitPause("before the commit");
    asker.begin(db, asking);
    asker.awaitAnswerOrLock(db);
    taker.goOn();
    assertThat(taker.answer()).isEqualTo(Decision.ACCEPTED.toString());
    return asker.answer();
  }

  private static String takeTheLastSeat(ChildSession session) {
    CommitBoundary boundary = CommitBoundary.before(c -> session.pause("before the commit"));
    Admission answer =
        new IngestLedger(session.source(Role.INGEST, boundary))
            .admit(ChildSession.batch(request("last")));
    return ((Admission.Decided) answer).decisions().get(0).decision().toString();
  }

  // Claims.

  @Test
  void eightProcessesThatClaimOneTaskGetItOnce() throws Exception {
    long task = submitOne("a");
    List<String> answers =
        children.atOnce(db, Role.DISPATCHER, 8, i -> s -> claimOne(s, task, isWorker(i)));
    assertThat(answers).filteredOn(WON::equals).hasSize(1);
    assertThat(db.number("select attempt from escapement.task")).isEqualTo(1);
  }

  /** Forty tenants have more lanes than a cursor holds. */
  @ParameterizedTest
  @CsvSource({"20, 1", "80, 40"})
  void dispatchersAndWorkersMakeOneAttemptForEachTask(int tasks, int tenants) throws Exception {
    db.submit(
        ingest,
        IntStream.range(0, tasks)
            .mapToObj(i -> request("n" + i).tenant("t" + i % tenants).build())
            .toArray(Submission.Request[]::new));
    List<String> answers =
        children.atOnce(
            db,
            Role.DISPATCHER,
            4,
            i -> s -> isWorker(i) ? fetchAndFinishAll(s) : claimAndCompleteAll(s));
    db.dispatcher().sweepMarks(Instant.EPOCH);
    List<String> attempts =
        answers.stream().flatMap(a -> Stream.of(a.split(" "))).filter(a -> !a.isEmpty()).toList();
    LOG.info("attempts by process: {}", answers);
    assertThat(attempts).hasSize(tasks).doesNotHaveDuplicates().allMatch(a -> a.endsWith("/1"));
    assertThat(db.column("select task_id || '/' || number from escapement.attempt"))
        .containsExactlyInAnyOrderElementsOf(attempts);
    assertThat(db.number("select count(*) from escapement.effect")).isEqualTo(tasks);
    assertThat(operator.audit()).isEmpty();
  }

  @Test
  void noneOfManyTasksIsClaimedTwice() throws Exception {
    assertThat(roundsWithTwoHolders((task, i) -> s -> claimTogether(s, task, isWorker(i))))
        .isZero();
    assertThat(operator.audit()).isEmpty();
  }

  /** The control, under the same load: all look, then all update without a lock. */
  @Test
  void selectThenUpdateGivesEveryTaskToMany() throws Exception {
    assertThat(roundsWithTwoHolders((task, i) -> s -> selectThenUpdate(s, task)))
        .isEqualTo(CLAIM_ROUNDS);
  }

  /** In how many of the rounds more than one of four processes took the task for its own. */
  private int roundsWithTwoHolders(BiFunction<Long, Integer, ChildJob> claim) throws SQLException {
    int twice = 0;
    for (int round = 0; round < CLAIM_ROUNDS; round++) {
      long task = submitOne("n" + round);
      List<String> answers = children.together(db, 4, i -> claim.apply(task, i));
      int holders = Collections.frequency(answers, WON);
      assertThat(holders).isPositive();
      if (holders > 1) {
        twice++;
      }
    }
    LOG.info("{} of {} tasks were claimed more than once", twice, CLAIM_ROUNDS);
    return twice;
  }

  private static boolean isWorker(int process) {
    return process % 2 == 1;
  }

  private static String claimOne(ChildSession session, long task, boolean isWorker)
      throws SQLException {
    boolean won =
        isWorker
            ? session.fetch(1).stream().anyMatch(token -> attemptOf(token).startsWith(task + "/"))
            : session.claim(task) != null;
    return won ? WON : "";
  }

  /** Like "7/1", for the first attempt of task 7. */
  private static String attemptOf(String token) {
    String[] parts = token.split(":", -1);
    return parts[1] + "/" + parts[2];
  }

  private static String claimTogether(ChildSession session, long task, boolean isWorker)
      throws SQLException {
    session.awaitStart();
    return claimOne(session, task, isWorker);
  }

  private static String selectThenUpdate(ChildSession session, long task) throws SQLException {
    String state = session.text("select state from escapement.task where id = " + task);
    session.awaitStart();
    if (!state.equals("SCHEDULED")) {
      return "";
    }
    session.run(WrongSql.claimUnlooked(task, session.name()));
    return WON;
  }

  /** Claims three tasks at a time and completes them, until none waits. */
  private static String claimAndCompleteAll(ChildSession session) throws SQLException {
    DueClaims claims = new DueClaims(session.dispatcher(), session.name());
    List<String> attempts = new ArrayList<>();
    while (anyTaskWaits(session)) {
      for (ClaimedTask lease : claims.next(3)) {
        attempts.add(lease.task() + "/" + lease.attempt());
        complete(session.dispatcher(), lease);
      }
    }
    return String.join(" ", attempts);
  }

  private static String fetchAndFinishAll(ChildSession session) throws SQLException {
    List<String> attempts = new ArrayList<>();
    while (anyTaskWaits(session)) {
      for (String token : session.fetch(3)) {
        attempts.add(attemptOf(token));
        session.finish(token);
      }
    }
    return String.join(" ", attempts);
  }

  private static boolean anyTaskWaits(ChildSession session) throws SQLException {
    return !session.column("select id from escapement.task where state = 'SCHEDULED'").isEmpty();
  }

  // Cancellation.

  @Test
  void aCancellationThatRacesDueAndCompletionLeavesOnlyWhatIsAllowed() throws Exception {
    long seed = Long.getLong("seed", System.nanoTime());
    SplittableRandom random = new SplittableRandom(seed);
    List<String> seen = new ArrayList<>();
    // Goes on until the race has ended in more than one way.
    for (int round = 0;
        round < MIN_CANCEL_ROUNDS || (round < MAX_CANCEL_ROUNDS && Set.copyOf(seen).size() < 2);
        round++) {
      String id = "r" + round;
      Instant due = Instant.now().plusNanos(random.nextLong(12_000_000));
      db.submit(ingest, request(id).dueAt(due).build());
      long[] delays = random.longs(5, 0, 4_000_000).toArray();
      List<String> answers = children.together(db, 3, i -> racer(i, id, delays));
      seen.add(answers.get(0) + " " + String.join("", answers.subList(1, 3)));
    }
    db.dispatcher().sweepMarks(Instant.EPOCH);
    List<String> ends =
        db.column(
            """
            select t.state || ' ' || count(e.task_id)
            from escapement.intent i
              join escapement.task t on t.intent_id = i.id
              left join escapement.effect e on e.task_id = t.id
            group by i.event_id, t.state order by substr(i.event_id, 2)::int
            """);
    Map<String, Integer> together = new TreeMap<>();
    for (int round = 0; round < seen.size(); round++) {
      together.merge(ends.get(round) + " " + seen.get(round), 1, Integer::sum);
    }
    LOG.info("seed {}: {}", seed, together);
    assertThat(together.keySet())
        .as("seed %d", seed)
        .isSubsetOf(
            "CANCELLED 0 CANCELLED_UNSTARTED ",
            "CANCELLED 0 REQUESTED CANCELLED",
            "DONE 1 TOO_LATE DONE")
        .hasSizeGreaterThan(1);
    operator.applyDeltas();
    assertThat(operator.audit()).isEmpty();
    assertThat(db.column("select used_tasks || ',' || used_bytes from escapement.budget"))
        .containsOnly("0,0");
  }

  /** One cancels; a worker and a dispatcher run the task when it is due. Each has its delays. */
  private static ChildJob racer(int which, String id, long[] delays) {
    long first = delays[which];
    if (which == 0) {
      return s -> {
        TestOperator operator = s.operator();
        s.awaitStart();
        LockSupport.parkNanos(first);
        return operator.cancel("/test", id, false, "race").get(0).result().name();
      };
    }
    long second = delays[which + 2];
    return s -> {
      DispatchLedger worker = s.dispatcher();
      long task =
          Long.parseLong(
              s.text("select first_task from escapement.intent where event_id = '" + id + "'"));
      s.awaitStart();
      LockSupport.parkNanos(first);
      while (anyTaskWaits(s)) {
        if (isWorker(which)) {
          for (String token : s.fetch(1)) {
            LockSupport.parkNanos(second);
            return s.finish(token);
          }
          continue;
        }
        ClaimedTask claimed = s.claim(task);
        if (claimed != null) {
          LockSupport.parkNanos(second);
          return complete(worker, claimed) instanceof ObserveAnswer.Applied applied
              ? applied.state().name()
              : "not applied";
        }
      }
      return "";
    };
  }

  /** Marks and finalizes a task, or reports that the ledger has refused the mark. */
  private static ObserveAnswer complete(DispatchLedger worker, ClaimedTask lease) {
    return OneTask.complete(
        worker, lease, c -> Observation.completed(lease.task(), lease.attempt(), EFFECT));
  }

  private long submitOne(String id) {
    assertThat(db.submit(ingest, request(id).build())).containsExactly(Decision.ACCEPTED);
    return taskOf(id);
  }

  private long taskOf(String id) {
    return db.number("select first_task from escapement.intent where event_id = '" + id + "'");
  }
}
