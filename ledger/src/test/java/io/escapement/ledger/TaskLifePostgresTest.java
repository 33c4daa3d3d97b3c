package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.RenewAnswer;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TaskLifePostgresTest {

  private static final List<Integer> ALL_SLOTS =
      java.util.stream.IntStream.range(0, 256).boxed().toList();
  private static final List<String> KINDS = List.of("work");
  private static final byte[] EFFECT = "done".getBytes(StandardCharsets.UTF_8);

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();
  private final DispatchLedger worker = db.dispatcher();
  private final TestOperator operator = db.operator();
  private int claims;

  @AfterEach
  void audit() {
    assertThat(operator.audit()).isEmpty();
  }

  @Test
  void aClaimedTaskCompletesWithItsEffectInOneTransaction() {
    ClaimedTask claimed = claimNew(request("a").value("payload"));
    assertThat(claimed.attempt()).isEqualTo(1);
    assertThat(claimed.value()).isEqualTo("payload".getBytes(StandardCharsets.UTF_8));
    assertThat(claimed.idempotencyKey()).hasSize(36);

    assertThat(report(Observation.completed(claimed.task(), 1, EFFECT)))
        .isEqualTo(new ObserveAnswer.Applied(claimed.task(), 1, TaskState.DONE, null));

    assertThat(db.number("select count(*) from escapement.effect")).isEqualTo(1);
    assertThat(operator.applyDeltas()).isTrue();
    assertThat(db.column("select used_tasks || ',' || used_bytes from escapement.budget"))
        .containsOnly("0,0");
    assertThat(report(Observation.completed(claimed.task(), 1, EFFECT)))
        .isEqualTo(new ObserveAnswer.Repeated(claimed.task(), 1, TaskState.DONE, "COMPLETED"));
  }

  @Test
  void nothingIsClaimedBeforeItIsDue() {
    Instant due = Instant.now().plus(Duration.ofHours(1));
    db.submit(ingest, request("a").dueAt(due).build());
    long task = onlyTask();
    assertThat(
            worker
                .claims()
                .claim(
                    "w/1",
                    new WorkFilter(Set.copyOf(KINDS), null),
                    List.of(task, task + 1_000),
                    Integer.MAX_VALUE))
        .satisfiesExactly(
            a -> assertThat(a).isInstanceOf(ClaimAnswer.NotDue.class),
            a -> assertThat(a).isInstanceOf(ClaimAnswer.NotVisible.class));
    Horizon near =
        worker
            .discovery()
            .horizon(
                "default",
                ALL_SLOTS,
                new WorkFilter(Set.copyOf(KINDS), null),
                Instant.EPOCH,
                Instant.now().plusSeconds(60),
                1_000);
    assertThat(near.entries()).isEmpty();
    Horizon far =
        worker
            .discovery()
            .horizon(
                "default",
                ALL_SLOTS,
                new WorkFilter(Set.copyOf(KINDS), null),
                Instant.EPOCH,
                due.plusSeconds(1),
                1_000);
    assertThat(far.entries()).singleElement().extracting("task").isEqualTo(task);
  }

  @Test
  void whatAWorkerHasNoHandlerForIsNotClaimed() {
    db.submit(ingest, request("a").build());
    assertThat(
            worker
                .claims()
                .claim(
                    "w/1",
                    new WorkFilter(Set.of("another"), null),
                    List.of(onlyTask()),
                    Integer.MAX_VALUE))
        .singleElement()
        .isInstanceOf(ClaimAnswer.NotClaimable.class);
    assertThat(
            worker
                .discovery()
                .horizon(
                    "default",
                    ALL_SLOTS,
                    new WorkFilter(Set.of("another"), null),
                    Instant.EPOCH,
                    Instant.now(),
                    100)
                .entries())
        .isEmpty();
  }

  @Test
  void aWorkersNameMayHoldAnything() {
    db.submit(ingest, request("a").build());
    String odd = "nul \0 lone \uD800 tab \t";
    assertThat(
            worker
                .claims()
                .claim(
                    odd,
                    new WorkFilter(Set.copyOf(KINDS), null),
                    List.of(onlyTask()),
                    Integer.MAX_VALUE)
                .get(0))
        .isInstanceOf(ClaimAnswer.Claimed.class);
    assertThat(worker.claims().claimedBy(odd, "default", Duration.ofMinutes(10))).hasSize(1);
    worker.attempts().observe(List.of(Observation.failed(onlyTask(), 1, "no")));
    assertThat(db.column("select worker from escapement.attempt"))
        .containsExactly("nul \uFFFD lone \uFFFD tab \t");
  }

  @Test
  void aTaskIsHeldByOneClaimOnly() {
    ClaimedTask claimed = claimNew(request("a"));
    assertThat(
            worker
                .claims()
                .claim(
                    "w/other",
                    new WorkFilter(Set.copyOf(KINDS), null),
                    List.of(claimed.task()),
                    Integer.MAX_VALUE))
        .singleElement()
        .isInstanceOf(ClaimAnswer.NotClaimable.class);
    assertThat(worker.claims().claimedBy("w/1", "default", Duration.ofMinutes(10)))
        .singleElement()
        .extracting("task")
        .isEqualTo(claimed.task());
  }

  @Test
  void aFailedTaskIsTriedAgainAfterItsBackoffUntilItsTriesAreUsedUp() {
    operator.defineKind(
        KindDefinition.local("work")
            .withMaxAttempts(3)
            .withBackoff(Duration.ofMillis(200), Duration.ofSeconds(10), 0),
        "test");
    ClaimedTask first = claimNew(request("a"));
    DatabaseClock clock = DatabaseClock.stop(db);
    passBackoff(clock, report(Observation.failed(first.task(), 1, "no\0 good")), 200);
    ClaimedTask second = claimWhenDue(first.task());
    passBackoff(clock, report(Observation.failed(second.task(), 2, "x".repeat(10_000_000))), 400);
    ClaimedTask third = claimWhenDue(first.task());
    assertThat(report(Observation.failed(third.task(), 3, "\uD800 still")))
        .isEqualTo(new ObserveAnswer.Applied(first.task(), 3, TaskState.FAILED, null));
    assertThat(db.column("select outcome from escapement.attempt order by number"))
        .containsExactly("FAILED", "FAILED", "FAILED");
    assertThat(db.number("select max(octet_length(detail)) from escapement.attempt"))
        .isLessThanOrEqualTo(Limits.DETAIL_BYTES);
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
  }

  @Test
  void whatIsExhaustedIsQuarantinedWhereItsKindSaysSoAndKeepsItsSeat() {
    operator.defineKind(
        new KindDefinition(
            "work",
            "default",
            "local",
            1,
            Duration.ofMinutes(5),
            Duration.ofMinutes(10),
            Duration.ZERO,
            Duration.ZERO,
            0,
            KindDefinition.Exhaustion.QUARANTINED),
        "test");
    ClaimedTask claimed = claimNew(request("a"));
    assertThat(report(Observation.poisoned(claimed.task(), 1, "bad")))
        .isEqualTo(new ObserveAnswer.Applied(claimed.task(), 1, TaskState.QUARANTINED, null));
    operator.applyDeltas();
    assertThat(db.column("select used_tasks from escapement.budgets")).containsOnly("1");
  }

  @Test
  void lateWorkerCannotCompleteAReclaimedTask() {
    ClaimedTask slow = claimNew(request("a"));
    db.expireLeases();
    assertThat(worker.discovery().reclaim("default", ALL_SLOTS, 100, OffsetDateTime.MIN).waiting())
        .singleElement()
        .extracting("task")
        .isEqualTo(slow.task());
    ClaimedTask quick = claimWhenDue(slow.task());
    assertThat(quick.attempt()).isEqualTo(2);

    assertThat(report(Observation.completed(slow.task(), 1, EFFECT)))
        .isInstanceOf(ObserveAnswer.Late.class);
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
    assertThat(report(Observation.completed(quick.task(), 2, EFFECT)))
        .isInstanceOf(ObserveAnswer.Applied.class);
    assertThat(
            db.column(
                "select outcome || '/' || coalesce(late_outcome, '-') from escapement.attempt"
                    + " order by number"))
        .containsExactly("LEASE_EXPIRED/COMPLETED", "COMPLETED/-");
  }

  @Test
  void aLeaseIsRenewedOnlyUpToTheTimeoutOfItsKind() {
    ClaimedTask claimed = claimNew(request("a"));
    operator.defineKind(KindDefinition.local("work").withLease(Duration.ofMinutes(10)), "test");
    worker.attempts().renew(List.of(new LeaseKey(claimed.task(), claimed.attempt())));
    assertThat(db.column("select lease_until - claimed_at from escapement.task"))
        .containsExactly("00:10:00");
  }

  @Test
  void aLeaseThatIsOverCannotCompleteEvenIfNobodyTookOver() {
    ClaimedTask slow = claimNew(request("a"));
    db.expireLeases();
    assertThat(report(Observation.completed(slow.task(), 1, EFFECT)))
        .isInstanceOfSatisfying(
            ObserveAnswer.Late.class,
            late -> assertThat(late.state()).isEqualTo(TaskState.SCHEDULED));
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
  }

  /** The control: without the attempt in the fence the overtaken worker's result is taken. */
  @Test
  void withoutTheFenceALateWorkerOverwrites() throws Exception {
    ClaimedTask slow = claimNew(request("a"));
    db.expireLeases();
    worker.discovery().reclaim("default", ALL_SLOTS, 100, OffsetDateTime.MIN);
    claimWhenDue(slow.task());
    try (var connection = db.connection();
        Statement s = connection.createStatement()) {
      connection.setAutoCommit(false);
      s.execute(
          "insert into escapement.effect (task_id, attempt, bytes) values ("
              + slow.task()
              + ", 1, '')");
      s.execute(
          "update escapement.task set state = 'DONE', due_at = null, lease_owner = null,"
              + " lease_until = null, claimed_at = null, action = null where id = "
              + slow.task());
      connection.commit();
    }
    assertThat(operator.audit()).isNotEmpty();
    db.execute(
        "delete from escapement.effect; delete from escapement.attempt;"
            + " delete from escapement.task; delete from escapement.intent;"
            + " delete from escapement.release_slip;"
            + " update escapement.budget set used_tasks = 0, used_bytes = 0");
  }

  @Test
  void renewalKeepsALeaseAndTellsOfLossAndOfCancellation() {
    ClaimedTask claimed = claimNew(request("a"));
    assertThat(renew(claimed)).isInstanceOf(RenewAnswer.Renewed.class);
    assertThat(operator.cancel("/test", "a", false, "test"))
        .containsExactly(new CancelAnswer(claimed.task(), CancelAnswer.Result.REQUESTED));
    assertThat(renew(claimed)).isInstanceOf(RenewAnswer.CancelRequested.class);
    assertThat(report(Observation.completed(claimed.task(), 1, EFFECT)))
        .isEqualTo(new ObserveAnswer.Applied(claimed.task(), 1, TaskState.CANCELLED, null));
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
    assertThat(renew(claimed)).isInstanceOf(RenewAnswer.Lost.class);
  }

  @Test
  void aRenewalSkipsWhatIsLockedAndCallsItBusy() throws Exception {
    ClaimedTask claimed = claimNew(request("a"));
    try (var connection = db.connection();
        Statement s = connection.createStatement()) {
      connection.setAutoCommit(false);
      s.execute("select from escapement.task for update");
      assertThat(renew(claimed)).isInstanceOf(RenewAnswer.Busy.class);
      connection.rollback();
    }
    assertThat(renew(claimed)).isInstanceOf(RenewAnswer.Renewed.class);
  }

  @Test
  void whatIsHandedBackUnstartedCostsNoTry() {
    ClaimedTask claimed = claimNew(request("a").maxAttempts(1));
    assertThat(report(Observation.released(claimed.task(), 1)))
        .isInstanceOfSatisfying(
            ObserveAnswer.Applied.class, a -> assertThat(a.state()).isEqualTo(TaskState.SCHEDULED));
    ClaimedTask again = claimWhenDue(claimed.task());
    assertThat(again.attempt()).isEqualTo(2);
    assertThat(report(Observation.completed(again.task(), 2, EFFECT)))
        .isInstanceOf(ObserveAnswer.Applied.class);
  }

  @Test
  void whatHasExpiredIsEndedByTheClaimOrTheSweepAndNeverRuns() {
    Instant past = Instant.now().minusSeconds(60);
    db.submit(ingest, request("a").issuedAt(past).expiresAt(past.plusSeconds(1)).build());
    long task = onlyTask();
    assertThat(
            worker
                .claims()
                .claim(
                    "w/1",
                    new WorkFilter(Set.copyOf(KINDS), null),
                    List.of(task),
                    Integer.MAX_VALUE))
        .containsExactly(new ClaimAnswer.NotRun(task, TaskState.FAILED));
    db.submit(ingest, request("b").issuedAt(past).expiresAt(past.plusSeconds(1)).build());
    assertThat(worker.discovery().reclaim("default", ALL_SLOTS, 10, OffsetDateTime.MIN).waiting())
        .isEmpty();
    assertThat(db.column("select state from escapement.task")).containsOnly("FAILED");
    assertThat(db.column("select outcome || action from escapement.attempt"))
        .containsOnly("TTL_EXPIREDNONE");
  }

  @Test
  void aHandlersOwnWritesCommitWithTheCompletionOrNotAtAll() {
    db.execute(
        "create table public.booking (id text primary key);"
            + "grant insert on public.booking to escapement_dispatcher");
    ClaimedTask good = claimNew(request("a"));
    assertThat(
            OneTask.complete(
                worker,
                good,
                c -> {
                  insertBooking(c, "a");
                  return Observation.completed(good.task(), 1, EFFECT);
                }))
        .isInstanceOf(ObserveAnswer.Applied.class);
    ClaimedTask failing = claimNew(request("b"));
    assertThat(
            OneTask.complete(
                worker,
                failing,
                c -> {
                  insertBooking(c, "b");
                  return Observation.failed(failing.task(), 1, "no");
                }))
        .isInstanceOf(ObserveAnswer.Applied.class);
    ClaimedTask broken = claimNew(request("c"));
    assertThat(
            OneTask.complete(
                worker,
                broken,
                c -> {
                  insertBooking(c, "c");
                  insertBooking(c, "a"); // violates the key
                  return Observation.completed(broken.task(), 1, EFFECT);
                }))
        .isInstanceOfSatisfying(
            ObserveAnswer.Applied.class, a -> assertThat(a.state()).isEqualTo(TaskState.SCHEDULED));
    ClaimedTask sly = claimNew(request("d"));
    assertThat(
            OneTask.complete(
                worker,
                sly,
                c -> {
                  insertBooking(c, "d");
                  c.commit();
                  return Observation.completed(sly.task(), 1, EFFECT);
                }))
        .isInstanceOf(ObserveAnswer.Applied.class);
    assertThat(db.column("select id from public.booking")).containsExactly("a");
  }

  /** So an application's own login runs its handlers, and they can ask for more work. */
  @Test
  void aHandlerHasTheRightsOfTheLogin() {
    String login = "shop_" + UUID.randomUUID().toString().substring(0, 8);
    db.execute(
        """
        create role %1$s login in role escapement_app, escapement_dispatcher;
        create schema authorization %1$s;
        select escapement.grant_source('%1$s', '/source');
        create table %1$s.booking (id text);
        create table %1$s.note (id text);
        alter table %1$s.booking owner to %1$s;
        alter table %1$s.note owner to %1$s;
        create function %1$s.note() returns trigger language plpgsql as
          'begin insert into %1$s.note values (new.id); return null; end';
        create constraint trigger note after insert on %1$s.booking
          deferrable initially deferred for each row execute function %1$s.note()"""
            .formatted(login));
    LedgerConfig own = LedgerConfig.of(db.config().url(), login, "");
    try (DispatchLedger shop = new DispatchLedger(own)) {
      ClaimedTask task = claimNew(request("a"));
      ObserveAnswer answer =
          OneTask.complete(
              shop,
              task,
              c -> {
                try (Statement statement = c.createStatement()) {
                  statement.execute("insert into " + login + ".booking values ('a')");
                  statement.execute(
                      "select escapement.enqueue('/source', 'next', 'work', '{}', 'tenant')");
                }
                return Observation.completed(task.task(), 1, EFFECT);
              });
      assertThat(answer)
          .isInstanceOfSatisfying(
              ObserveAnswer.Applied.class, a -> assertThat(a.state()).isEqualTo(TaskState.DONE));
    }
    assertThat(db.column("select event_id from escapement.enqueued")).containsExactly("next");
  }

  @Test
  void anErrorInAHandlerRollsItsWritesBack() {
    db.execute(
        "create table public.booking (id text primary key);"
            + "grant insert on public.booking to escapement_dispatcher");
    ClaimedTask task = claimNew(request("a"));
    OneTask.complete(
        worker,
        task,
        c -> {
          insertBooking(c, "a");
          throw new StackOverflowError("deep");
        });
    assertThat(db.column("select id from public.booking")).isEmpty();
    assertThat(db.column("select outcome from escapement.attempt")).containsExactly("FAILED");
  }

  @Test
  void whatAHandlerWroteIsUndoneIfItsLeaseEndsWhileItRuns() {
    db.execute(
        "create table public.booking (id text primary key);"
            + "grant insert on public.booking to escapement_dispatcher");

    ClaimedTask slow = claimNew(request("a"));
    ObserveAnswer answer =
        OneTask.complete(
            worker,
            slow,
            c -> {
              insertBooking(c, "a");
              db.expireLeases();
              return Observation.completed(slow.task(), 1, EFFECT);
            });
    assertThat(answer).isInstanceOf(ObserveAnswer.Late.class);
    assertThat(db.column("select id from public.booking")).isEmpty();
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
    assertThat(db.column("select state from escapement.task")).containsExactly("SCHEDULED");
  }

  @Test
  void aHandlerThatEndsTheTransactionItselfIsNotTakenAsDone() {
    ClaimedTask sly = claimNew(request("a"));
    ObserveAnswer answer =
        OneTask.complete(
            worker,
            sly,
            c -> {
              try (Statement s = c.createStatement()) {
                s.execute("rollback");
              }
              return Observation.completed(sly.task(), 1, EFFECT);
            });
    assertThat(answer)
        .isInstanceOfSatisfying(
            ObserveAnswer.Applied.class, a -> assertThat(a.state()).isEqualTo(TaskState.SCHEDULED));
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
    assertThat(db.column("select outcome from escapement.attempt")).containsExactly("FAILED");
  }

  /** Not only that the connection is closed. */
  @Test
  void whyAHandlersConnectionBrokeIsTold() {
    ClaimedTask task = claimNew(request("a"));
    OneTask.complete(
        worker,
        task,
        c -> {
          try (Statement s = c.createStatement()) {
            s.execute("select pg_terminate_backend(pg_backend_pid())");
          }
          return Observation.completed(task.task(), 1, EFFECT);
        });
    assertThat(db.column("select detail from escapement.attempt"))
        .singleElement()
        .asString()
        .contains("terminating connection due to administrator command");
  }

  @Test
  void aHandlerThatSwallowsASqlErrorFailsItsOwnTaskOnly() {
    ClaimedTask task = claimNew(request("a"));
    ObserveAnswer answer =
        OneTask.complete(
            worker,
            task,
            c -> {
              try (Statement s = c.createStatement()) {
                s.execute("select 1/0");
              } catch (SQLException ignored) {
                return Observation.completed(task.task(), 1, EFFECT);
              }
              throw new IllegalStateException("1/0 is known to fail");
            });
    assertThat(answer)
        .isInstanceOfSatisfying(
            ObserveAnswer.Applied.class, a -> assertThat(a.state()).isEqualTo(TaskState.SCHEDULED));
    assertThat(db.column("select outcome from escapement.attempt")).containsExactly("FAILED");
  }

  @Test
  void namesThatLookLikeTheOutboxesOwnMarksComeThroughUnharmed() {
    String strange = "\\N";
    operator.defineKind(
        KindDefinition.local("work").withBackoff(Duration.ZERO, Duration.ZERO, 0), "test");
    ClaimedTask task = claimNew(request(strange).tenant(strange).namespace(strange));
    report(Observation.failed(task.task(), 1, strange));
    report(Observation.poisoned(claimWhenDue(task.task()).task(), 2, strange));
    List<OutboxEvent> events =
        db.column("select events from escapement.outbox order by id").stream()
            .flatMap(row -> OutboxRow.parse(row).stream())
            .toList();
    assertThat(events)
        .filteredOn(e -> e instanceof OutboxEvent.Hint)
        .hasSize(2)
        .allSatisfy(e -> assertThat(((OutboxEvent.Hint) e).tenant()).isEqualTo(strange));
    assertThat(events)
        .filteredOn(e -> e instanceof OutboxEvent.Outcome)
        .singleElement()
        .isInstanceOfSatisfying(
            OutboxEvent.Outcome.class,
            o -> {
              assertThat(o.tenant()).isEqualTo(strange);
              assertThat(o.namespace()).isEqualTo(strange);
              assertThat(o.detail()).isEqualTo(strange);
            });
  }

  @Test
  void theDoorRefusesWhatAWorkerCannotHaveSeen() {
    ClaimedTask task = claimNew(request("a"));
    for (String seen : List.of("'{LEASE_EXPIRED}'", "'{null}'", "'{}'", "null")) {
      assertThatThrownBy(
              () ->
                  db.column(
                      "select answer from escapement.observe(array[%d], array[1], %s)"
                          .formatted(task.task(), seen)))
          .as(seen)
          .hasStackTraceContaining("do not fit their attempts' actions");
    }
  }

  @Test
  void cancelAnswersWhatBecameOfEachTask() {
    db.submit(ingest, request("waiting").dueAt(Instant.now().plusSeconds(60)).build());
    assertThat(operator.cancel("/test", "waiting", true, "r"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.CANCELLED_UNSTARTED);
    assertThat(operator.cancel("/test", "waiting", false, "r"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.ALREADY_CANCELLED);
    assertThat(operator.cancel("/test", "unheard of", false, "r"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.NOT_FOUND);
    ClaimedTask done = claimNew(request("done"));
    assertThat(operator.cancel("/test", "done", true, "r"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.NOT_CANCELLED);
    report(Observation.completed(done.task(), 1, EFFECT));
    assertThat(operator.cancel("/test", "done", false, "r"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.TOO_LATE);
    assertThat(db.number("select count(*) from escapement.operator_action where action = 'cancel'"))
        .isEqualTo(5);
  }

  @Test
  void aFullSlotTellsHowFarTheHorizonIsComplete() {
    Instant base = Instant.now().plusSeconds(10);
    Submission.Request[] many = new Submission.Request[40];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("n" + i).dueAt(base.plusMillis(i)).build();
    }
    db.submit(ingest, many);
    db.execute("update escapement.task set slot = 7");
    Horizon horizon =
        worker
            .discovery()
            .horizon(
                "default",
                List.of(7),
                new WorkFilter(Set.copyOf(KINDS), null),
                Instant.EPOCH,
                base.plusSeconds(60),
                20);
    assertThat(horizon.entries()).hasSize(20);
    assertThat(horizon.completeUntil()).isBefore(base.plusMillis(20));
  }

  private static void insertBooking(java.sql.Connection connection, String id) throws SQLException {
    try (var statement = connection.prepareStatement("insert into public.booking values (?)")) {
      statement.setString(1, id);
      statement.executeUpdate();
    }
  }

  private ClaimedTask claimNew(Requests request) {
    assertThat(db.submit(ingest, request.build())).containsExactly(Decision.ACCEPTED);
    return claimWhenDue(db.number("select max(id) from escapement.task where state = 'SCHEDULED'"));
  }

  private ClaimedTask claimWhenDue(long task) {
    ClaimAnswer answer =
        await()
            .until(
                () ->
                    worker
                        .claims()
                        .claim(
                            "w/" + ++claims,
                            new WorkFilter(Set.copyOf(KINDS), null),
                            List.of(task),
                            Integer.MAX_VALUE)
                        .get(0),
                a -> a instanceof ClaimAnswer.Claimed);
    return ((ClaimAnswer.Claimed) answer).lease();
  }

  private long onlyTask() {
    return db.number("select id from escapement.task");
  }

  private ObserveAnswer report(Observation observation) {
    return worker.attempts().observe(List.of(observation)).get(0);
  }

  private RenewAnswer renew(ClaimedTask task) {
    return worker.attempts().renew(List.of(new LeaseKey(task.task(), task.attempt()))).get(0);
  }

  /** Checks when the task is due again, and moves the clock there. */
  private static void passBackoff(DatabaseClock clock, ObserveAnswer answer, long millis) {
    Instant due = clock.read().plusMillis(millis);
    assertThat(answer)
        .isInstanceOfSatisfying(
            ObserveAnswer.Applied.class, applied -> assertThat(applied.dueAt()).isEqualTo(due));
    clock.set(due);
  }
}
