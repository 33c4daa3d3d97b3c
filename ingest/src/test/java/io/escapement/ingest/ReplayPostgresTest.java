package io.escapement.ingest;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.admission.Decision.ACCEPTED;
import static io.escapement.ledger.admission.Decision.CONFLICT;
import static io.escapement.ledger.admission.Decision.REPLAY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.event.EventData;
import io.escapement.event.JsonEvent;
import io.escapement.ledger.Payloads;
import io.escapement.ledger.Payloads.Payload;
import io.escapement.ledger.Requests;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A request with a known identity is a replay if tenant, type, subject and data are equal. */
class ReplayPostgresTest {

  private static final String DIFFERS =
      ": not the same as in the request that was accepted with this id";

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  private IngestLedger ingest;

  @BeforeEach
  void defineKinds() {
    db.execute("select escapement.define_kind('work'), escapement.define_kind('other')");
    ingest = db.ingest();
  }

  @Test
  void theLedgerAndJavaFindTheSameDataInAnEvent() throws Exception {
    long seed = Payloads.seed();
    Payloads payloads = new Payloads(seed);
    try (Connection connection = db.connection();
        PreparedStatement query =
            connection.prepareStatement("select escapement.event_data(?, ?)")) {
      for (int i = 0; i < 2_000; i++) {
        Payload payload = payloads.next();
        byte[] event = payloads.event(payload).getBytes(UTF_8);
        String which = "seed " + seed + ", " + payload.member();
        EventData data = EventData.of(JsonEvent.CONTENT_TYPE, event);
        assertThat(data.bytes()).as(which).isEqualTo(payload.bytes());
        assertThat(data.contentType()).as(which).isEqualTo(payload.impliedType());
        query.setString(1, "Application/CloudEvents+JSON; charset=utf-8");
        query.setBytes(2, event);
        try (ResultSet row = query.executeQuery()) {
          row.next();
          assertThat(row.getBytes(1)).as(which).isEqualTo(payload.bytes());
        }
      }
    }
  }

  @Test
  void theEnvelopeAndTheModeDoNotMatterInOneBatchOrInSeveral() {
    for (String id : List.of("together", "apart")) {
      Submission.Request[] requests = {
        event(
            id, "{\"time\":\"2026-01-01T00:00:00Z\",\"traceparent\":\"a\",\"data\":{\"n\":1.50}}"),
        event(id, " { \"data\" : {\"n\":1.50} , \"traceparent\" : \"b\" } "),
        event(id, "{\"data_base64\":\"eyJuIjoxLjUwfQ==\"}"),
        request(id).value("{\"n\":1.50}").build(),
        event(id, "{\"data\":{\"n\":1.5}}"),
        request(id).value("{\"n\": 1.50}").build()
      };
      assertThat(
              id.equals("together")
                  ? db.submit(ingest, requests)
                  : List.of(requests).stream().map(r -> db.submit(ingest, r).getFirst()).toList())
          .containsExactly(ACCEPTED, REPLAY, REPLAY, REPLAY, CONFLICT, CONFLICT);
    }
    assertThat(db.number("select count(*) from escapement.task")).isEqualTo(2);
    assertThat(reasons()).hasSize(4).containsOnly("data" + DIFFERS);
  }

  @Test
  void aConflictSaysWhatDiffers() {
    db.submit(ingest, request("1").build());
    db.submit(
        ingest,
        request("1").tenant("other").value("[]").build(),
        request("1").kind("other").build(),
        request("1").subject("anna").value("[]").build());
    assertThat(reasons())
        .containsExactly("tenant" + DIFFERS, "type" + DIFFERS, "subject, data" + DIFFERS);
    assertThat(db.column("select reason from escapement.refusals"))
        .containsExactlyInAnyOrderElementsOf(reasons());
  }

  @Test
  void theDataOfAnotherTenantIsNotComparedWithinABatchEither() {
    db.submit(ingest, request("1").build(), request("1").tenant("other").value("[]").build());
    assertThat(reasons()).containsExactly("tenant" + DIFFERS);
  }

  @Test
  void rareFormsOfDataAreReplaysOfTheirBytes() {
    Map.of(
            "{\"datacontenttype\":\"text/plain\",\"data\":null}", "",
            "{\"datacontenttype\":\"text/plain\",\"data\":[1]}", "[1]",
            "{\"datacontenttype\":\"text/plain\",\"data\":\"\\u007E0\"}", "~0",
            "{\"datacontenttype\":\"\",\"data\":\"a\"}", "\"a\"")
        .forEach(
            (json, data) ->
                assertThat(db.submit(ingest, event(json, json), request(json).value(data).build()))
                    .as(json)
                    .containsExactly(ACCEPTED, REPLAY));
  }

  @Test
  void anEnqueuedReplayOfANotificationFindsItUnderItsOwnSource() {
    db.execute(
        """
        select escapement.define_channel('mail', 'OPAQUE', interval '1 second');
        select escapement.define_kind('note', p_channels => '{mail}', p_routing => 'PREFERENCE')""");
    Requests note = request("1").kind("note").subject("anna");
    db.submit(ingest, note.contentType(JsonEvent.CONTENT_TYPE).value("{\"data\":[1]}").build());
    db.execute("select escapement.enqueue('/b', '1', 'note', '[1]', 'acme', p_subject => 'anna')");
    assertThat(db.number("select count(*) from escapement.intents_of('/b', '1')")).isOne();
  }

  @Test
  void otherDataIsAConflictAlsoIfItLooksLikeAnEvent() {
    String json = "{\"data\":1}";
    assertThat(db.submit(ingest, event("1", json), request("1").value(json).build()))
        .containsExactly(ACCEPTED, CONFLICT);
    assertThat(db.submit(ingest, event("2", "{\"amount\":1}"), event("2", "{\"amount\":2}")))
        .containsExactly(ACCEPTED, CONFLICT);
  }

  @Test
  void sqlRepeatsAnEventFromKafka() {
    db.submit(ingest, event("1", "{\"data\":{\"n\":1}}"));
    String source = db.column("select namespace from escapement.intent").getFirst();
    assertThat(
            db.column(
                "select decision from escapement.submit('%s', '1', 'acme', 'work', '{\"n\":1}')"
                    .formatted(source)))
        .containsExactly("replay");
    db.execute(
        "select escapement.enqueue('%s', '1', 'work', '{\"n\":1}', 'acme')".formatted(source));
    ingest.decideEnqueued(null, false, 10);
    assertThat(db.number("select count(*) from escapement.enqueued")).isZero();
    assertThat(db.number("select count(*) from escapement.refusals")).isZero();
  }

  /** SQL can store any bytes as an event. Their comparison must not stop the batch. */
  @Test
  void anEventThatCannotBeReadEqualsOnlyItself() {
    for (String broken :
        List.of(
            "{",
            "[".repeat(100_000),
            "{\"data_base64\":\"%\"}",
            "\0",
            "{\"datacontenttype\":\"text/plain\",\"data\":\"\\ud800\"}")) {
      String id = "id" + broken.hashCode();
      assertThat(db.submit(ingest, event(id, broken), event(id, broken), event(id, broken + " ")))
          .containsExactly(ACCEPTED, REPLAY, CONFLICT);
    }
  }

  @Test
  void aTenantWithASpaceAroundItIsRefusedWhereItEnters() {
    String reason = "tenant: begins or ends with a space; remove it";
    assertThatThrownBy(() -> db.execute("select escapement.enqueue('/s', '1', 'work', '', 'a ')"))
        .hasStackTraceContaining(reason);
    assertThat(db.column("select reason from escapement.submit('/s', '1', ' a', 'work', '')"))
        .containsExactly(reason);
    db.execute("select escapement.enqueue('/s', '1', 'work', '', 'a')");
    db.execute("update escapement.enqueued set tenant = ' a '");
    ingest.decideEnqueued(null, false, 10);
    assertThat(db.column("select tenant from escapement.task")).containsExactly(" a ");
  }

  private static Submission.Request event(String id, String json) {
    return request(id).contentType(JsonEvent.CONTENT_TYPE).value(json).build();
  }

  private List<String> reasons() {
    return db.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(OutboxEvent.Receipt.class::cast)
        .filter(receipt -> receipt.decision() == CONFLICT)
        .map(OutboxEvent.Receipt::reason)
        .toList();
  }
}
