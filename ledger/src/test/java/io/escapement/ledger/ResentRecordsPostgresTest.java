package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.PositionAdvance;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A dead letter that is sent again takes the place of its original among the records of its id. */
@ParameterizedClass
@ValueSource(strings = {"own.later", "own.delayed"})
class ResentRecordsPostgresTest extends DelayedTopicFixture {
  ResentRecordsPostgresTest(String topic) {
    source = topic;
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
  @ValueSource(strings = {"8 9 10", "10 9 8", "8 10 9"})
  void deadLettersThatAreSentAgainTogetherKeepTheOrderOfTheirOriginals(String offsets) {
    ends.put(0, 20L);
    admit(
        Stream.of(offsets.split(" "))
            .map(n -> resent("offset " + n, "0-" + n + "-" + start.toEpochMilli(), start))
            .toArray(Sent[]::new));
    reportEnds();

    assertThat(claim()).containsExactly("offset 10");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeadLetterLosesAgainstACancellationThatWasNotFirstInItsKey(boolean behindAClaim) {
    if (behindAClaim) {
      admit(record(0, "a", "published"));
      reportEnds();
      assertThat(claim()).hasSize(1);
    }
    Sent earlier = cancellation(0, "a");
    Sent refused = send(0, "a", "forbidden", "refused");
    admit(earlier, refused, cancellation(0, "a"));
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
    admit(new Sent(source, 0, 6, start.plusSeconds(1), "a", null, null, "0-6-" + timestamp));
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

  @ParameterizedTest
  @CsvSource({"-1, SCHEDULED", "1, CANCELLED"})
  void aResentCancellationThatIsReadAheadCancelsOnlyAnEarlierRecord(long millis, String state) {
    admit(record(0, "a", "stored"));
    reportEnds();
    String id = "1-7-" + (start.toEpochMilli() + millis);
    Sent letter = new Sent(source, 0, 2, start.plusSeconds(1), "a", null, null, id);

    catchUp.readRecordsAhead(new PositionAdvance(key(0), 1L, 3), List.of(letter.request(0)));

    assertThat(sql.run("select state from task")).containsExactly(state);
  }

  /** Kafka's timestamp for "none" is -1, and a producer's clock can be ahead. */
  @ParameterizedTest
  @CsvSource({"0-9--1, resent", "1-9-99999999999999, stored"})
  void anOriginalWithoutAUsableTimestampIsComparedByItsOffsetOrItsAdmission(
      String original, String survivor) {
    admit(record(0, "a", "stored"));
    reportEnds();
    ends.put(0, 10L);
    admit(resent("resent", original, start.minusSeconds(1)));
    reportEnds();

    assertThat(claim()).containsExactly(survivor);
  }

  @Test
  void ofTheFollowersThatEndOnlyTheCancellationsOfRecordsAreRemembered() {
    admit(record(0, "a", "published"));
    reportEnds();
    assertThat(claim()).hasSize(1);
    admit(record(0, "a", "replaced"));
    admit(cancellation(0, "a"));
    sql.run(
        """
        select declare_kind('/shop', 'job', 'default', p_key_mode => 'ORDERED');
        select enqueue('/shop', 'j' || n, 'job', '', 'acme', p_subject => 'k') from generate_series(1, 2) n""");
    db.ingest().decideEnqueued(null, false, 100);
    sql.run("select cancel('/shop', 'j2')");

    assertThat(states()).contains("0-1 CANCELLED", "j2 CANCELLED");
    assertThat(sql.run("select task_id from keyed_task where position < 0"))
        .containsExactly(String.valueOf(task("0-2")));
  }

  /** A dead letter with the id "a". */
  private Sent resent(String value, String original, Instant at) {
    return new Sent(
        source, 0, ends.merge(0, 1L, Long::sum) - 1, at, "a", "orders", value, original);
  }
}
