package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.admission.Decision.ACCEPTED;
import static io.escapement.ledger.admission.Decision.GLOBAL_FULL;
import static io.escapement.ledger.admission.Decision.TENANT_FULL;
import static io.escapement.ledger.admission.PositionAdvance.WhenFull.HOLD_FOR_LEDGER;
import static io.escapement.ledger.admission.PositionAdvance.WhenFull.HOLD_FOR_TENANT;
import static io.escapement.ledger.admission.PositionAdvance.WhenFull.REJECT;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What becomes of requests for which there is no room: refused with a hint, or waited with. */
class FullBudgetPostgresTest {

  private final PartitionKey shared = new PartitionKey("requests", UUID.randomUUID(), 0);
  private final PartitionKey own = new PartitionKey("requests.acme", UUID.randomUUID(), 0);

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();
  private final TestOperator operator = db.operator();

  @AfterEach
  void audit() {
    assertThat(operator.audit()).isEmpty();
  }

  @Test
  void aPartitionWaitsAtTheFirstRecordWithoutRoomAndNothingBehindItIsDecided() {
    limit(2);
    Admission.Decided first = admit(at(shared, null, 4, HOLD_FOR_LEDGER), "a", "b", "c", "d");
    assertThat(decisions(first)).containsExactly(ACCEPTED, ACCEPTED);
    assertThat(first.held()).containsExactly(new Admission.Decided.Held(0, 2, GLOBAL_FULL));
    assertThat(ingest.positions(List.of(shared)))
        .extractingByKey(shared)
        .extracting(StoredPosition::offset)
        .isEqualTo(2L);
    assertThat(receipts()).hasSize(2);
    assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(2);
    assertThat(db.held()).containsExactly("requests-0 at 2: global_full");

    limit(10);
    PositionAdvance rest = at(shared, 2L, 4, HOLD_FOR_LEDGER);
    Admission.Decided second =
        (Admission.Decided)
            ingest.admit(
                new AdmissionBatch(
                    List.of(rest),
                    List.of(request("c").offset(2).build(), request("d").offset(3).build())));
    assertThat(decisions(second)).containsExactly(ACCEPTED, ACCEPTED);
    assertThat(db.held()).isEmpty();
    assertThat(receipts()).hasSize(4);
  }

  @Test
  void aReplayBehindARecordThatWaitsIsNotDecidedEither() {
    db.submit(ingest, request("old").build());
    limit(1);
    Admission.Decided decided = admit(at(shared, null, 3, HOLD_FOR_LEDGER), "new", "old", "newer");
    assertThat(decided.decisions()).isEmpty();
    assertThat(decided.held()).containsExactly(new Admission.Decided.Held(0, 0, GLOBAL_FULL));
    assertThat(receipts()).hasSize(1);
  }

  @Test
  void aPartitionThatWaitsHoldsUpNoOther() {
    limit(1);
    List<PositionAdvance> positions =
        List.of(at(shared, null, 2, HOLD_FOR_LEDGER), at(own, null, 1, REJECT));
    Admission.Decided decided =
        (Admission.Decided)
            ingest.admit(
                new AdmissionBatch(
                    positions,
                    List.of(
                        request("a").build(),
                        request("b").offset(1).build(),
                        onSecond(request("c").build()))));
    assertThat(decisions(decided)).containsExactly(ACCEPTED, GLOBAL_FULL);
    assertThat(decided.held()).containsExactly(new Admission.Decided.Held(0, 1, GLOBAL_FULL));
    assertThat(ingest.positions(List.of(shared, own)))
        .extractingByKey(shared)
        .extracting(StoredPosition::offset)
        .isEqualTo(1L);
  }

  @Test
  void onlyATenantsOwnTopicWaitsForItsTenant() {
    operator.setTenant("acme", 1, 1_000_000, 1, "test");
    db.submit(ingest, request("first").build());
    assertThat(decisions(admit(at(shared, null, 1, HOLD_FOR_LEDGER), "a")))
        .containsExactly(TENANT_FULL);
    assertThat(admit(at(own, null, 1, HOLD_FOR_TENANT), "a").held())
        .containsExactly(new Admission.Decided.Held(0, 0, TENANT_FULL));
  }

  @Test
  void whatCouldNeverFitIsRefusedAlsoWhereOthersWait() {
    operator.setLimits(10, 3, "test");
    Admission.Decided decided =
        (Admission.Decided)
            ingest.admit(
                new AdmissionBatch(
                    List.of(at(shared, null, 2, HOLD_FOR_LEDGER)),
                    List.of(
                        request("huge").value("1234").build(),
                        request("small").value("12").offset(1).build())));
    assertThat(decisions(decided)).containsExactly(GLOBAL_FULL, ACCEPTED);
    assertThat(decided.held()).isEmpty();
  }

  @Test
  void whatItsTenantCouldNeverHoldIsRefusedOnTheTenantsOwnTopicToo() {
    operator.setTenant("acme", 10, 3, 1, "test");
    Admission.Decided decided =
        (Admission.Decided)
            ingest.admit(
                new AdmissionBatch(
                    List.of(at(own, null, 2, HOLD_FOR_TENANT)),
                    List.of(
                        request("huge").value("1234").build(),
                        request("small").value("12").offset(1).build())));
    assertThat(decisions(decided)).containsExactly(TENANT_FULL, ACCEPTED);
    assertThat(decided.held()).isEmpty();
  }

  @Test
  void aRefusalSaysWhenToComeBackFromHowFastSeatsComeBack() {
    operator.setTenant("acme", 0, 1_000_000, 1, "test");
    db.submit(ingest, request("a").build());
    assertThat(lastRetryAfter())
        .as("nothing was ever released: the longest wait")
        .isBetween(Duration.ofSeconds(60), Duration.ofSeconds(90));

    // A hundred a second. A rate from the future does not decay while the test runs.
    db.execute(
        "update escapement.budget set drain_rate = 100, drained_at = now() + interval '1 hour'");
    Submission.Request[] many = new Submission.Request[500];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("m" + i).offset(i).build();
    }
    db.submit(ingest, many);
    assertThat(lastRetryAfter())
        .as("the last of 500 at about 100 a second, and up to half as long again")
        .isBetween(Duration.ofMillis(4_500), Duration.ofMillis(8_500));
    assertThat(receipts().get(receipts().size() - 500).retryAfter())
        .as("the first of them")
        .isBetween(Duration.ofMillis(200), Duration.ofMillis(300));
    assertThat(receipts().stream().map(OutboxEvent.Receipt::retryAfter).distinct().count())
        .as("not all at the same moment")
        .isGreaterThan(100);
  }

  @Test
  void whatIsReleasedIsMeasured() {
    db.submit(ingest, request("a").build(), request("b").offset(1).build());
    operator.cancel("/test", "a", false, "test");
    operator.cancel("/test", "b", false, "test");
    assertThat(db.dispatcher().applyDeltas()).isTrue();
    assertThat(
            db.column(
                "select round(drain_rate::numeric, 1) from escapement.budget order by tenant"))
        .as("two in ten seconds, of the ledger and of its tenant")
        .containsExactly("0.2", "0.2");
  }

  /** Admissions look at the budgets first and lock them last. */
  @Test
  void anAdmissionIsRepeatedIfAnotherHasTakenItsRoom() throws Exception {
    limit(2);
    admit(at(shared, null, 1, REJECT), "a");
    CompletableFuture<Admission.Decided> waiting;
    try (Connection other = db.connection();
        Statement sql = other.createStatement()) {
      other.setAutoCommit(false);
      sql.execute("select escapement.submit('/other', 'x', 'acme', 'work', 'x')");
      waiting = CompletableFuture.supplyAsync(() -> admit(at(own, null, 1, REJECT), "b"));
      await().until(() -> db.blockedSessions() > 0);
      assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(1);
      other.commit();
    }
    assertThat(decisions(waiting.get(AwaitDefaults.TIMEOUT.toSeconds(), SECONDS)))
        .containsExactly(GLOBAL_FULL);
    assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(2);
    assertThat(db.column("select used_tasks from escapement.budget")).containsOnly("2");
  }

  @Test
  void aRequestThatAnotherTransactionSubmitsIsAReplay() throws Exception {
    operator.setTenant("acme", 5, 1_000_000, 1, "test");
    String submit = "select decision from escapement.submit('/shop', 'x', 'acme', 'work', 'x')";
    assertThat(whileOpen(submit, () -> db.column(submit))).containsExactly("replay");
  }

  @Test
  void aLimitIsSetEvenIfTheBudgetMovesOnToAnotherEra() throws Exception {
    whileOpen(
        """
        with old as (delete from escapement.budget where tenant = '' returning *)
        insert into escapement.budget (tenant, era, max_tasks, max_bytes)
        select tenant, era + 1, max_tasks, max_bytes from old""",
        () -> {
          limit(7);
          return true;
        });
    assertThat(db.column("select max_tasks from escapement.budget where tenant = ''"))
        .containsExactly("7");
  }

  /** Calls something that has to wait for an open transaction, and commits that. */
  private <T> T whileOpen(String first, Supplier<T> second) throws Exception {
    CompletableFuture<T> waiting;
    try (Connection other = db.connection();
        Statement sql = other.createStatement()) {
      other.setAutoCommit(false);
      sql.execute(first);
      waiting = CompletableFuture.supplyAsync(second);
      await().until(() -> db.blockedSessions() > 0);
      other.commit();
    }
    return waiting.get(AwaitDefaults.TIMEOUT.toSeconds(), SECONDS);
  }

  @Test
  void anOperatorSaysWhereAPartitionGoesOn() {
    admit(at(shared, null, 2, REJECT), "a", "b");
    assertThat(operator.movePosition(shared, 5, 9, "retention overtook us")).isEqualTo("STALE");
    assertThat(operator.movePosition(own, 0, 9, "no such")).isEqualTo("NOT_FOUND");
    assertThat(operator.movePosition(shared, 2, 9, "retention overtook us")).isEqualTo("MOVED");
    assertThat(ingest.positions(List.of(shared)))
        .extractingByKey(shared)
        .extracting(StoredPosition::offset)
        .isEqualTo(9L);
    assertThat(
            db.column(
                "select result || ': ' || reason from escapement.operator_action"
                    + " where action = 'move_position' order by id"))
        .containsExactly(
            "STALE: retention overtook us", "NOT_FOUND: no such", "MOVED: retention overtook us");
    assertThat(
            ingest.admit(
                new AdmissionBatch(
                    List.of(at(shared, 2L, 3, REJECT)), List.of(request("c").offset(2).build()))))
        .as("who does not know of it is fenced")
        .isInstanceOf(Admission.Fenced.class);
  }

  private void limit(long tasks) {
    operator.setLimits(tasks, 1_000_000, "test");
  }

  private static PositionAdvance at(
      PartitionKey key, @Nullable Long expected, long next, WhenFull policy) {
    return new PositionAdvance(key, expected, next, null, policy);
  }

  private Admission.Decided admit(PositionAdvance position, String... ids) {
    List<Submission> submissions = new ArrayList<>();
    for (String id : ids) {
      submissions.add(request(id).offset(submissions.size()).build());
    }
    return (Admission.Decided)
        ingest.admit(new AdmissionBatch(List.of(position), List.copyOf(submissions)));
  }

  private static Submission.Request onSecond(Submission.Request r) {
    return new Submission.Request(
        1,
        r.offset(),
        r.namespace(),
        r.id(),
        r.tenant(),
        r.kind(),
        r.subject(),
        r.issuedAt(),
        r.dueAt(),
        r.expiresAt(),
        r.maxAttempts(),
        r.contentType(),
        r.value(),
        r.envelope(),
        r.attributes());
  }

  private static List<Decision> decisions(Admission.Decided decided) {
    return decided.decisions().stream().map(Admission.Decided.One::decision).toList();
  }

  private @Nullable Duration lastRetryAfter() {
    return receipts().getLast().retryAfter();
  }

  private List<OutboxEvent.Receipt> receipts() {
    return db.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(OutboxEvent.Receipt.class::cast)
        .toList();
  }
}
