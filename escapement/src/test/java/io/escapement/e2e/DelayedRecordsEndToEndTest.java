package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.clients.KcatClient;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** kcat sends to the delayed topic and reads the target. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class DelayedRecordsEndToEndTest {
  @TempDir private static Path scratch;
  private static Pipeline pipeline;
  private static KcatClient kcat;

  @BeforeAll
  static void start() throws Exception {
    pipeline = SharedPipeline.get();
    kcat = new KcatClient(pipeline.bootstrapServers(), scratch);
  }

  @Test
  void aKeyIsReplacedCancelledAndUsedAgain() throws Exception {
    String topic = pipeline.createUserTopic("keys");
    String to = "-Hescapement-topic=" + topic + " -Hescapement-delay-ms=";
    send("a\treplaced\na\tcancelled\n", to + 3_600_000);
    send("a\t\n", "-Z");
    pipeline.awaitNumber(
        "select count(*) from escapement.requests where subject = 'a' and state = 'CANCELLED'", 3);
    send("a\tagain\n", to + 300);
    assertThat(read(topic, 1, "%K:%s")).isEqualTo("-1:again");
    send("a\t, and again\n", to + 0);
    assertThat(read(topic, 2, "%s")).isEqualTo("again, and again");
    pipeline.assertAuditFindsNothing();
  }

  @Test
  void etf1sHeadersWorkAndAllElseArrivesUnchangedEvenIfItLooksLikeACommand() throws Exception {
    String topic = pipeline.createUserTopic("etf1");
    long due = Instant.now().getEpochSecond() + 2;
    String own = "ce_specversion=1.0,ce_type=escapement.cancel,x=1,x=2";
    send(
        "b\t\0\0\0\0\7avro\n",
        "-Hscheduler-epoch=%d -Hscheduler-target-topic=%s -Hscheduler-target-key=vid1 -H%s -Hnone"
            .formatted(due, topic, own.replace(",", " -H")));
    assertThat(read(topic, 1, "%k|%s|%h"))
        .startsWith(
            "vid1|\0\0\0\0\7avro|"
                + own
                + ",none=NULL,escapement-id=/"
                + pipeline.topics().delayed()
                + "/");
    assertThat(Long.parseLong(read(topic, 1, "%T"))).isGreaterThanOrEqualTo(due * 1000);
  }

  @Test
  void anInvalidRecordGetsAReceiptWithTheReasonAndIsADeadLetter() throws Exception {
    send("c\tmalformed\n", "-Hescapement-topic=a -Hescapement-delay-ms=soon");
    send("c\tforbidden\n", "-Hescapement-topic=a -Hescapement-delay-ms=0");
    String letters = "-C -q -e -f %k=%s\\n -t " + pipeline.topics().deadLetters();
    await()
        .untilAsserted(
            () -> assertThat(kcat.run("", letters).lines()).contains("c=malformed", "c=forbidden"));
    await()
        .untilAsserted(
            () ->
                assertThat(pipeline.read(pipeline.topics().receipts()))
                    .filteredOn(
                        receipt ->
                            receipt.path("topic").asText().equals(pipeline.topics().delayed()))
                    .filteredOn(receipt -> receipt.path("decision").asText().equals("invalid"))
                    .extracting(receipt -> receipt.path("reason").asText().replaceAll(";.*", ""))
                    .containsExactlyInAnyOrder(
                        "escapement-delay-ms: 'soon' is not a delay in milliseconds",
                        "topic: the channel kafka may not write a"));
  }

  @Test
  void sqlAndSchedulesPublish() throws Exception {
    String topic = pipeline.createUserTopic("sql");
    pipeline.execute("select escapement.publish('/t', '1', '%s', null, 'k')".formatted(topic));
    assertThat(read(topic, 1, "%k:%S")).isEqualTo("k:-1");
    pipeline.execute(
        """
        select escapement.define_schedule('/t', 'tick', 'kafka', '{"topic": "%s", "value": "tick"}',
          p_every => '1 second')"""
            .formatted(topic));
    assertThat(read(topic, 3, "%s")).isEqualTo("ticktick");
    pipeline.execute("select escapement.delete_schedule('/t', 'tick')");
  }

  private static void send(String keysAndValues, String options) throws Exception {
    kcat.run(keysAndValues, "-P -K \t -t " + pipeline.topics().delayed() + " " + options);
  }

  private static String read(String topic, int records, String format) throws Exception {
    return kcat.run("", "-C -q -t %s -c %d -f %s".formatted(topic, records, format));
  }
}
