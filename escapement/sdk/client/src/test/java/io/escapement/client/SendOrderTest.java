package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** The test plays the producer and the ledger, so that it chooses the order of all events. */
class SendOrderTest {

  private static final Request REQUEST = Request.of("work").source("/me").id("1");
  private static final Request CANCEL = Commands.cancel(REQUEST, null);
  private static final Request RESCHEDULE = Commands.reschedule(REQUEST, Instant.EPOCH);

  private final List<Pending> ready = new ArrayList<>();
  private final SendOrder order = new SendOrder(ready::add);
  private final Map<Pending, Long> offsets = new HashMap<>();
  private long nextOffset;

  @Test
  void aCommandWaitsUntilTheProducerHasTheRequestsOfAllRecipients() {
    Pending ann = add(REQUEST.subject("ann"));
    Pending bob = add(REQUEST.subject("bob"));
    Pending command = add(RESCHEDULE);
    Pending other = add(Commands.cancel(REQUEST.id("2"), null));
    send(bob);
    assertThat(ready).containsExactly(ann, other);
    send(ann);
    assertThat(ready).as("before any receipt").containsExactly(other, command);
  }

  @Test
  void aCommandWithoutAKeyGoesToThePartitionOfItsUndecidedRequest() {
    send(add(REQUEST.key("ann")));
    Pending cancel = add(CANCEL);
    assertThat(ready).containsExactly(cancel);
    assertThat(cancel.recordKey()).isEqualTo("ann");
  }

  @Test
  void aRequestWaitsForTheAnswerToACancellationInAnotherPartition() {
    Pending cancel = add(CANCEL);
    Pending request = add(REQUEST.key("ann"));
    send(cancel);
    assertThat(ready).isEmpty();
    execute(cancel, "NOT_FOUND");
    assertThat(ready).containsExactly(request);
  }

  @Test
  void aLaterRequestDoesNotOvertakeACancellation() {
    Pending cancel = add(CANCEL);
    Pending request = add(REQUEST);
    assertThat(ready).containsExactly(cancel);
    send(cancel);
    assertThat(ready).containsExactly(request);
    assertThat(request.sending()).isPositive();
  }

  @Test
  void aCancellationEndsARequestThatIsStillHeld() {
    Pending request = add(REQUEST);
    Pending cancel = add(CANCEL);
    assertThat(request.sending()).isZero();
    assertThat(((Receipt.Unsent) receipt(request)).isCancelled()).isTrue();
    send(cancel);
    execute(cancel, "NOT_FOUND");
    assertThat(Commands.cancelResult(receipt(cancel)))
        .isEqualTo(new CancelResult.Cancelled(List.of()));
  }

  @Test
  void theLedgerDecidesIfTheHeldRequestWasAcceptedBefore() {
    add(REQUEST);
    Pending cancel = add(CANCEL);
    send(cancel);
    execute(cancel, "TOO_LATE");
    assertThat(Commands.cancelResult(receipt(cancel))).isInstanceOf(CancelResult.TooLate.class);
  }

  @Test
  void aRequestThatIsRefusedAfterItsCancellationIsNotSentAgain() {
    Pending request = add(REQUEST);
    send(request);
    Pending cancel = add(CANCEL);
    send(cancel);
    execute(cancel, "NOT_FOUND");
    assertThat(cancel.answer).as("the receipts can come in any order").isNotDone();
    decide(request, "tenant_full");
    assertThat(request.sending()).isZero();
    assertThat(Commands.cancelResult(receipt(cancel))).isInstanceOf(CancelResult.Cancelled.class);
  }

  @Test
  void aCancellationOfAnInvalidRequestFindsNothing() {
    Pending request = add(REQUEST);
    send(request);
    Pending cancel = add(CANCEL);
    send(cancel);
    decide(request, "invalid");
    execute(cancel, "NOT_FOUND");
    assertThat(Commands.cancelResult(receipt(cancel))).isEqualTo(new CancelResult.NotFound());
  }

  @Test
  void reschedulingsAreRepeatedInTheirOrderBehindARefusedRequest() {
    Pending request = add(REQUEST);
    Pending first = add(RESCHEDULE);
    Pending second = add(RESCHEDULE.id("second"));
    List.of(request, first, second).forEach(this::send);
    decide(request, "tenant_full");
    execute(first, "NOT_FOUND");
    execute(second, "NOT_FOUND");
    assertThat(ready).isEmpty();

    ready.add(request);
    send(request);
    assertThat(ready).containsExactly(first);
    assertThat(first.request().attributes().get("id"))
        .isNotEqualTo(RESCHEDULE.attributes().get("id"));
    send(first);
    send(second);
    execute(second, "RESCHEDULED");
    execute(first, "RESCHEDULED");
    decide(request, "accepted");
    assertThat(ready).isEmpty();
    assertThat(List.of(receipt(first), receipt(second)))
        .extracting(Commands::rescheduleResult)
        .hasOnlyElementsOfType(RescheduleResult.Rescheduled.class);
  }

  @Test
  void aReschedulingHasNotSucceededWhileOneRecipientWaitsForRoom() {
    Pending ann = add(REQUEST.subject("ann"));
    Pending bob = add(REQUEST.subject("bob"));
    Pending command = add(RESCHEDULE);
    List.of(ann, bob, command).forEach(this::send);
    decide(ann, "accepted");
    decide(bob, "tenant_full");
    execute(command, "RESCHEDULED");
    command.expire(null, null);
    assertThat(receipt(command)).isInstanceOf(Receipt.Unanswered.class);
  }

  @Test
  void aRequestWithoutAReceiptIsOpenAndOneThatWasNotSentIsNotAccepted() {
    Pending sent = add(REQUEST);
    Pending held = add(REQUEST.id("2"));
    send(sent);
    sent.expire(null, null);
    held.expire(null, null);
    assertThat(sent.answer.join().state()).isEqualTo(Outcome.State.OPEN);
    assertThat(held.answer.join().state()).isEqualTo(Outcome.State.NOT_ACCEPTED);
    assertThat(held.sending()).isZero();
  }

  @Test
  void aRunningTaskIsNotReportedAsCancelled() {
    Pending cancel = add(CANCEL);
    send(cancel);
    execute(cancel, "CANCELLED", "REQUESTED");
    assertThat(Commands.cancelResult(receipt(cancel))).isInstanceOf(CancelResult.Requested.class);
    assertThat(Commands.receipt(receipt(cancel)))
        .isEqualTo(new Receipt.Invalid("invalid", "CANCELLED, REQUESTED"));
  }

  @Test
  void aCommandThatFoundNothingEarlierIsExecutedAgain() {
    Pending cancel = add(CANCEL);
    send(cancel);
    answer(cancel, "replay", "NOT_FOUND");
    send(cancel);
    execute(cancel, "CANCELLED_UNSTARTED");
    assertThat(Commands.cancelResult(receipt(cancel))).isInstanceOf(CancelResult.Cancelled.class);
  }

  @Test
  void anOldAnswerDoesNotProveThatAHeldRequestHasNoTask() {
    add(REQUEST);
    Pending cancel = add(CANCEL);
    send(cancel);
    answer(cancel, "replay", "NOT_FOUND");
    send(cancel);
    execute(cancel, "TOO_LATE");
    assertThat(Commands.cancelResult(receipt(cancel))).isInstanceOf(CancelResult.TooLate.class);
  }

  @Test
  void aReplayedCancellationIsNotRepeatedBehindALaterRequest() {
    Pending cancel = add(CANCEL);
    Pending request = add(REQUEST);
    List.of(cancel, request).forEach(this::send);
    decide(request, "accepted");
    answer(cancel, "replay", "NOT_FOUND");
    assertThat(ready).isEmpty();
    assertThat(Commands.receipt(receipt(cancel)))
        .isEqualTo(new Receipt.Invalid("invalid", "NOT_FOUND (replay)"));
  }

  @Test
  void anInvalidCancellationSaysThatItHasEndedAHeldRequest() {
    Pending request = add(REQUEST);
    send(request);
    Pending cancel = add(CANCEL);
    send(cancel);
    decide(cancel, "too_old");
    decide(request, "tenant_full");
    assertThat(receipt(cancel))
        .isEqualTo(
            new Receipt.Invalid(
                "too_old", "too_old; the client still held the request and will not send it"));

    Pending alone = add(CANCEL);
    send(alone);
    decide(alone, "too_old");
    assertThat(receipt(alone)).isEqualTo(new Receipt.Invalid("too_old", "too_old"));
  }

  private Pending add(Request request) {
    Pending pending =
        new Pending(
            request,
            "north",
            "requests",
            false,
            Duration.ofDays(1),
            (one, receipt) -> {
              one.endIfWithdrawn();
              order.changed(one);
            });
    var _ = pending.answer.thenRun(() -> order.changed(pending));
    if (order.add(pending)) {
      ready.add(pending);
    }
    return pending;
  }

  private void send(Pending pending) {
    assertThat(ready.remove(pending)).as("its turn").isTrue();
    int send = pending.sending();
    if (pending.refusals() > 0) {
      order.sendingAgain(pending);
    }
    pending.sendReturned(send, true);
    order.changed(pending);
    offsets.put(pending, ++nextOffset);
    pending.sent(new RecordMetadata(new TopicPartition("requests", 0), nextOffset, 0, 0, 0, 0));
  }

  private void decide(Pending pending, String decision) {
    pending.receipt(json(pending, decision));
  }

  private void execute(Pending command, String... results) {
    answer(command, "executed", results);
  }

  private void answer(Pending command, String decision, String... results) {
    Map<String, Object> json = json(command, decision);
    json.put(
        "results",
        List.of(results).stream().map(one -> Map.of("target", "/me|1", "result", one)).toList());
    command.receipt(json);
  }

  private Map<String, Object> json(Pending pending, String decision) {
    Long offset = offsets.get(pending);
    return new HashMap<>(
        Map.of("decision", decision, "topic", "requests", "partition", 0L, "offset", offset));
  }

  private static Receipt receipt(Pending pending) {
    assertThat(pending.answer).isDone();
    return pending.answer.join().receipt();
  }
}
