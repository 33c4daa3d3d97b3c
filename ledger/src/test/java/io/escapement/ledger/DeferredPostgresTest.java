package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Delayed tasks that were admitted late, and commands that are stored. */
class DeferredPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  private final IngestLedger ingest = db.ingest();
  private final PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
  private final Instant now = Instant.now();
  private final Instant issued = now.minusSeconds(600);
  private Long position;

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit() union all select detail from audit(0, 100000)"))
        .isEmpty();
  }

  @Test
  void aLateTaskStartsWhenIngestHasDecidedWhatCameUntilItsDueTime() {
    admit(
        due("early", -500),
        due("later", -100),
        due("soon", 900),
        due("far", 86_400),
        due("immediate", -600));
    assertThat(claim()).containsExactly("immediate");
    assertThat(sql.run("select event_id from deferred")).containsOnly("early", "later", "soon");
    assertThat(sql.run("select event_id from requests where due_at is null")).isEmpty();
    assertThat(sql.run("select problem from problems()")).contains("TASKS_DEFERRED");
    assertThat(sql.run("select detail from history('/test', 'early')").getLast())
        .contains("caught up");

    assertThat(ingest.catchUp().release(partition, position + 1, now, 10)).isZero();
    ingest.catchUp().release(partition, position, now.minusSeconds(200), 10);
    assertThat(db.events().getLast()).isInstanceOf(OutboxEvent.Hint.class);
    assertThat(claim()).containsExactly("early");
    assertThat(catchUp()).isEqualTo(2);
    assertThat(claim()).containsExactly("later");
  }

  @Test
  void aWaitForALockMakesARequestLate() throws Exception {
    admit(due("first", 86_400));
    try (OwnerSession holder = new OwnerSession(db)) {
      holder.run("begin; select from budget for update");
      Instant sent = Instant.now();
      CompletableFuture<Void> admitted =
          CompletableFuture.runAsync(
              () -> admit(Requests.request("a").issuedAt(sent).dueAt(sent.plusMillis(300))));
      await().until(() -> db.blockedSessions() > 0 && Instant.now().isAfter(sent.plusMillis(300)));
      holder.run("rollback");
      admitted.get();
    }
    assertThat(claim()).isEmpty();
  }

  @Test
  void aDeferredTaskIsCancelledRescheduledAndQuarantinedLikeAnother() {
    admit(due("a", -1), due("b", -1), due("c", -1), due("d", 86_400));
    assertThat(
            sql.run(
                """
        select result from cancel('/test', 'a')
        union all select result from reschedule_request('/test', 'b', now() + '1 day')
        union all select quarantine(task) from requests where event_id = 'c'"""))
        .containsExactly("CANCELLED_UNSTARTED", "RESCHEDULED", "QUARANTINED");
    execute(reschedule(position, "d", -1));
    assertThat(claim()).as("a late command defers too").isEmpty();
    assertThat(catchUp()).isEqualTo(2);
    assertThat(claim()).containsExactly("d");
  }

  @Test
  void commandsForALockedTaskKeepTheirOrderAndTheTaskWaitsForThem() {
    admit(due("a", -1));
    try (OwnerSession holder = new OwnerSession(db)) {
      holder.run("begin; select from task for update");
      execute(reschedule(position, "a", -1));
      assertThat(ingest.catchUp().runStoredCommand()).contains("passed");
      holder.run("rollback");
    }
    execute(cancel(position, "a"));
    assertThat(catchUp()).isZero();
    sql.run("update stored_command set stored_at = now() - interval '2 minutes'");
    assertThat(sql.run("select problem from problems()")).contains("COMMAND_WAITING");
    await().until(() -> ingest.catchUp().runStoredCommand().isEmpty() && results().size() == 2);
    assertThat(results()).containsExactly("RESCHEDULED", "CANCELLED_UNSTARTED");
    assertThat(sql.run("table stored_command")).isEmpty();
  }

  @Test
  void aCancellationThatTheLedgerCantWriteIsStoredAndItsTaskIsNotClaimed() {
    admit(due("a", -600), due("beside", -600));
    sql.run("alter table task add constraint broken check (state <> 'CANCELLED')");
    execute(cancel(position, "a"));
    assertThat(claim()).containsExactly("beside");
    sql.run("alter table task drop constraint broken");
    assertThat(ingest.catchUp().runStoredCommand()).contains("executed");
    assertThat(results()).containsExactly("CANCELLED_UNSTARTED");
  }

  @Test
  void aProducersClockThatIsAheadDoesNotHideThatARequestIsLate() {
    Instant ahead = now.plusSeconds(240);
    admit(due("a", -8).issuedAt(ahead), Requests.request("immediate").issuedAt(ahead));
    assertThat(claim()).containsExactly("immediate");
  }

  @Test
  void aCommandThatWasReadAheadReachesRecipientsThatAreAdmittedLaterAndHasOneReceipt() {
    sql.run(
        """
        select define_kind('note', p_routing => 'PREFERENCE');
        select set_preference('acme', s, 'local', null, true) from unnest('{anna,ben}'::text[]) s""");
    admit(due("a", -1).kind("note").subject("anna"));
    ingest
        .catchUp()
        .readAhead(new PositionAdvance(partition, 1L, 3), null, List.of(cancel(2, "a")));
    assertThat(ingest.catchUp().runStoredCommand()).contains("executed");
    admit(due("a", -1).kind("note").subject("ben"));
    assertThat(catchUp()).isZero();
    assertThat(ingest.catchUp().runStoredCommand()).contains("passed");
    execute(cancel(2, "a"));
    assertThat(sql.run("select state from task")).containsExactly("CANCELLED", "CANCELLED");
    assertThat(results()).containsExactly("CANCELLED_UNSTARTED");
    assertThat(sql.run("table stored_command")).isEmpty();
  }

  private Requests due(String id, long seconds) {
    return Requests.request(id).issuedAt(issued).dueAt(now.plusSeconds(seconds));
  }

  private void admit(Requests... requests) {
    long next = (position == null ? 0 : position) + requests.length;
    ingest.admit(
        new AdmissionBatch(
            List.of(new PositionAdvance(partition, position, next)),
            Arrays.stream(requests).<Submission>map(Requests::build).toList()),
        true);
    position = next;
  }

  private CommandRecord.Command cancel(long offset, String id) {
    return command(offset, "cancel", "{\"event_id\":\"" + id + "\"}");
  }

  private CommandRecord.Command reschedule(long offset, String id, long seconds) {
    return command(
        offset,
        "reschedule",
        "{\"event_id\":\"%s\",\"due\":\"%s\"}".formatted(id, now.plusSeconds(seconds)));
  }

  private CommandRecord.Command command(long offset, String type, String data) {
    return new CommandRecord.Command(
        new PositionAdvance(partition, offset, offset + 1),
        offset,
        "/test",
        "c" + offset,
        "escapement." + type,
        data,
        issued,
        new byte[0],
        RecordEnvelope.EMPTY);
  }

  private void execute(CommandRecord.Command command) {
    ingest.command(command, null);
    position = command.position().next();
  }

  private long catchUp() {
    return sql.number(
        "select release_deferred(topic_id, 0, position, now() + '1 minute', 10) from ingest_position");
  }

  private List<String> claim() {
    return sql.run("select event_id from claim_next(random()::text, 'default', 10)");
  }

  private List<String> results() {
    return db.events().stream()
        .filter(OutboxEvent.CommandReceipt.class::isInstance)
        .flatMap(event -> ((OutboxEvent.CommandReceipt) event).results().stream())
        .map(CommandResult::result)
        .toList();
  }
}
