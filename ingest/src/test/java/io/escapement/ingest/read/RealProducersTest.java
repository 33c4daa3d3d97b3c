package io.escapement.ingest.read;

import static io.escapement.ingest.read.RecordBuilder.bare;
import static io.escapement.ingest.read.RecordBuilder.binary;
import static io.escapement.ingest.read.RecordBuilder.bytes;
import static io.escapement.ingest.read.RecordBuilder.json;
import static io.escapement.ingest.read.RecordBuilder.structured;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.event.JsonEvent;
import io.escapement.ledger.admission.Submission;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

/** Records as SDKs, serializers, bridges and people write them. */
class RealProducersTest {

  private static final Instant SENT = Instant.ofEpochMilli(RecordBuilder.TIMESTAMP);
  private static final Instant LATER = SENT.plusSeconds(1_800);

  private final RequestReader reader = new RequestReader(RecordBuilder.TOPIC, 100_000);

  @Test
  void equalHeadersCountOnceAndHeadersWithoutAValueNotAtAll() {
    Submission.Request request =
        request(
            binary()
                .header("ce_id", "id-1")
                .header("ce_subject", (byte[]) null)
                .header("content-type", "application/json; charset=utf-8")
                .header("ce_datacontenttype", "application/json"));
    assertThat(request.id()).isEqualTo("id-1");
    assertThat(request.subject()).isNull();
    assertThat(request.contentType()).isEqualTo("application/json; charset=utf-8");
    assertThat(request(binary().header("content-type", (byte[]) null)).contentType()).isNull();
    assertThat(request(binary().header("Content-Type", "a/b")).contentType()).isEqualTo("a/b");
  }

  @Test
  void theQuotesThatSpringPutsAroundOtherTypesThanStringAreRemoved() {
    RecordBuilder record =
        binary()
            .with("ce_id", "\"3f0c\"")
            .with("ce_source", "\"/shop\"")
            .with("ce_subject", "\"anna\"")
            .with("ce_delayms", "1800000")
            .with("contentType", "application/json");
    assertThat(reason(record)).startsWith("source: ");
    record.header(
        "spring_json_header_types",
        """
        {"ce_id":"java.util.UUID","ce_source":"java.net.URI","ce_subject":"java.lang.String",
         "ce_delayms":"java.lang.Long"}""");
    Submission.Request request = request(record);
    assertThat(request.namespace() + " " + request.id() + " " + request.subject())
        .isEqualTo("/shop 3f0c \"anna\"");
    assertThat(request.dueAt()).isEqualTo(LATER);
    assertThat(request.contentType()).isEqualTo("application/json");
  }

  @Test
  void aBinaryEventWithoutAValueHasNoData() {
    assertThat(request(binary().value(null)).value()).isEmpty();
    assertThat(reason(bare().value(null))).isEqualTo("value: null");
  }

  @Test
  void aValueThatTheConsumerDroppedIsNotAnEventWithoutData() {
    ConsumerRecord<byte[], byte[]> dropped =
        new ConsumerRecord<>(
            RecordBuilder.TOPIC,
            0,
            7,
            RecordBuilder.TIMESTAMP,
            TimestampType.CREATE_TIME,
            -1,
            10,
            null,
            null,
            binary().consumed().headers(),
            Optional.empty());
    assertThat(reader.read(dropped, 0)).isInstanceOf(Submission.Refused.class);
  }

  @Test
  void otherHeadersNeitherChangeTheModeNorRefuseARequest() {
    for (String type : List.of(JsonEvent.CONTENT_TYPE, "", "a\tb")) {
      assertThat(request(binary().header("contentType", type)).contentType()).isNull();
    }
    assertThat(request(binary().header("spring_json_header_types", "{")).id()).isEqualTo("id-1");
  }

  @Test
  void aJsonEventIsRecognisedWhateverItIsCalled() {
    for (RecordBuilder record :
        List.of(
            bare().header("content-type", "application/json"),
            bare().header("content-type", "text/plain"),
            bare().header("ce_traceparent", "x"),
            bare().header("ce-specversion", "1.0").header("ce-id", "of another event"))) {
      Submission.Request request = request(record.value(bytes("\uFEFF" + json())));
      assertThat(request.id()).isEqualTo("id-1");
      assertThat(request.contentType()).isEqualTo(JsonEvent.CONTENT_TYPE);
    }
    Submission.Request carrier = request(binary().with("ce_id", "outer").value(bytes(json())));
    assertThat(carrier.id()).isEqualTo("outer");
    assertThat(carrier.contentType()).isNull();
  }

  @Test
  void theHeadersOfTheHttpBindingAreRead() {
    RecordBuilder record = bare();
    Map.of("Specversion", "1.0", "Id", "7", "Source", "/s", "Type", "work", "Tenant", "acme")
        .forEach((name, value) -> record.header("Ce-" + name, value));
    assertThat(request(record).id()).isEqualTo("7");
    assertThat(request(binary().header("ce-id", "of another event")).id()).isEqualTo("id-1");
  }

  @Test
  void aWrappedEventIsRefusedWithItsWrappingAndItsIdentity() {
    String quoted = '"' + json().replace("\"", "\\\"") + '"';
    String base64 = Base64.getEncoder().encodeToString(bytes(json()));
    List<Map.Entry<String, byte[]>> wrapped =
        List.of(
            Map.entry("a Schema Registry prefix", bytes("\0\0\0\0\7" + json())),
            Map.entry("Glue", bytes("\3\0" + "u".repeat(16) + json())),
            Map.entry("inside a JSON string", bytes(quoted)),
            Map.entry("Base64", bytes('"' + base64 + '"')),
            Map.entry("Base64", bytes(base64)),
            Map.entry("Kafka Connect", bytes("{\"schema\":{},\"payload\":" + json() + "}")),
            Map.entry("Kafka Connect", bytes("{\"schema\":null,\"payload\":" + quoted + "}")),
            Map.entry("'Message'", bytes("{\"id\":\"outer\",\"Message\":" + quoted + "}")),
            Map.entry("UTF-16", json().getBytes(UTF_16)),
            Map.entry("UTF-16", json().getBytes(UTF_16BE)),
            Map.entry("UTF-16", json().getBytes(UTF_16LE)));
    for (Map.Entry<String, byte[]> one : wrapped) {
      for (RecordBuilder record : List.of(bare(), structured(""))) {
        Submission.Refused refused = refused(record.value(one.getValue()));
        assertThat(refused.reason()).startsWith("value: ").contains(one.getKey());
        assertThat(refused.id()).as(one.getKey()).isEqualTo("id-1");
        assertThat(refused.value()).isEqualTo(one.getValue());
      }
      assertThat(request(binary().value(one.getValue())).value())
          .as("in binary mode it is data")
          .isEqualTo(one.getValue());
    }
    assertThat(reason(bare().value(bytes("[" + json() + "]")))).contains("JSON array");
    assertThat(reason(bare().value(new byte[] {0x1F, (byte) 0x8B, 8}))).contains("gzip");
    assertThat(reason(bare().value(new byte[] {(byte) 0xAC, (byte) 0xED}))).contains("Java");
  }

  @Test
  void aDelayInAnotherPlaceIsUsed() {
    for (RecordBuilder record :
        List.of(
            binary().header("delayms", "1800000"),
            binary().header("ce-delayms", "1800000"),
            binary().header("Delay-Ms", "1800000"),
            binary().header("ce-id", "id-1").header("ce-delayms", "1800000"),
            binary().header("dueat", LATER.toString()),
            binary().header("ce_delayms", "1800000").header("delayms", "1800000"),
            structured(json()).header("ce_delayms", "1800000"),
            structured(json("\"extensions\":{\"delayms\":1800000}")),
            structured(json("\"extensions\":{\"dueAt\":\"" + LATER + "\",\"ttlms\":null}")))) {
      assertThat(request(record).dueAt()).isEqualTo(LATER);
    }
    assertThat(reason(binary().header("ce_delayms", "1").header("delayms", "2")))
        .isEqualTo("delayms: differs from the attribute delayms; keep one");
  }

  @Test
  void aDelayUnderAnotherNameIsRefused() {
    Map.of(
            "delay: not an attribute of requests; did you mean delayms?",
            structured(json("\"delay\":{\"minutes\":30}")),
            "runat: not an attribute of requests; did you mean dueat?",
            structured(json("\"runat\":\"" + LATER + "\"")),
            "notbefore: ",
            binary().header("ce_notbefore", "1772370000"),
            "x-delay: ",
            binary().header("x-delay", "5000"),
            "options.ttlms: ",
            structured(json("\"options\":{\"ttlms\":5}")),
            "opts.delay: ",
            structured(json("\"opts\":{\"delay\":5000}")),
            "extensions.dealyms: ",
            structured(json("\"extensions\":{\"dealyms\":5000}")),
            "extensions.delayms: neither",
            structured(json("\"extensions\":{\"delayms\":[1]}")),
            "ttl: not an attribute of requests; did you mean ttlms?",
            structured(json("\"ttl\":{\"hours\":1}")),
            "delayMs: not a CloudEvents attribute name (lower-case letters and digits); did you"
                + " mean delayms?",
            structured(json("\"delayMs\":5000")))
        .forEach((reason, record) -> assertThat(reason(record)).startsWith(reason));
  }

  @Test
  void whatAsksForNoDelayIsAccepted() {
    for (RecordBuilder record :
        List.of(
            binary().header("x-delay", "0"),
            binary().header("ce_scheduledat", "1700000000"),
            structured(json("\"retry\":{\"delay\":5000}")),
            binary().header("ce_scheduledat", SENT.toString()),
            binary().header("expires", "3600").header("x-ttl", "5").header("delayed-by", "me"),
            structured(json("\"data\":{\"delayms\":5000}", "\"meta\":{\"duedate\":\"May\"}")))) {
      assertThat(request(record).dueAt()).isNull();
    }
    assertThat(request(binary().header("ce_delayms", "1800000").header("ce_runat", "x")).dueAt())
        .isEqualTo(LATER);
  }

  @Test
  void theTimesInCopiedHeadersOfAnotherEventAreNotUsed() {
    assertThat(request(binary().header("ce-id", "other").header("ce-delayms", "5")).dueAt())
        .isNull();
    RecordBuilder forwarded = structured(json()).header("ce_ttlms", "5").header("ce_id", "other");
    assertThat(request(forwarded).expiresAt()).isNull();
  }

  @Test
  void theStandardExpiryTimeIsAnExpiry() {
    RecordBuilder record = binary().header("ce_expirytime", LATER.toString());
    assertThat(request(record).expiresAt()).isEqualTo(LATER);
    assertThat(request(record.with("ce_ttlms", "1000")).expiresAt()).isEqualTo(SENT.plusSeconds(1));
    assertThat(request(record.with("ce_ttlms", "9000000")).expiresAt()).isEqualTo(LATER);
    assertThat(request(binary().header("ce_expirytime", "9999-12-31T00:00:00Z")).expiresAt())
        .isNull();
    assertThat(reason(structured(json("\"expirytime\":\"2026-01-01T00:00:00Z\""))))
        .isEqualTo("expirytime: 2026-01-01T00:00:00Z is not after the request's time");
  }

  @Test
  void numbersAndTimesMayBeWrittenInOtherClearWays() {
    for (String member :
        List.of(
            "\"delayms\":1800000.0",
            "\"delayms\":1.8E+6",
            "\"dueat\":\"2026-03-01 13:30:00+01\"",
            "\"dueat\":\"2026-03-01T12:30:00.000+0000\"",
            "\"dueat\":\"2026-03-01 09:00:00 -0330\"",
            "\"dueat\":\"2026-03-01 13:30:00 +01:00\"",
            "\"dueat\":\"2026-03-01 12:30:00 UTC\"",
            "\"dueat\":\"2026-03-01T13:30+01:00[Europe/Berlin]\"",
            "\"time\":\"2026-03-01T12:29:59+0000\",\"delayms\":1000",
            "\"dueat\":\"2026-03-01t12:30:00z\"",
            "\"time\":\"2026-03-01 12:29:59Z\",\"delayms\":1000")) {
      assertThat(request(structured(json(member))).dueAt()).as(member).isEqualTo(LATER);
    }
    assertThat(reason(structured(json("\"delayms\":1e99")))).contains("more than 18 digits");
    assertThat(reason(structured(json("\"time\":\"2026-03-01 12:00:00\""))))
        .contains("with a zone");
  }

  @Test
  void whatWouldBeMisreadIsRefused() {
    assertThat(reason(binary().with("ce_tenant", " north "))).startsWith("tenant: begins or ends");
    assertThat(reason(structured(json("\"Data\":{}")))).endsWith("did you mean data?");
    assertThat(reason(structured(json().replace("specversion", "specVersion"))))
        .endsWith("did you mean specversion?");
    assertThat(reason(structured(json("\"datacontenttype\":\"a/b\"", "\"data\":\"\\ud800\""))))
        .startsWith("data: has an unpaired surrogate");
    request(structured(json("\"data\":1", "\"data_base64\":null")));
    request(structured(json("\"data\":null", "\"data_base64\":\"AA==\"")));
  }

  private Submission.Request request(RecordBuilder record) {
    Submission submission = reader.read(record.consumed(), 0);
    assertThat(submission).isInstanceOf(Submission.Request.class);
    return (Submission.Request) submission;
  }

  private Submission.Refused refused(RecordBuilder record) {
    Submission submission = reader.read(record.consumed(), 0);
    assertThat(submission).isInstanceOf(Submission.Refused.class);
    return (Submission.Refused) submission;
  }

  private String reason(RecordBuilder record) {
    return refused(record).reason();
  }
}
