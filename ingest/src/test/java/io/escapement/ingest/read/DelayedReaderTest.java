package io.escapement.ingest.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.Submission;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DelayedReaderTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
  private static final String VALID = "escapement-topic=a escapement-delay-ms=5";
  private static final byte[] KEY = {'k'};

  private final DelayedReader reader =
      new DelayedReader(new TopicNames("own"), 200, InstantSource.fixed(NOW));

  @ParameterizedTest
  @CsvSource({
    "escapement-delay-ms=5, escapement-topic: missing",
    "escapement-topic=a, escapement-due: missing",
    "escapement-topic=a/b, escapement-topic:",
    "scheduler-target-topic=own.commands, scheduler-target-topic: own.commands belongs",
    "escapement-topic=a escapement-due=2027-01-01T12:00, escapement-due:",
    "escapement-topic=a escapement-delay-ms=soon, escapement-delay-ms:",
    "escapement-topic=a scheduler-epoch=1798761600000, scheduler-epoch:",
    VALID + " scheduler-epoch=5, scheduler-epoch: given beside",
    VALID + " escapement-topic=b, escapement-topic: given twice",
    VALID + " escapement-kye=1, escapement-kye: unknown",
    VALID + " escapement-partition=x, escapement-partition:",
    VALID + " escapement-tombstone=yes, escapement-tombstone:",
    VALID + " escapement-tenant=, escapement-tenant: empty"
  })
  void aMalformedHeaderIsNamed(String headers, String reason) {
    Submission.Refused refused = (Submission.Refused) read(NOW, KEY, KEY, 1, headers);
    assertThat(refused.decision()).isEqualTo(Decision.INVALID);
    assertThat(refused.reason()).startsWith(reason);
  }

  @ParameterizedTest
  @CsvSource({
    "escapement-delay-ms=1500, 2027-01-01T00:00:01.500Z",
    "escapement-due=2027-02-01T01:00:00+01:00, 2027-02-01T00:00:00Z",
    "escapement-due=9999-12-31T23:59:59Z, 2126-12-08T00:00:00Z",
    "scheduler-epoch=60, 1970-01-01T00:01:00Z"
  })
  void theDueTimeIsRead(String header, Instant due) {
    assertThat(request(KEY, "escapement-topic=a " + header).dueAt()).isEqualTo(due);
  }

  @Test
  void schedulingHeadersAreAppliedAndRemoved() {
    Submission.Request request =
        request(
            KEY,
            VALID
                + " x=1 escapement-id=old scheduler-target-key=t escapement-tombstone=true"
                + " escapement-partition=2 escapement-tenant=acme escapement-channel=other");
    assertThat(new String(request.value(), UTF_8).replace("\"", ""))
        .isEqualTo("{topic:a,partition:2,key:t,headers:[{name:x,value:1}]}");
    assertThat(List.of(request.tenant(), request.kind(), request.subject()))
        .containsExactly("acme", "other", "k");
  }

  @Test
  void differentKeysHaveDifferentSubjectsAndAnEmptyOneHasNone() {
    String hashed = request(new byte[] {0, -1}, VALID).subject();
    assertThat(
            List.of(
                hashed,
                request(new byte[] {0, -2}, VALID).subject(),
                request(hashed.getBytes(UTF_8), VALID).subject()))
        .doesNotHaveDuplicates();
    assertThat(request(new byte[0], VALID).subject()).isNull();
  }

  @Test
  void aValueThatWasDroppedForItsSizeCancelsNothing() {
    assertThat(((Submission.Refused) read(NOW, KEY, null, 201, VALID)).decision())
        .isEqualTo(Decision.OVERSIZE);
    assertThat(((Submission.Request) read(NOW, KEY, null, -1, VALID)).value()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"2001-01-01T00:00:00Z", "2030-01-01T00:00:00Z"})
  void aDistantTimestampBecomesOneThatTheLedgerAccepts(Instant sent) {
    assertThat(((Submission.Request) read(sent, KEY, null, -1, VALID)).issuedAt())
        .isBetween(NOW.minus(Duration.ofDays(6)), NOW);
  }

  @Test
  void aKeyThatWasDroppedForItsSizeIsNotTakenAsNone() {
    ConsumerRecord<byte[], byte[]> dropped =
        new ConsumerRecord<>(
            "own.delayed",
            0,
            7,
            0,
            TimestampType.CREATE_TIME,
            100_000,
            1,
            null,
            KEY,
            new RecordHeaders(),
            Optional.empty());
    assertThat(((Submission.Refused) reader.read(dropped, 0)).decision())
        .isEqualTo(Decision.OVERSIZE);
  }

  @Test
  void aValueThatFitsOnlyWithoutItsJsonIsOversize() {
    assertThat(((Submission.Refused) read(NOW, KEY, new byte[150], 150, VALID)).reason())
        .startsWith("record as JSON:");
  }

  @ParameterizedTest
  @CsvSource({
    "escapement-tenent=acme, escapement-tenent: unknown",
    VALID + " escapement-tombstone=true, escapement-tombstone: true needs a value"
  })
  void aNullValueThatMayMeanSomethingElseCancelsNothing(String headers, String reason) {
    assertThat(read(NOW, KEY, null, -1, headers))
        .isInstanceOfSatisfying(
            Submission.Refused.class, refused -> assertThat(refused.reason()).startsWith(reason));
  }

  @Test
  void aCancellationNeedsAKey() {
    assertThat(((Submission.Refused) read(NOW, new byte[0], null, -1, VALID)).reason())
        .startsWith("key: missing");
  }

  @Test
  void theIdTellsPartitionsAndTopicsThatWereCreatedAgainApart() {
    assertThat(request(KEY, VALID).id()).isEqualTo("0-7-" + NOW.toEpochMilli());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "own.requests",
        "own.requests.acme",
        "own.dispatch.default",
        "own.delayed",
        "own.published",
        "own-views-rates"
      })
  void noRecordGoesToATopicThatEscapementReads(String topic) {
    assertThat(((Submission.Refused) read(NOW, KEY, KEY, 1, "escapement-topic=" + topic)).reason())
        .contains("belongs to Escapement");
  }

  private Submission.Request request(byte[] key, String headers) {
    return (Submission.Request) read(NOW, key, KEY, 1, headers);
  }

  private Submission read(Instant sent, byte[] key, byte[] value, int valueBytes, String headers) {
    RecordHeaders all = new RecordHeaders();
    Stream.of(headers.split(" "))
        .map(one -> one.split("=", 2))
        .forEach(one -> all.add(one[0], one[1].getBytes(UTF_8)));
    return reader.read(
        new ConsumerRecord<>(
            "own.delayed",
            0,
            7,
            sent.toEpochMilli(),
            TimestampType.CREATE_TIME,
            key.length,
            valueBytes,
            key,
            value,
            all,
            Optional.empty()),
        0);
  }
}
