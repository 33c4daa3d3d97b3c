package io.escapement.ingest.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.event.RecordJson;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Submission;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The topic "later", and what both topics share. Headers are separated by "|". */
class LaterReaderTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
  private static final String TO = "escapement-topic=a|";
  private static final String VALID = TO + "escapement-delay-ms=5";
  private static final String LATER = "own.later";
  private static final String DELAYED = "own.delayed";

  private final DelayedReader reader =
      new DelayedReader(new TopicNames("own"), 300, InstantSource.fixed(NOW));

  @Test
  void keyValueAndHeadersPassUnchangedAndAKeyReplacesNothing() {
    Submission.Request request = request(VALID + "|x=1|escapement_app=2|x=3");

    assertThat(json(request))
        .isEqualTo(
            "{topic:a,key:k,value:v,headers:[{name:x,value:1},{name:escapement_app,value:2},{name:x,value:3}]}");
    assertThat(request.subject()).isNull();
  }

  @Test
  void aNullValueIsATombstoneAlsoWithAnId() {
    assertThat(
            json(
                (Submission.Request)
                    read(LATER, NOW, null, -1, headers(VALID + "|escapement-id=1"))))
        .isEqualTo("{topic:a,key:k}");
  }

  @Test
  void anIdBelongsToItsTargetTopicAndNoKeyOfTheOtherTopicCanNameIt() {
    String subject = request(VALID + "|escapement-id=1").subject();
    Submission.Request cancellation = request(TO + "escapement-id=1|escapement-cancel=True");
    ConsumerRecord<byte[], byte[]> lookalike =
        record(DELAYED, NOW, subject.getBytes(UTF_8), null, -1, new RecordHeaders());

    assertThat(cancellation.subject()).isEqualTo(subject);
    assertThat(cancellation.value()).isEmpty();
    assertThat(request("escapement-topic=b|escapement-delay-ms=5|escapement-id=1").subject())
        .isNotEqualTo(subject);
    assertThat(((Submission.Request) reader.read(lookalike, 0)).subject()).isNotEqualTo(subject);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/own.later/3-17-1798761600000",
        "/x.delayed/0-0--1",
        "0e3b1c52-7d44-8f0a-a1b2-93c0de4f5a6b"
      })
  void theIdOfAPublishedRecordIsIgnoredWhenItIsForwarded(String id) {
    String forwarded = VALID + "|escapement-id=" + id;

    assertThat(request(forwarded).subject()).isNull();
    assertThat(request(forwarded + "|escapement-id=mine").subject()).endsWith("/mine");
    assertThat(reason(LATER, forwarded + "|escapement-cancel=true"))
        .contains("Escapement has made this id");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "-12; 0",
        "5000.0; 5000",
        "4999.2; 5000",
        "5e+06; 5000000",
        "1.0E7; 10000000",
        "\"5000\"; 5000",
        "PT1M30S; 90000",
        "\"PT0.5S\"; 500",
        "1m30.5s; 90500",
        "250ms; 250",
        "-1.5s; 0",
        "0:00:05.250000; 5250",
        "2 days, 1:00:00; 176400000",
        "-1 day, 23:59:59.988000; 0",
        "5.000000000|spring_json_header_types={\"escapement-delay-ms\":\"java.time.Duration\"}; 5000"
      })
  void aDelayIsReadAsItsWriterMeansIt(String text, long millis) {
    for (String topic : new String[] {LATER, DELAYED}) {
      Submission read = read(topic, NOW, "v", 1, headers(TO + "escapement-delay-ms=" + text));
      assertThat(((Submission.Request) read).dueAt()).isEqualTo(NOW.plusMillis(millis));
    }
  }

  @Test
  void aLongIsReadFromEightBytesButAnIntIsRefused() {
    Headers asLong =
        headers(TO).add("escapement-delay-ms", ByteBuffer.allocate(8).putLong(5_000).array());
    Headers asInt =
        headers(TO).add("escapement-delay-ms", ByteBuffer.allocate(4).putInt(5_000).array());

    assertThat(((Submission.Request) read(LATER, NOW, "v", 1, asLong)).dueAt())
        .isEqualTo(NOW.plusSeconds(5));
    assertThat(((Submission.Refused) read(LATER, NOW, "v", 1, asInt)).reason())
        .startsWith("escapement-delay-ms:");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"2027-01-31T12:00:00Z\"",
        "2027-01-31T13:00+01:00[Europe/Paris]",
        "Sun Jan 31 12:00:00 UTC 2027",
        "2027-01-31 12:00:00+00:00",
        "2027-01-31T12:00:00.000Z",
        "Sun Jan 31 2027 13:00:00 GMT+0100 (Central European Standard Time)",
        "Sun, 31 Jan 2027 12:00:00 GMT",
        "2027-01-31 13:00:00 +0100 CET m=+0.000123",
        "2027-01-31 09:00:00 -0300 -03",
        "1801396800",
        "1801396800.000000000",
        "1801396800000"
      })
  void aTimeIsReadAsItsWriterMeansIt(String text) {
    assertThat(request(TO + "escapement-due=" + text).dueAt()).isEqualTo("2027-01-31T12:00:00Z");
  }

  @Test
  void quotesAreRemovedFromAKeyOnlyIfSpringHasAddedThem() {
    String quoted = VALID + "|escapement-key=\"7\"";
    String types = "|spring_json_header_types={\"escapement-key\":\"java.util.UUID\"}";

    assertThat(key(read(DELAYED, NOW, "v", 1, headers(quoted + types)))).isEqualTo("7");
    assertThat(key(read(DELAYED, NOW, "v", 1, headers(quoted)))).isEqualTo("\"7\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "escapement-delay-ms=1798761605000",
        "escapement-delay-ms=-1796962838400",
        "escapement-delay-ms=NaN",
        "escapement-delay-ms=5 s",
        "escapement-delay-ms=1e99",
        "escapement-due=5000",
        "escapement-due=2027-01-31 12:00:00",
        "escapement-due=Sun Jan 31 12:00:00 CST 2027",
        "escapement-due=1801396800000000",
        "escapement_key=17|escapement-delay-ms=0",
        "escapement_tombstone=true|escapement-delay-ms=0",
        "escapement_partition=1|escapement-delay-ms=0",
        "escapementId=1|escapement-delay-ms=0",
        "Escapement-Tenant=a|escapement-delay-ms=0",
        "escapment-cancel=true|escapement-delay-ms=0",
        "x-escapement-id=1|escapement-delay-ms=0",
        "escapement.delay=5",
        "scheduler_target_key=1|escapement-delay-ms=0"
      })
  void whatIsAmbiguousOrMisspeltIsRefusedByName(String headers) {
    String name = headers.substring(0, headers.indexOf('='));

    assertThat(Stream.of(LATER, DELAYED).map(topic -> reason(topic, TO + headers)))
        .allMatch(reason -> reason.startsWith(name + ": "));
  }

  @ParameterizedTest
  @CsvSource({
    "own.later, escapement-key=1, escapement-key: not on this topic",
    "own.later, escapement-tombstone=true, escapement-tombstone: not on this topic",
    "own.delayed, escapement-cancel=true, escapement-cancel: not on this topic",
    "own.later, escapement-cancel=true, escapement-id: missing",
    "own.later, escapement-id=1|escapement-cancel=yes, escapement-cancel: must be",
    "own.later, escapement-id=undefined, escapement-id: 'undefined' is no id",
    "own.later, escapement-id=, escapement-id: '' is no id"
  })
  void aHeaderThatWouldLoseRecordsIsRefused(String topic, String header, String reason) {
    assertThat(reason(topic, VALID + "|" + header)).startsWith(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {LATER, DELAYED})
  void aDeadLetterThatIsSentAgainIsReadLikeTheOriginal(String topic) {
    Submission.Request original =
        (Submission.Request) read(topic, NOW.minusSeconds(60), "v", 1, headers(VALID + "|x=1"));
    Submission once = read(topic, NOW.minusSeconds(30), "v", 1, deadLetter(original));
    Submission.Request twice = (Submission.Request) read(topic, NOW, "v", 1, deadLetter(once));

    assertThat(json(twice)).isEqualTo(json(original));
    assertThat(twice.id()).isEqualTo(original.id());
    assertThat(twice.issuedAt()).isEqualTo(original.issuedAt());
    assertThat(twice.dueAt())
        .isEqualTo(original.dueAt())
        .isBefore(NOW.minus(Duration.ofSeconds(59)));
  }

  @Test
  void aDeadLetterWithAMisspeltHeaderIsRefusedAgain() {
    Submission refused = read(LATER, NOW, "v", 1, headers(VALID + "|escapement_partition=0"));

    assertThat(read(LATER, NOW, "v", 1, deadLetter(refused)))
        .isInstanceOf(Submission.Refused.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {LATER, DELAYED})
  void anOversizedRecordKeepsItsValueAndOneThatHasLostItIsNoTombstoneOrCancellation(String topic) {
    Submission.Refused kept =
        (Submission.Refused) read(topic, NOW, "v".repeat(301), 301, headers(VALID));
    Submission dropped = read(topic, NOW, null, 2_000_000, headers(VALID));

    assertThat(kept.value()).hasSize(301);
    assertThat(((Submission.Refused) read(topic, NOW, null, -1, deadLetter(dropped))).reason())
        .contains("has lost its value");
  }

  /** As the relay writes it. */
  private static Headers deadLetter(Submission refused) {
    Headers headers = new RecordHeaders();
    refused.envelope().headers().forEach(one -> headers.add(one.name(), one.value()));
    headers(
            "escapement_reason=r|escapement_topic=own.later|escapement_partition=0|escapement_offset=7")
        .forEach(headers::add);
    return headers;
  }

  private static String key(Submission read) {
    return new String(RecordJson.read(((Submission.Request) read).value()).key(), UTF_8);
  }

  private static String json(Submission.Request request) {
    return new String(request.value(), UTF_8).replace("\"", "");
  }

  private Submission.Request request(String headers) {
    return (Submission.Request) read(LATER, NOW, "v", 1, headers(headers));
  }

  private String reason(String topic, String headers) {
    return ((Submission.Refused) read(topic, NOW, "v", 1, headers(headers))).reason();
  }

  private static Headers headers(String text) {
    Headers all = new RecordHeaders();
    Stream.of(text.split("\\|"))
        .map(one -> one.split("=", 2))
        .forEach(one -> all.add(one[0], one[1].getBytes(UTF_8)));
    return all;
  }

  private Submission read(String topic, Instant sent, String value, int bytes, Headers headers) {
    return reader.read(record(topic, sent, new byte[] {'k'}, value, bytes, headers), 0);
  }

  private static ConsumerRecord<byte[], byte[]> record(
      String topic, Instant sent, byte[] key, String value, int bytes, Headers headers) {
    return new ConsumerRecord<>(
        topic,
        0,
        7,
        sent.toEpochMilli(),
        TimestampType.LOG_APPEND_TIME,
        key.length,
        bytes,
        key,
        value == null ? null : value.getBytes(UTF_8),
        headers,
        Optional.empty());
  }
}
