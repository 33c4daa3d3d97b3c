package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The test plays the producer. */
class KeyOrderTest {

  private static final Request ANN = Request.of("work").source("/me").key("ann");

  private final List<Pending> begun = new ArrayList<>();
  private final KeyOrder order = new KeyOrder(begun::add);

  @Test
  void aKeyIsTheSubjectAndTheRecordKeyOfTheRequestAndItsCommands() {
    Request request = ANN.id("1");
    assertThat(request.attributes()).containsEntry("subject", "ann");
    assertThat(
            List.of(
                request,
                Commands.cancel(request, null),
                Commands.reschedule(request, Instant.EPOCH),
                Request.ofEvent("{\"id\":\"1\",\"escapementkey\":\"ann\"}".getBytes(UTF_8))))
        .allSatisfy(one -> assertThat(pending(one).recordKey()).isEqualTo("ann"));
    assertThat(pending(request.subject("bob")).recordKey()).isEqualTo("bob");
    assertThat(pending(Request.of("work").id("1").subject("ann")).recordKey()).isEqualTo("/work|1");
  }

  @Test
  void anEventWithTheStandardPartitionKeyStaysInThePartitionOfItsCancellation() {
    String event =
        """
        {"source":"/me","id":"1","subject":"ann","partitionkey":"ann"}""";
    Request cancellation = Commands.cancel(Request.of("work").source("/me").id("1"), null);
    assertThat(pending(Request.ofEvent(event.getBytes(UTF_8))).recordKey())
        .isEqualTo(pending(cancellation).recordKey());
  }

  @Test
  void aRequestWaitsUntilTheProducerHasTheOneBeforeIt() {
    Pending first = add(ANN.id("1"));
    Pending second = add(ANN.id("2"));
    Pending third = add(ANN.id("3"));
    Pending otherKey = add(ANN.key("bob"));
    Pending command = add(Commands.cancel(ANN.id("0"), null));
    assertThat(begun).containsExactly(first, otherKey, command);

    send(first, false);
    assertThat(begun).as("the broker is away").doesNotContain(second);
    send(first, true);
    order.changed(first);
    assertThat(begun).containsExactly(first, otherKey, command, second);
    send(second, true);
    assertThat(begun).endsWith(second, third);
  }

  @Test
  void aRequestThatEndsUnsentFreesOnlyItsOwnPosition() {
    Pending first = add(ANN.id("1"));
    Pending second = add(ANN.id("2"));
    Pending third = add(ANN.id("3"));
    expire(second);
    assertThat(begun).containsExactly(first);
    expire(first);
    assertThat(begun).containsExactly(first, third);
  }

  @Test
  void aRequestThatWaitsForACommandKeepsItsPosition() {
    Pending first = add(ANN.id("1"));
    Pending second = pending(ANN.id("2"));
    order.add(second);
    add(ANN.id("3"));
    send(first, true);
    assertThat(begun).containsExactly(first);
    assertThat(order.askForTurn(second)).isTrue();
  }

  private static Pending pending(Request request) {
    return new Pending(request, "north", "requests", false, Duration.ofDays(1), (one, its) -> {});
  }

  private Pending add(Request request) {
    Pending pending = pending(request);
    order.add(pending);
    if (order.askForTurn(pending)) {
      begun.add(pending);
    }
    return pending;
  }

  private void send(Pending pending, boolean taken) {
    pending.sendReturned(pending.sending(), taken);
    order.changed(pending);
  }

  private void expire(Pending pending) {
    pending.expire(null, null);
    order.changed(pending);
  }
}
