package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.admission.Decision.ACCEPTED;
import static io.escapement.ledger.admission.Decision.GLOBAL_FULL;
import static io.escapement.ledger.admission.Decision.TENANT_FULL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Capacity that only its tenant can use. Each request has two bytes. */
class ReservationsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();
  private int sent;

  @AfterEach
  void audit() {
    assertThat(db.operator().audit()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"tasks, 1, 100", "bytes, 2, 100", "tasks, 1, 1", "bytes, 2, 1"})
  void aTenantGetsItsReservationAndNobodyElseDoes(String unit, int each, int batch) {
    db.execute("select escapement.set_limits(p_max_%s => %d)".formatted(unit, 100 * each));
    db.execute("select escapement.set_tenant('a', p_reserved_%s => %d)".formatted(unit, 30 * each));
    assertThat(send("b", 100, batch)).isEqualTo(decisions(70, 30, TENANT_FULL));
    assertThat(problems()).containsExactly("SHARED_ROOM_FULL " + unit);
    assertThat(send("a", 31, batch)).isEqualTo(decisions(30, 1, GLOBAL_FULL));

    end("a", 10);
    assertThat(db.column(unusedRatio(unit)))
        .as("before the budget deltas are applied")
        .containsOnly("0.1");
    assertThat(send("b", 1, batch)).containsExactly(TENANT_FULL);
    assertThat(db.column(unusedRatio(unit))).containsOnly("0.1");
    assertThat(send("a", 11, batch)).isEqualTo(decisions(10, 1, GLOBAL_FULL));
  }

  @Test
  void aReservationInAFullLedgerGetsItsRoomAsTasksEnd() {
    db.execute("select escapement.set_limits(p_max_tasks => 100)");
    send("b", 100, 100);
    db.execute("select escapement.set_tenant('a', p_reserved_tasks => 30)");
    assertThat(problems()).containsExactly("RESERVATION_SHORT tasks");
    assertThat(send("a", 1, 1)).containsExactly(GLOBAL_FULL);

    end("b", 40);
    assertThat(problems()).isEmpty();
    assertThat(send("b", 11, 11)).isEqualTo(decisions(10, 1, TENANT_FULL));
    db.execute("select escapement.set_tenant('a', p_reserved_tasks => 25)");
    assertThat(send("b", 6, 6)).isEqualTo(decisions(5, 1, TENANT_FULL));
    db.execute("select escapement.set_tenant('a', p_weight => 2)");
    assertThat(send("a", 26, 26)).isEqualTo(decisions(25, 1, GLOBAL_FULL));
  }

  @Tag("long")
  @Test
  void aReservationOutlastsTheChangesOfEra() {
    // This rule of the tests reads all old versions of a row. The last assertion finds a double
    // too.
    db.execute("alter table escapement.budget drop constraint budget_tenant_excl");
    db.execute(
        "select escapement.set_tenant('a', p_reserved_tasks => 6000, p_reserved_bytes => 20000)");
    db.execute(
        """
        do $$ begin
          set local enable_seqscan = off; -- as in admit()
          for i in 1 .. 5000 loop
            perform escapement.charge_budgets('{a}', '{1}', '{2}');
          end loop;
        end $$
        """);
    assertThat(
            db.column(
                """
                select concat_ws(' ', era > 0, reserved_tasks, reserved_bytes, unused_tasks,
                  unused_bytes) from escapement.budget order by tenant
                """))
        .containsExactly("t 6000 20000 1000 10000", "t 6000 20000 0 0");
    db.execute(
        "insert into escapement.release_slip (tenant, state, tasks, bytes) values ( 'a', 'DONE', 5000, 10000)");
  }

  @Test
  void aSharedPartitionIsNotHeldInFrontOfATenantWithAReservation() {
    db.execute("select escapement.set_limits(p_max_tasks => 10, p_max_bytes => 10)");
    db.execute("select escapement.set_tenant('a', p_reserved_tasks => 4, p_reserved_bytes => 8)");
    PositionAdvance shared =
        new PositionAdvance(
            new PartitionKey("requests", UUID.randomUUID(), 0),
            null,
            4,
            null,
            PositionAdvance.WhenFull.HOLD_FOR_LEDGER);
    List<Submission> requests =
        List.of(
            request("fits").tenant("b").build(),
            request("reserved").tenant("b").offset(1).build(),
            request("more than is free").tenant("b").value("123456789").offset(2).build(),
            request("protected").tenant("a").offset(3).build());
    Admission.Decided decided =
        (Admission.Decided) ingest.admit(new AdmissionBatch(List.of(shared), requests));
    assertThat(decided.held()).isEmpty();
    assertThat(decided.decisions())
        .extracting(Admission.Decided.One::decision)
        .containsExactly(ACCEPTED, TENANT_FULL, TENANT_FULL, ACCEPTED);
    assertThat(decided.decisions().get(1).reason()).endsWith("reserved for other tenants");
  }

  @Test
  void anEnqueuedRequestWaitsOnlyBeyondItsReservationAndSaysWhy() {
    db.execute("select escapement.set_limits(p_max_tasks => 2)");
    db.execute("select escapement.set_tenant('a', p_reserved_tasks => 1)");
    send("b", 1, 1);
    db.execute("select escapement.enqueue('/test', 'of b', 'work', '{}', 'b')");
    ingest.decideEnqueued(null, false, 10);
    assertThat(db.column("select detail from escapement.history('/test', 'of b')"))
        .containsExactly("waits for room in a budget; the free room is reserved for other tenants");
    assertThat(ingest.decideEnqueued(null, true, 10).seen()).as("not even tried").isZero();

    db.execute(
        "select escapement.enqueue('/test', t, 'work', '{}', 'a') from unnest('{x,y}'::text[]) t");
    ingest.decideEnqueued(null, false, 10);
    assertThat(db.column("select event_id from escapement.enqueued order by id"))
        .containsExactly("of b", "y");
    db.execute("select escapement.cancel('/test', 'x'); select escapement.fold()");
    ingest.decideEnqueued(null, true, 10);
    assertThat(db.column("select event_id from escapement.enqueued")).containsExactly("of b");
  }

  @Test
  void aReservationThatCannotBeKeptIsRefusedWithItsValue() {
    db.execute("select escapement.set_limits(p_max_tasks => 100, p_max_bytes => 1000)");
    db.execute(
        "select escapement.set_tenant('a', 70, p_reserved_tasks => 60, p_reserved_bytes => 600)");
    refused("set_tenant('b', p_reserved_tasks => -1)", "tenant b: -1 reserved tasks; use 0");
    refused("set_tenant('a', p_reserved_tasks => 71)", "71 reserved tasks are more than the limit");
    refused("set_tenant('a', 59)", "tenant a: 60 reserved tasks are more than the limit of 59");
    refused("set_tenant('b', p_reserved_tasks => 41)", "101 reserved tasks", "all tenants count");
    refused("set_tenant('b', p_reserved_bytes => 401)", "1001 reserved bytes", "limit of 1000");
    refused("set_limits(p_max_tasks => 59)", "limits: 60 reserved tasks", "limit of 59");
    assertThat(db.column("select result from escapement.actions where action = 'set_tenant'"))
        .singleElement()
        .asString()
        .endsWith("; reserved 60 tasks, 600 bytes");
  }

  @Test
  void aReservationIsReportedAndRepeatedWhileTheLedgerFills() {
    db.execute("select escapement.set_limits(p_max_tasks => 10)");
    db.execute("select escapement.set_tenant('a', p_reserved_tasks => 3, p_reserved_bytes => 40)");
    assertThat(reported()).containsExactlyInAnyOrder(" 0 0", "a 3 40");
    assertThat(reported()).isEmpty();
    send("b", 3, 3);
    assertThat(reported()).containsExactlyInAnyOrder(" 0 0", "a 3 40", "b 0 0");
  }

  @Test
  void theProbeWritesATaskAlthoughAllRoomIsReserved() {
    db.execute("select escapement.set_tenant('a', 10000000, p_reserved_tasks => 10000000)");
    db.execute("alter table escapement.task add constraint broken check (false)");
    refused("probe('work')", "broken");
  }

  /** What is reported a minute later. */
  private List<String> reported() {
    db.execute(
        """
        delete from escapement.outbox;
        update escapement.budget_report set at = at - interval '1 minute';
        select escapement.report_budgets()
        """);
    return db.events().stream()
        .map(OutboxEvent.Budget.class::cast)
        .map(
            budget -> budget.tenant() + " " + budget.reservedTasks() + " " + budget.reservedBytes())
        .toList();
  }

  private List<Decision> send(String tenant, int requests, int batch) {
    int size = Math.min(batch, requests);
    return IntStream.range(0, requests / size)
        .mapToObj(
            i ->
                IntStream.range(0, size)
                    .mapToObj(n -> request("r" + ++sent).tenant(tenant).offset(n).build())
                    .toArray(Submission.Request[]::new))
        .flatMap(one -> db.submit(ingest, one).stream())
        .toList();
  }

  private static List<Decision> decisions(int accepted, int refused, Decision refusal) {
    List<Decision> all = new ArrayList<>(Collections.nCopies(accepted, ACCEPTED));
    all.addAll(Collections.nCopies(refused, refusal));
    return all;
  }

  private void end(String tenant, int tasks) {
    db.execute(
        """
        select escapement.cancel(namespace, event_id)
        from (select * from escapement.intent where tenant = '%s' limit %d) i
        """
            .formatted(tenant, tasks));
  }

  private List<String> problems() {
    return db.column(
        "select problem || ' ' || subject from escapement.problems() where detail ~ 'reserved'");
  }

  private static String unusedRatio(String unit) {
    return """
        select value from escapement.figures()
        where metric = 'budget.unused.reserved.ratio' and labels[2] = '%s'
        """
        .formatted(unit);
  }

  private void refused(String call, String... words) {
    assertThatThrownBy(() -> db.execute("select escapement." + call))
        .rootCause()
        .hasMessageContainingAll(words);
  }
}
