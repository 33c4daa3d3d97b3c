package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the ledger replaces, cancels, holds back and refuses delayed records. */
class DelayedRecordsPostgresTest extends DelayedTopicFixture {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDueRecordWithAnIdWaitsUntilEveryPartitionIsRead(boolean ingestReports) {
    admit(record(0, "a", "with id"), record(0, null, "without id"));
    Sent cancellation = cancellation(1, "a");
    if (!ingestReports) {
      sql.run("delete from record_source");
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
        .contains("partition 1 of " + source, "5 minutes", "waiting records: 1");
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
    reportEnds();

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
    reportEnds();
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

    sql.run("update refusal set at = at - interval '1 day' where event_id = '0-1'");
    assertThat(problem("REFUSED")).singleElement().asString().contains("refused records: 1");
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
    assertThat(problem("RECORDS_WAITING"))
        .singleElement()
        .asString()
        .contains("partition 0 of", "make room");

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
  @CsvSource({"own.later, v", "own.delayed, ''"})
  void aLateRecordWaitsForItsOwnPartitionFiveMinutesAtMostUnlessItIsOfTheOlderTopic(
      String topic, String published) {
    source = topic;
    admit(record(0, "a", "v"));
    record(0, null, "unread");
    assertThat(claim()).isEmpty();

    sql.run(
        """
        update task set (record_due, record_waits_since, due_at)
          = (now() - interval '6 min', now() - interval '5 min', now())
        where due_at is not null;
        update intent set issued_at = issued_at - interval '1 hour'""");
    assertThat(String.join("", claim())).isEqualTo(published);
  }

  @Test
  void theOlderTopicDoesNotWaitForAnIngestThatNeverReports() {
    source = "own.delayed";
    admit(record(0, "a", "v"));

    assertThat(claim()).containsExactly("v");
  }

  @Test
  void theTimersOfAnEarlierReleaseWaitToo() {
    source = "own.delayed";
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
}
