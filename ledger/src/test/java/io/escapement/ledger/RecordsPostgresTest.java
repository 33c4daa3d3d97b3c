package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka channels, and the admission of their records. */
class RecordsPostgresTest {
  private static final String RESUME =
      "select count(task_id) from escapement.internal_resume_records('{%d}', 10)";
  private static final String RETRY =
      "select result from escapement.task, escapement.retry(id, attempt) where state = 'FAILED'";

  @RegisterExtension final TestLedger db = TestLedger.reused();

  @BeforeEach
  void defineChannel() {
    db.execute("select escapement.define_kafka_channel('kafka', '{orders, e*}')");
  }

  @AfterEach
  void audit() {
    assertThat(db.operator().audit()).isEmpty();
  }

  @Test
  void wrongDefinitionsAndCallsAreRefused() {
    Map.of(
            "define_kafka_channel('kafka', '{escapement.commands}')", "belongs to Escapement",
            "define_kafka_channel('kafka', '{*}')", "neither a topic nor a prefix",
            "define_kafka_channel('work', '{a}')", "another channel or kind",
            "define_kind('other', p_channels => '{kafka}')", "only the kind of that name",
            "define_kind('kafka', p_channels => '{local}')", "can't change",
            "set_key_mode('kafka', 'NONE')", "can't change",
            "publish('/t', '1', 'orders', 'v', p_channel => 'work')", "no Kafka channel 'work'",
            "publish('/t', '1', 'other', 'v')", "may not write other",
            "define_schedule('/t', 's', 'kafka', '{\"topic\": \"x\"}', p_every => '1 h')",
                "may not write x")
        .forEach(
            (call, why) ->
                assertThatThrownBy(() -> db.execute("select escapement." + call))
                    .hasStackTraceContaining(why));
  }

  @Test
  void aMalformedOrForbiddenRecordIsInvalid() {
    Map.of(
            "nonsense", "data: not a record",
            "", "data: not a record",
            "{'topic': 'orders2'}", "topic: the channel kafka may not write orders2",
            "{'topic': 'orders', 'topic': 'escapement.commands'}",
                "topic: escapement.commands belongs",
            "{'topic': 'e a'}", "topic: a name has",
            "{'topic': 'orders', 'vaule': ''}", "data: a record has only",
            "{'topic': 'orders', 'value': {}}", "data: give either value or value_base64",
            "{'topic': 'orders', 'key_base64': '?'}", "data: invalid symbol",
            "{'topic': 'orders', 'partition': -1}", "partition:",
            "{'topic': 'orders', 'headers': [{'value': ''}]}", "headers:")
        .forEach((data, why) -> assertThat(submit("1", data, "null")).startsWith("invalid " + why));
  }

  @Test
  void publishJoinsTheCallersTransaction() {
    db.execute("begin; select escapement.publish('/t', 'undone', 'orders', 'v'); rollback");
    db.execute(
        "select escapement.publish('/t', '1', 'orders', null, p_key_bytes => '\\x00ff',"
            + " p_headers => '{\"b\": \"1\", \"a\": null, \"b\": \"2\"}')");
    decide();
    assertThat(
            db.column(
                "select translate(convert_from(value, 'UTF8'), '\"', '') from escapement.intent"))
        .containsExactly(
            "{topic:orders,key_base64:AP8=,headers:[{name:b,value:1},{name:a},{name:b,value:2}]}");
  }

  @Test
  void aSmallRecordDoesNotPassOneOfItsKeyThatWaitsForRoom() {
    db.execute(
        """
        select escapement.set_tenant('default', 10, 500, 1, 'test');
        select escapement.publish('/t', 'large', 'orders', repeat('x', 600), 'k');
        select escapement.publish('/t', 'small', 'orders', 'x', 'k');
        select escapement.publish('/t', 'other', 'orders', 'x', 'l')""");
    decide();
    db.execute("select escapement.publish('/t', 'later', 'orders', 'x', 'k')");
    decide();
    assertThat(states()).containsExactly("other SCHEDULED");
  }

  @Test
  void aLaterRecordReplacesOrCancelsWhateverItsTimeAndTheKeyCanBeUsedAgain() {
    submit("1", "{'topic': 'orders'}", "'k'");
    submit("2", "{'topic': 'orders'}", "'k', p_issued => now() - interval '1 hour'");
    assertThat(states()).containsExactly("1 CANCELLED", "2 SCHEDULED");
    db.execute("select escapement.set_tenant('acme', 1, 1, 1, 'a cancellation needs no room')");
    assertThat(submit("3", "", "'k'")).isEqualTo("accepted");
    assertThat(claim()).isEmpty();
    db.execute("select escapement.set_tenant('acme', 1, 100, 1, 'test')");
    submit("4", "{'topic': 'orders'}", "'k'");
    assertThat(claim()).containsExactly("4");
  }

  @ParameterizedTest
  @CsvSource({"REFUSED, CANCELLED", "ACCEPTED, DONE"})
  void aRecordThatIsBeingSentIsReplacedUnlessItArrives(String seen, String state) {
    submit("1", "{'topic': 'orders'}", "'k'");
    assertThat(claim()).containsExactly("1");
    submit("2", "{'topic': 'orders'}", "'k'");
    assertThat(claim()).isEmpty();
    db.execute(
        "select escapement.observe(array[id], '{1}', '{%s}') from escapement.task where attempt = 1"
            .formatted(seen));
    assertThat(claim()).containsExactly("2");
    assertThat(states()).containsExactly("1 " + state, "2 CLAIMED");
  }

  @Test
  void aNewDueTimeMovesARecordWithinItsKeyUnlessItStaysDue() {
    List.of("1", "2", "3").forEach(id -> submit(id, "{'topic': 'orders', 'key': 'k'}", "null"));
    db.execute("select escapement.reschedule_request('/t', '1', now() + '1 hour')");
    db.execute("select escapement.reschedule_request('/t', '2', now())");
    assertThat(
            db.column(
                """
        select c.event_id || coalesce(' after ' || i.event_id, '')
        from public.claim_next('me', 'default', 10) c
          left join escapement.intent i on i.id::text = split_part(address, ' ', 3)"""))
        .containsExactlyInAnyOrder("2", "3 after 2");
  }

  @ParameterizedTest
  @CsvSource({"QUERY_NOT_FOUND, CANCELLED", "QUERY_FOUND, DONE"})
  void aRecordInDoubtIsCancelledUnlessItHasArrived(String seen, String state) {
    submit("1", "{'topic': 'orders'}", "'k'");
    claim();
    observe("TIMEOUT");
    submit("2", "", "'k'");
    db.execute("update escapement.task set due_at = now() where state = 'UNKNOWN'");
    assertThat(claim()).containsExactly("1");
    observe(seen);
    assertThat(claim()).isEmpty();
    assertThat(states()).containsExactly("1 " + state, "2 CANCELLED");
  }

  @Test
  void aQueryAsksAboutTheLastSendAndNotAboutAnEarlierQuery() {
    submit("1", "{'topic': 'orders'}", "null");
    for (String seen : List.of("REFUSED", "TIMEOUT", "QUERY_FAILED")) {
      assertThat(claim()).containsExactly("1");
      observe(seen);
      db.execute("update escapement.task set due_at = now()");
    }
    assertThat(
            db.column(
                "select split_part(address, ' ', 2) from public.claim_next('me', 'default', 1)"))
        .isEqualTo(db.column("select worker from escapement.attempt where number = 2"));
  }

  @ParameterizedTest
  @CsvSource({"RELEASED, 1", "REFUSED, 0"})
  void resumingEndsAPostponementButNoBackoff(String seen, long resumed) {
    postpone(seen);
    assertThat(db.number(RESUME.formatted(recordKey()))).isEqualTo(resumed);
  }

  @Test
  void resumingLeavesARecordThatWasMovedToLater() {
    postpone("RELEASED");
    db.execute("select escapement.reschedule_request('/t', '1', now() + '2 hours')");
    assertThat(db.number(RESUME.formatted(recordKey()))).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {RESUME, "select count(*) from escapement.internal_kafka_channels()"})
  void onlyALoginThatMayClaimAChannelFindsItAndResumesItsRecords(String call) throws SQLException {
    postpone("RELEASED");
    String sql = call.formatted(recordKey());
    db.execute("select escapement.setup_application('records_shop')");
    db.execute("select escapement.grant_kind('records_shop', 'kafka', p_claim => false)");
    assertThat(LoginSession.as(db, "records_shop", sql)).containsExactly("0");
    db.execute("select escapement.grant_kind('records_shop', 'kafka')");
    assertThat(LoginSession.as(db, "records_shop", sql)).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({
    "acme, kafka, orders, 1",
    "other, kafka, orders, 2",
    "acme, second, orders, 2",
    "acme, kafka, events, 2"
  })
  void aKeyIsOrderedOnlyWithinItsTenantChannelAndTopic(
      String tenant, String channel, String topic, long keys) {
    db.execute("select escapement.define_kafka_channel('second', '{orders}')");
    submit("1", "{'topic': 'orders', 'key': 'k'}", "null");
    db.execute(
        "select escapement.publish('/t', '2', '%s', 'v', 'k', p_tenant => '%s', p_channel => '%s')"
            .formatted(topic, tenant, channel));
    decide();
    assertThat(db.number("select count(distinct record_key) from escapement.task")).isEqualTo(keys);
  }

  @Test
  void aDelayedRecordCannotBecomeATaskOfAnOrdinaryKind() {
    assertThat(
            db.column(
                    """
        select reason from escapement.submit('/t', '1', 'acme', 'work', '{"topic": "orders"}',
          p_content_type => 'application/vnd.escapement.delayed+json')""")
                .getFirst())
        .startsWith("channel: there is no Kafka channel 'work'");
  }

  @Test
  void aNewDefinitionReplacesTheTopicsAndWaitingRecordsKeepTheirRoute() {
    submit("1", "{'topic': 'orders'}", "null");
    db.execute("select escapement.define_kafka_channel('kafka', '{paid}', 'moved')");
    assertThat(submit("2", "{'topic': 'orders'}", "null")).contains("may not write orders");
    assertThat(db.column("select queue from escapement.internal_kafka_channels()"))
        .containsExactlyInAnyOrder("default", "moved");
  }

  @Test
  void aCommittedRecordIsAcceptedAfterItsTopicWasRemovedFromTheChannel() {
    db.execute("select escapement.publish('/t', '1', 'orders', 'v')");
    db.execute("select escapement.define_kafka_channel('kafka', '{paid}')");
    decide();
    assertThat(states()).containsExactly("1 SCHEDULED");
  }

  @ParameterizedTest
  @CsvSource({"'', k, NOT_COPIED", "{'topic': 'orders'}, k, NOT_COPIED", "'', other, COPIED"})
  void aFailedRecordIsRetriedUnlessItWasCancelledOrReplacedSince(
      String data, String key, String answer) {
    submit("1", "{'topic': 'orders'}", "'k'");
    claim();
    observe("REJECTED");
    submit("2", data, "'" + key + "'");
    assertThat(db.column(RETRY)).containsExactly(answer);
  }

  @ParameterizedTest
  @CsvSource({"false, NOT_COPIED", "true, COPIED"})
  void theCancellationOfAFailedRequestIsRemembered(boolean unstartedOnly, String answer) {
    submit("1", "{'topic': 'orders'}", "null");
    claim();
    observe("REJECTED");
    assertThat(
            db.column(
                "select result from escapement.cancel('/t', '1', null, " + unstartedOnly + ")"))
        .containsExactly("TOO_LATE");
    assertThat(db.column(RETRY)).containsExactly(answer);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRecordThatIsCancelledWhileItIsSentAndThenFailsIsNotRetried(boolean keysAdvance) {
    submit("1", "{'topic': 'orders'}", "'k'");
    claim();
    submit("2", "", "'k'");
    observe("REJECTED");
    advanceKeys(keysAdvance);
    assertThat(db.column(RETRY)).containsExactly("NOT_COPIED");
  }

  @ParameterizedTest
  @CsvSource({"k, false, CANCELLED", "k, true, CANCELLED", "other, true, SCHEDULED"})
  void aRetryThatWaitsForRoomIsCancelledByItsKey(String key, boolean keysAdvance, String state) {
    submit("1", "{'topic': 'orders'}", "'k'");
    claim();
    observe("REJECTED");
    db.execute(
        "select escapement.set_tenant('acme', 1), escapement.submit('/t', 'full', 'acme', 'work', 'x')");
    assertThat(db.column(RETRY)).containsExactly("COPIED");
    decide();
    assertThat(db.number("select waiting_for_room from escapement.undecided")).isOne();

    assertThat(submit("2", "", "'" + key + "'")).isEqualTo("accepted");
    advanceKeys(keysAdvance);
    db.execute("select escapement.set_tenant('acme', 10)");
    db.ingest().decideEnqueued(null, true, 100);
    assertThat(
            db.column("select state from escapement.requests where event_id = '1' order by task"))
        .containsExactly("FAILED", state);
    advanceKeys(true);
    assertThat(db.column("select state from escapement.find_task('/t', '1', 'kafka')"))
        .containsExactly(state);
  }

  @Test
  void aRetryIsCancelledByAnEarlierRequestOfItsBatch() {
    submit("1", "{'topic': 'orders'}", "'k'");
    claim();
    observe("REJECTED");
    try (OwnerSession application = new OwnerSession(db)) {
      application.run("begin; select enqueue('/t', '2', 'kafka', '', 'acme', p_subject => 'k')");
      assertThat(db.column(RETRY)).containsExactly("COPIED");
      application.run("commit");
    }
    decide();
    assertThat(
            db.column("select state from escapement.requests where event_id = '1' order by task"))
        .containsExactly("FAILED", "CANCELLED");
  }

  private void advanceKeys(boolean wanted) {
    if (wanted) {
      db.execute("select escapement.advance_keys(10)");
    }
  }

  /** Otherwise ingest would blame valid records for a broken ledger, and refuse them. */
  @Test
  void theProbeOfAChannelFailsIfNoTaskCanBeWritten() throws SQLException {
    db.ingest().probe("kafka");
    try (Connection undone = db.connection()) {
      undone.setAutoCommit(false);
      LoginSession.column(
          undone, "alter table escapement.task add constraint broken check (false)");
      assertThatThrownBy(() -> LoginSession.column(undone, "select escapement.probe('kafka')"))
          .hasMessageContaining("broken");
    }
  }

  private void postpone(String seen) {
    submit("1", "{'topic': 'orders', 'key': 'k'}", "null");
    claim();
    observe(seen);
    db.execute("update escapement.task set due_at = now() + '1 hour'");
  }

  private long recordKey() {
    return db.number("select record_key from escapement.task");
  }

  private void observe(String seen) {
    db.execute(
        "select escapement.observe(array[id], array[attempt], '{%s}') from escapement.task where state = 'CLAIMED'"
            .formatted(seen));
  }

  private String submit(String id, String data, String fromSubject) {
    return db.column(
            "select concat_ws(' ', decision, reason) from escapement.submit('/t', '%s', 'acme', 'kafka', '%s', %s)"
                .formatted(id, data.replace('\'', '"'), fromSubject))
        .getFirst();
  }

  private void decide() {
    db.ingest().decideEnqueued(null, false, 100);
  }

  private List<String> claim() {
    db.execute("select escapement.advance_keys(100)");
    return db.column(
        "select event_id from public.claim_next(gen_random_uuid()::text, 'default', 10)");
  }

  private List<String> states() {
    return db.column(
        "select event_id || ' ' || state from escapement.task join escapement.intent using (id) order by 1");
  }
}
