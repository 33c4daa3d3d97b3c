package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.CatchUpCalls;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the ledger does with the records of a delayed topic that has two partitions. */
class DelayedRecordsPostgresTest {
  private static final String TOPIC = "own.later";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  private final CatchUpCalls catchUp = db.ingest().catchUp();
  private final Instant start = Instant.now().minusSeconds(60).truncatedTo(ChronoUnit.MILLIS);
  private final Map<Integer, Long> ends = new HashMap<>();
  private final Map<Integer, Long> positions = new HashMap<>();
  private UUID topicId = UUID.randomUUID();
  private int sentSoFar;

  /** Without a topic, it is a cancellation. Each is sent later than the one before. */
  private record Sent(
      int partition,
      long offset,
      Instant at,
      String id,
      String topic,
      String value,
      String eventId) {
    Submission.Request request(int index) {
      String json =
          "{'topic': '%s', 'value': %s}".formatted(topic, value == null ? null : "'" + value + "'");
      return new Submission.Request(
          index,
          offset,
          "/" + TOPIC,
          eventId,
          "acme",
          "kafka",
          id,
          at,
          topic == null ? null : at.plusSeconds(30),
          null,
          null,
          "application/vnd.escapement.delayed+json",
          topic == null ? new byte[0] : json.replace('\'', '"').getBytes(UTF_8),
          RecordEnvelope.EMPTY,
          Map.of());
    }
  }

  @BeforeEach
  void defineChannel() {
    sql.run("select define_kafka_channel('kafka', '{orders, mails}')");
  }

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit()")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDueRecordWithAnIdWaitsUntilEveryPartitionIsRead(boolean ingestReports) {
    admit(record(0, "a", "with id"), record(0, null, "without id"));
    Sent cancellation = cancellation(1, "a");
    if (!ingestReports) {
      assertThat(claim())
          .as("the negative control")
          .containsExactlyInAnyOrder("with id", "without id");
      return;
    }
    assertThat(sources()).singleElement().matches(one -> one.checkAt().isBefore(one.clock()));
    assertThat(reportEnds()).isFalse();

    assertThat(claim()).containsExactly("without id");
    assertThat(sql.number("select max(attempt) from task where key_hash is not null")).isZero();
    assertThat(problem("RECORDS_WAITING"))
        .singleElement()
        .asString()
        .contains("partition 1 of " + TOPIC, "5 minutes", "waiting records: 1");
    assertThat(sql.run("select detail from history('/own.later', '0-0')").getLast())
        .contains("its cancellation");

    admit(cancellation);
    assertThat(reportEnds()).isTrue();
    assertThat(states()).containsExactly("0-0 CANCELLED", "0-1 CLAIMED", "1-0 CANCELLED");
    assertThat(problem("RECORDS_WAITING")).isEmpty();
    assertThat(sql.number("select count(*) from latest_record")).isZero();
    assertThat(sql.run("select check_at - read_until from record_source_checks(), record_source"))
        .containsExactly("00:00:10");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theWaitEndsWhenTheTopicIsReadOrAfterFiveMinutes(boolean read) {
    admit(record(0, "a", "v"));
    sources();
    assertThat(claim()).isEmpty();

    if (read) {
      sql.run("update task set due_at = now() + interval '2 min'");
      reportEnds();
      assertThat(sql.run("select due_at <= now() from task")).containsExactly("t");
    } else {
      // As after an outage: the five minutes count from the first claim.
      sql.run("update intent set (issued_at, accepted_at) = ('2001-01-01', '2001-01-01')");
      sql.run(
          "update task set record_due = '2001-01-02', record_waits_since = null, due_at = now()");
      assertThat(claim()).isEmpty();
      sql.run("update task set record_waits_since = record_waits_since - interval '5 min'");
    }

    await().until(() -> claim().equals(List.of("v")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCancellationWinsAlsoIfItsPartitionIsReadFirst(boolean inOneBatch) {
    Sent record = record(0, "a", "v");
    Sent cancellation = cancellation(1, "a");

    if (inOneBatch) {
      admit(cancellation, record);
    } else {
      admit(cancellation);
      admit(record);
    }

    assertThat(states()).containsExactly("0-0 CANCELLED", "1-0 CANCELLED");
    assertThat(reasons())
        .containsExactly(
            inOneBatch ? "cancelled task " + task("0-0") : "nothing was cancelled",
            "already replaced by /own.later|1-0");
  }

  @Test
  void anOlderRecordOfAnotherPartitionNeitherCancelsNorReplacesANewerOne() {
    Sent old = record(0, "a", "old");
    Sent cancellation = cancellation(0, "a");
    admit(record(1, "a", "new"));
    admit(old, cancellation);

    assertThat(claim()).containsExactly("new");
  }

  @Test
  void timestampsCountOnlyUntilTheTopicIsRead() {
    admit(cancellation(1, "a"));
    sources();
    reportEnds();
    sentSoFar = -10;
    admit(record(0, "a", "from a slow clock"));

    assertThat(states()).contains("0-0 SCHEDULED");
  }

  @Test
  void receiptsSayWhatWasCancelledOrReplaced() {
    admit(record(0, null, "no id"), record(0, "a", "1"), record(0, "a", "2"));
    admit(cancellation(0, "a"), cancellation(0, "a"));
    admit(record(0, "b", "sent"));
    claim();
    admit(cancellation(0, "b"));
    sql.run(
        "select observe(array[id], array[attempt], '{ACCEPTED}') from task where state = 'CLAIMED'");
    sql.run("select advance_keys(10)");
    admit(cancellation(0, "b"));

    assertThat(reasons())
        .containsExactly(
            null,
            "nothing was replaced",
            "replaced task " + task("0-1"),
            "cancelled task " + task("0-2"),
            "nothing was cancelled",
            "nothing was replaced",
            "task " + task("0-5") + " is being published, and is cancelled only if that fails",
            "nothing was cancelled: task " + task("0-5") + " is already published");
  }

  @ParameterizedTest
  @CsvSource({"orders, 0", "mails, 1"})
  void aReplacementThatChangesTheTopicIsReported(String topic, int problems) {
    admit(record(0, "17", "bill"));
    admit(send(0, "17", topic, "mail"));

    assertThat(problem("RECORD_REPLACED"))
        .hasSize(problems)
        .allMatch(text -> text.contains("for mails has replaced one for orders"));
  }

  @Test
  void aRecordThatItsTenantsBudgetRefusesIsADeadLetterAndAProblem() {
    sql.run("select set_tenant('acme', 1)");
    admit(record(0, null, "fits"), record(0, null, "refused"), record(0, null, null));

    assertThat(db.events())
        .filteredOn(OutboxEvent.DeadLetter.class::isInstance)
        .map(OutboxEvent.DeadLetter.class::cast)
        .allMatch(letter -> letter.reason().contains("the budget of acme is full"))
        .extracting(letter -> letter.value() == null ? null : new String(letter.value(), UTF_8))
        .containsExactly("refused", null);
    sql.run("select set_tenant('acme', 100)");
    assertThat(problem("REFUSED"))
        .singleElement()
        .asString()
        .contains("delayed records were refused", "refused records: 2", "dead letters");

    sql.run("select record_refusals(false, '{invalid}', '{why}', '{/shop}', '{r1}', '{kafka}')");
    assertThat(problem("REFUSED")).hasSize(2);
    sql.run("update refusal set at = at - interval '2 hours'");
    assertThat(problem("REFUSED"))
        .as("a later refusal of a request does not hide the records")
        .singleElement()
        .asString()
        .contains("refused records: 2");
  }

  @Test
  void aCancellationBehindAHeldRecordTakesEffectAndMakesRoom() {
    sql.run("select set_limits(p_max_tasks => 1)");
    Sent[] sent = {
      record(0, "a", "stored"),
      record(0, "b", "held"),
      cancellation(0, "a"),
      record(0, "b", "replacement")
    };
    admit(sent);
    assertThat(positions).containsEntry(0, 1L);
    sources();
    assertThat(reportEnds()).isFalse();

    List<Submission.Request> ahead = Stream.of(sent).map(one -> one.request(0)).toList();
    catchUp.readRecordsAhead(new PositionAdvance(key(0), 1L, 4), ahead);
    assertThat(reportEnds()).isTrue();
    assertThat(states()).containsExactly("0-0 CANCELLED");

    admit(sent[1], sent[2], sent[3]);
    catchUp.readRecordsAhead(new PositionAdvance(key(0), 1L, 4), ahead);
    assertThat(claim()).containsExactly("replacement");
    assertThat(reasons().subList(2, 4))
        .containsExactly("cancelled task " + task("0-0"), "replaced task " + task("0-1"));
  }

  @Test
  void aReplacementBehindAHeldRecordHoldsBackTheStoredOneAndReplacesNothingIfItIsRefused() {
    sql.run("select set_limits(p_max_tasks => 1)");
    Sent[] sent = {
      record(0, "a", "stored"), record(0, null, "held"), send(0, "a", "forbidden", "refused")
    };
    admit(sent);
    catchUp.readRecordsAhead(new PositionAdvance(key(0), 1L, 3), List.of(sent[2].request(0)));
    assertThat(reportEnds()).isTrue();
    assertThat(claim()).isEmpty();
    assertThat(problem("RECORDS_WAITING")).singleElement().asString().contains("partition 0 of");

    sql.run("select set_limits(p_max_tasks => 10)");
    admit(sent[1], sent[2]);

    sql.run("update task set due_at = now() where due_at is not null");
    assertThat(claim()).containsExactlyInAnyOrder("stored", "held");
  }

  @ParameterizedTest
  @CsvSource({"1000, new", "100, old"})
  void aRecordYieldsToALaterOneOfItsBatchOnlyIfThatIsAccepted(int bytes, String survivor) {
    sql.run("select set_tenant('acme', 10, %d)".formatted(bytes));
    Sent old = record(0, "a", "old");
    admit(record(1, "a", "new" + " ".repeat(200)), old);
    reportEnds();

    assertThat(claim()).map(String::strip).containsExactly(survivor);
    assertThat(reasons().getLast()).startsWith(bytes == 100 ? "nothing" : "already replaced");
  }

  @ParameterizedTest
  @CsvSource({"record, newer", "cancellation, ''", "nothing, resent"})
  void aDeadLetterThatIsSentAgainReplacesNothingThatWasSentAfterItsOriginal(
      String meanwhile, String survivor) {
    switch (meanwhile) {
      case "record" -> admit(record(0, "a", "newer"));
      case "cancellation" -> admit(cancellation(0, "a"));
      default -> admit(cancellation(0, "b"));
    }
    reportEnds();
    admit(resent("resent", "7-7", start.minusSeconds(1)));
    reportEnds();

    assertThat(String.join("", claim())).isEqualTo(survivor);
  }

  /** The reader has raised the letter's time, as it does with one that is a week old. */
  @ParameterizedTest
  @CsvSource({"-1, stored", "1, resent"})
  void anOldDeadLetterIsComparedByTheTimeOfItsOriginal(long millis, String survivor) {
    admit(record(0, "a", "stored"));
    reportEnds();
    admit(resent("resent", "7-7-" + (start.toEpochMilli() + millis), start.plusSeconds(1)));
    reportEnds();

    assertThat(claim()).containsExactly(survivor);
  }

  @ParameterizedTest
  @CsvSource({"4, ''", "6, resent"})
  void aDeadLetterIsComparedByItsOffsetWithTheRestOfItsProducersBatch(int offset, String survivor) {
    ends.put(0, 5L);
    admit(cancellation(0, "a"));
    ends.put(0, 7L);
    reportEnds();
    admit(resent("resent", "0-" + offset + "-" + start.toEpochMilli(), start));
    reportEnds();

    assertThat(String.join("", claim())).isEqualTo(survivor);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deadLettersThatAreSentAgainTogetherKeepTheOrderOfTheirOriginals(boolean inOrder) {
    ends.put(0, 20L);
    int first = inOrder ? 9 : 10;
    int second = inOrder ? 10 : 9;
    admit(
        resent("offset " + first, "0-" + first + "-" + start.toEpochMilli(), start),
        resent("offset " + second, "0-" + second + "-" + start.toEpochMilli(), start));
    reportEnds();

    assertThat(claim()).containsExactly("offset 10");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeadLetterLosesAgainstACancellationThatWasNotFirstInItsKey(boolean behindAClaim) {
    if (behindAClaim) {
      admit(record(0, "a", "published"));
      assertThat(claim()).hasSize(1);
    }
    Sent[] before = behindAClaim ? new Sent[0] : new Sent[] {cancellation(0, "a")};
    Sent refused = send(0, "a", "forbidden", "refused");
    admit(
        Stream.concat(Stream.of(before), Stream.of(refused, cancellation(0, "a")))
            .toArray(Sent[]::new));
    sql.run(
        "select observe(array[id], array[attempt], '{ACCEPTED}') from task where state = 'CLAIMED'");
    reportEnds();
    assertThat(claim()).isEmpty();

    admit(resent("resent", refused.eventId(), refused.at()));
    reportEnds();
    assertThat(claim()).isEmpty();

    admit(record(0, "a", "new"));
    reportEnds();
    assertThat(claim()).containsExactly("new");
  }

  @ParameterizedTest
  @CsvSource({"50, 3, 1, resent", "3, 50, -1, stored", "3, 4, 0, resent", "4, 3, 0, stored"})
  void aDeadLetterIsComparedByItsTimeIfTheTopicWasCreatedAgain(
      long storedOffset, long offset, long millis, String survivor) {
    ends.put(0, storedOffset);
    admit(record(0, "a", "stored"));
    reportEnds();
    sql.run("delete from latest_record");
    topicId = UUID.randomUUID();
    positions.clear();
    ends.put(0, 10L);

    Instant sent = start.plusMillis(millis);
    admit(resent("resent", "0-" + offset + "-" + sent.toEpochMilli(), sent));
    reportEnds();

    assertThat(claim()).containsExactly(survivor);
  }

  @ParameterizedTest
  @ValueSource(strings = {"fix", "2027-01-05", "0-0"})
  void aDeadLetterLosesAgainstALaterRecordOfAnOperator(String id) {
    ends.put(0, 5L);
    sql.run(
        """
        select enqueue('/operator', '%s', 'kafka', '{"topic": "orders", "value": "corrected"}', 'acme',
          p_subject => 'a')"""
            .formatted(id));
    db.ingest().decideEnqueued(null, false, 100);
    admit(resent("resent", "0-4-" + start.toEpochMilli(), start));
    reportEnds();

    assertThat(claim()).containsExactly("corrected");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1800000000000000", "999999999999999999"})
  void aDeadLetterLosesAgainstACancellationWithAnyTimestamp(String timestamp) {
    ends.put(0, 7L);
    admit(new Sent(0, 6, start.plusSeconds(1), "a", null, null, "0-6-" + timestamp));
    reportEnds();
    admit(resent("resent", "0-5-" + start.toEpochMilli(), start));
    reportEnds();

    assertThat(claim()).isEmpty();
  }

  /** The reader raises each old letter's time by its own clock. */
  @Test
  void anOldDeadLetterThatIsSentTwiceStillWinsAgainstAnEarlierOne() {
    ends.put(0, 20L);
    String sent = "-" + start.toEpochMilli();
    admit(
        resent("later", "0-10" + sent, start.plusMillis(1)),
        resent("earlier", "0-9" + sent, start.plusMillis(2)),
        resent("later", "0-10" + sent, start.plusMillis(3)));
    reportEnds();

    assertThat(claim()).containsExactly("later");
  }

  @Test
  void theTimersOfAnEarlierReleaseWaitToo() {
    admit(record(0, "a", "v"));
    sql.run("delete from record_source; delete from latest_record");
    sources();

    assertThat(claim()).isEmpty();
  }

  @Test
  void aPartitionThatStaysUnreadIsReportedWithoutADueRecord() {
    admit(record(0, null, "v"));
    assertThat(reportEnds()).isTrue();
    record(1, null, "unread");
    reportEnds();
    assertThat(problem("RECORDS_WAITING")).isEmpty();

    sql.run("update record_source set read_until = read_until - interval '30 s'");

    assertThat(problem("RECORDS_WAITING")).singleElement().asString().contains("partition 1 of");
  }

  private Sent record(int partition, String id, String value) {
    return send(partition, id, "orders", value);
  }

  private Sent cancellation(int partition, String id) {
    return send(partition, id, null, null);
  }

  private Sent send(int partition, String id, String topic, String value) {
    long offset = ends.merge(partition, 1L, Long::sum) - 1;
    return new Sent(
        partition,
        offset,
        start.plusMillis(sentSoFar++),
        id,
        topic,
        value,
        partition + "-" + offset);
  }

  /** A dead letter with the id "a". */
  private Sent resent(String value, String original, Instant at) {
    return new Sent(0, ends.merge(0, 1L, Long::sum) - 1, at, "a", "orders", value, original);
  }

  private PartitionKey key(int partition) {
    return new PartitionKey(TOPIC, topicId, partition);
  }

  private void admit(Sent... records) {
    List<Integer> partitions = Stream.of(records).map(Sent::partition).distinct().toList();
    List<PositionAdvance> advances = new ArrayList<>();
    for (int partition : partitions) {
      long last =
          Stream.of(records)
              .filter(one -> one.partition() == partition)
              .mapToLong(Sent::offset)
              .max()
              .orElseThrow();
      advances.add(
          new PositionAdvance(
              key(partition),
              positions.put(partition, last + 1),
              last + 1,
              null,
              WhenFull.HOLD_FOR_LEDGER));
    }
    List<Submission> requests =
        Stream.of(records)
            .<Submission>map(one -> one.request(partitions.indexOf(one.partition())))
            .toList();
    Admission.Decided decided =
        (Admission.Decided) db.ingest().admit(new AdmissionBatch(advances, requests));
    decided
        .held()
        .forEach(held -> positions.put(partitions.get(held.positionIndex()), held.offset()));
  }

  private List<CatchUpCalls.RecordSource> sources() {
    return catchUp.recordSources(List.of(TOPIC));
  }

  private boolean reportEnds() {
    Map<PartitionKey, Long> byKey = new HashMap<>();
    ends.forEach((partition, end) -> byKey.put(key(partition), end));
    return catchUp.recordsRead(TOPIC, byKey, sources().getFirst().clock());
  }

  private List<String> claim() {
    sql.run("select advance_keys(100)");
    return sql.run(
        "select convert_from(value, 'UTF8')::json ->> 'value' from claim_next(random()::text, 'default', 10)");
  }

  private List<String> states() {
    return sql.run("select event_id || ' ' || state from requests order by 1");
  }

  private long task(String id) {
    return sql.number("select task from requests where event_id = '" + id + "'");
  }

  private List<String> problem(String name) {
    return sql.run(
        "select detail || '; ' || next_step from problems() where problem = '" + name + "'");
  }

  private List<String> reasons() {
    return db.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(event -> ((OutboxEvent.Receipt) event).reason())
        .toList();
  }
}
