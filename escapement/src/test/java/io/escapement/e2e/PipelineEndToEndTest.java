package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.Assembly;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** From a CloudEvent on Kafka to one effect in PostgreSQL. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class PipelineEndToEndTest {

  private static final String REMINDER = "demo.reminder.send";
  private static final String INVOICE = "demo.invoice.issue";
  private static final String BOOKING = "demo.booking.close";

  @TempDir private static Path scratch;
  private final Pipeline pipeline = SharedPipeline.get();

  @Test
  void anAcceptedRequestIsDoneOnceWithItsEffectAndTold() throws Exception {
    Event invoice = Event.of("happy-invoice", "north", INVOICE).with("\"data\":{\"number\":1}");
    Event booking = Event.of("happy-booking", "north", BOOKING).with("\"data\":{\"number\":77}");

    List<RecordMetadata> sent = pipeline.send(invoice, booking);

    assertThat(pipeline.awaitDecisions(sent)).containsOnly("accepted");
    awaitDone(invoice);
    awaitDone(booking);
    assertThat(pipeline.text(effectOf(invoice))).isEqualTo("{\"number\":1}");
    assertThat(
            pipeline.number(
                "select count(*) from demo.closed_booking where booking = 77 and tenant = 'north'"))
        .isEqualTo(1);
    await()
        .untilAsserted(
            () -> {
              assertThat(pipeline.changes(invoice)).containsExactly("done");
              assertThat(pipeline.changes(booking)).containsExactly("done");
            });
  }

  /** The first task may be found by the dispatcher's first load, but nothing else finds others. */
  @Test
  void aServerRunsDueTasksWithoutARelayAndWithoutASweep() throws Exception {
    Path output = Files.createDirectory(scratch.resolve("alone"));
    try (TestServers servers = TestServers.start();
        Pipeline alone = Pipeline.create(servers, "alone", output)) {
      alone.operate(ledger -> ledger.defineKind(KindDefinition.local(INVOICE), "test"));
      Distribution patient =
          alone
              .distribution()
              .with("ESCAPEMENT_DISPATCHER_SWEEP", "30m")
              .with("ESCAPEMENT_DISPATCHER_HORIZON", "60m");
      try (PartProcess server =
          PartProcess.start(patient, "server runs", "server", "--without=relay,views,console")) {
        for (int sent = 1; sent <= 3; sent++) {
          alone.send(Event.of("local-" + sent, "north", INVOICE).with("\"data\":1"));
          alone.awaitNumber("select count(*) from escapement.task where state = 'DONE'", sent);
        }
        assertThat(server.stop().exit()).isZero();
      }
    }
  }

  @Test
  void anAttemptThatFailsIsTriedAgain() throws Exception {
    Event reminder = Event.of(idThatFailsFirst(), "north", REMINDER);
    pipeline.send(reminder);
    awaitDone(reminder);
    assertThat(
            pipeline.text(
                "select string_agg(outcome, ',' order by number) from escapement.attempt"
                    + " join escapement.intent on first_task = task_id where "
                    + is(reminder)))
        .isEqualTo("FAILED,COMPLETED");
  }

  @Test
  void aRepeatedRequestIsAReplayAndAContradictingOneAConflict() throws Exception {
    Event first = Event.of("twice", "south", INVOICE).with("\"data\":\"one\"");
    Event other = Event.of("twice", "south", INVOICE).with("\"data\":\"other\"");

    List<RecordMetadata> sent = pipeline.send(first, first, other, first);

    assertThat(pipeline.awaitDecisions(sent))
        .containsExactly("accepted", "replay", "conflict", "replay");
    awaitDone(first);
    assertThat(pipeline.text(effectOf(first))).isEqualTo("\"one\"");
    assertThat(pipeline.number("select count(*) from escapement.intent where event_id = 'twice'"))
        .isEqualTo(1);
  }

  @Test
  void whatTheBudgetCannotHoldIsRefusedAndLeavesNothingBehind() throws Exception {
    pipeline.operate(ledger -> ledger.setTenant("tight", 3, 1_000_000, 1, "test"));
    List<Event> events = new ArrayList<>();
    for (int n = 0; n < 8; n++) {
      events.add(Event.of("tight-" + n, "tight", INVOICE).with("\"delayms\":3600000"));
    }

    List<String> decisions = pipeline.awaitDecisions(pipeline.send(events));

    assertThat(decisions).filteredOn("accepted"::equals).hasSize(3);
    assertThat(decisions).filteredOn("tenant_full"::equals).hasSize(5);
    assertThat(pipeline.number("select count(*) from escapement.intent where tenant = 'tight'"))
        .isEqualTo(3);
    assertThat(pipeline.number("select used_tasks from escapement.budgets where tenant = 'tight'"))
        .isEqualTo(3);
  }

  @Test
  void aDelayedTaskIsNotClaimedBeforeItsTime() throws Exception {
    List<Event> events = new ArrayList<>();
    for (int n = 0; n < 20; n++) {
      events.add(Event.of("later-" + n, "east", INVOICE).with("\"delayms\":" + (500 + n * 100)));
    }

    List<RecordMetadata> sent = pipeline.send(events);

    assertThat(pipeline.awaitDecisions(sent)).containsOnly("accepted");
    for (Event event : events) {
      awaitDone(event);
    }
    String attempts =
        " from escapement.attempt join escapement.intent on first_task = task_id"
            + " where event_id like 'later-%'";
    assertThat(pipeline.number("select count(*)" + attempts)).isEqualTo(20);
    assertThat(pipeline.number("select count(*)" + attempts + " and claimed_at < due_at")).isZero();
    // What was asked for is what the ledger went by.
    assertThat(
            pipeline.number(
                "select count(*)"
                    + attempts
                    + " and due_at <> issued_at + interval '500 ms' + interval '100 ms'"
                    + " * split_part(event_id, '-', 2)::int"))
        .isZero();
  }

  @Test
  void aRecordThatIsNoRequestIsAnsweredAndLaidAside() throws Exception {
    Event unheardOf = Event.of("unheard", "east", "test.unheard-of");
    assertThat(pipeline.awaitDecisions(pipeline.send(unheardOf))).containsExactly("invalid");
    await()
        .untilAsserted(
            () ->
                assertThat(pipeline.records(pipeline.topics().deadLetters()))
                    .anySatisfy(
                        letter ->
                            assertThat(new String(letter.value(), UTF_8))
                                .isEqualTo(unheardOf.json())));
  }

  @Test
  void commandsThroughTheirTopicAreExecutedAndAnswered() throws Exception {
    Event held = Event.of("held", "paused-tenant", INVOICE);
    pipeline.operate(ledger -> ledger.run("select escapement.set_tenant('paused-tenant')"));
    RecordMetadata pause =
        pipeline.command("c-1", "pause", "{\"scope\":\"tenant\",\"name\":\"paused-tenant\"}");
    assertThat(pipeline.awaitDecisions(List.of(pause))).containsExactly("executed");
    assertThat(pipeline.awaitDecisions(pipeline.send(held))).containsExactly("accepted");

    RecordMetadata cancel =
        pipeline.command("c-2", "cancel", "{\"namespace\":\"/e2e\",\"event_id\":\"held\"}");
    RecordMetadata wrong = pipeline.command("c-3", "cancel", "{\"event_id\":\"held\"}");
    RecordMetadata again =
        pipeline.command("c-2", "cancel", "{\"namespace\":\"/e2e\",\"event_id\":\"held\"}");
    RecordMetadata resume =
        pipeline.command("c-4", "resume", "{\"scope\":\"tenant\",\"name\":\"paused-tenant\"}");

    assertThat(pipeline.awaitDecisions(List.of(cancel, wrong, again, resume)))
        .containsExactly("executed", "invalid", "replay", "executed");
    List<JsonNode> receipts = new ArrayList<>(pipeline.read(pipeline.topics().receipts()));
    receipts.removeIf(
        r ->
            !r.path("topic").asText().equals(pipeline.topics().commands())
                || !r.path("command").asText().equals("cancel"));
    assertThat(receipts).hasSize(3);
    for (JsonNode receipt : receipts) {
      assertThat(receipt.get("source").asText()).isEqualTo("/operators/e2e");
      if (receipt.get("decision").asText().equals("invalid")) {
        assertThat(receipt.get("reason").asText()).isEqualTo("namespace: missing");
      } else {
        assertThat(receipt.get("results").get(0).get("result").asText())
            .isEqualTo("CANCELLED_UNSTARTED");
      }
    }
    await().untilAsserted(() -> assertThat(pipeline.changes(held)).containsExactly("cancelled"));
    assertThat(
            pipeline.text("select distinct who from escapement.actions where event_id like 'c-_'"))
        .isEqualTo("/operators/e2e (unauthenticated)");
  }

  @Test
  void withoutARelayWorkGoesOnAndWithOneAgainEverythingIsToldOnce() throws Exception {
    try (TestServers servers = TestServers.start();
        Pipeline own = Pipeline.createWithoutProcesses(servers, "silent", scratch)) {
      own.operate(ledger -> ledger.defineKind(KindDefinition.local(INVOICE), "test"));
      own.startInThisJvm(Assembly::startRelay);
      own.startInThisJvm(Assembly::startIngest);
      own.awaitDecisions(own.send(Event.of("before", "east", "test.unheard-of")));
      own.stopInThisJvm();
      own.startInThisJvm(Assembly::startDispatcher);
      own.startInThisJvm(Assembly::startIngest);
      Event silent = Event.of("silent", "east", INVOICE);

      List<RecordMetadata> sent = own.send(silent);
      own.awaitNumber("select count(*) from escapement.task where state = 'DONE'", 1);
      assertThat(own.decisions(sent)).containsExactly(List.of());

      own.startInThisJvm(Assembly::startRelay);
      assertThat(own.awaitDecisions(sent)).containsExactly("accepted");
      await().untilAsserted(() -> assertThat(own.changes(silent)).containsExactly("done"));
    }
  }

  @Test
  void theSchemasListTheLedgersObservationsAndArguments() throws Exception {
    Set<String> observations = new TreeSet<>();
    WireFormat.file("outcome.schema.json")
        .at("/properties/observation/enum")
        .forEach(one -> observations.add(one.asText()));
    assertThat(observations.remove("REDRIVEN")).as("the outcome of the action REDRIVE").isTrue();
    observations.addAll(LedgerWords.ACTIONS);
    assertThat(pipeline.text("select string_agg(distinct observation, ' ') from escapement.rule"))
        .isEqualTo(String.join(" ", observations));

    ObjectMapper json = new ObjectMapper();
    for (JsonNode command : WireFormat.file("command.schema.json").get("anyOf")) {
      JsonNode data = command.at("/properties/data");
      assertThat(
              json.readTree(
                  pipeline.text(
                      """
                      select json_strip_nulls(json_build_object(
                        'required', json_agg(name) filter (where need <> 'optional'),
                        'propertyNames', json_build_object('enum', json_agg(name))))
                      from escapement.command_parameters('%s')
                      """
                          .formatted(command.at("/properties/type/const").asText()))))
          .isEqualTo(data);
    }
  }

  private void awaitDone(Event event) {
    pipeline.awaitNumber(
        "select count(*) from escapement.task join escapement.intent i on i.id = intent_id"
            + " where state = 'DONE' and "
            + is(event),
        1);
  }

  private static String effectOf(Event event) {
    return "select convert_from(bytes, 'UTF8') from escapement.effect"
        + " join escapement.intent on first_task = task_id where "
        + is(event);
  }

  private static String is(Event event) {
    return "namespace = '/e2e' and event_id = '" + event.id() + "'";
  }

  /** The handler fails the first attempt at every tenth event, by its id. */
  private static String idThatFailsFirst() {
    int n = 0;
    while (Math.floorMod(("fails-" + n).hashCode(), 10) != 0) {
      n++;
    }
    return "fails-" + n;
  }
}
