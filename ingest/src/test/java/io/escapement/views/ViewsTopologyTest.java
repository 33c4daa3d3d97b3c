package io.escapement.views;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.TestInputTopic;
import org.apache.kafka.streams.TestOutputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.test.TestRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ViewsTopologyTest {

  private static final Instant START = Instant.parse("2026-01-02T03:04:05Z");
  private static final ObjectMapper JSON = new ObjectMapper();

  private final TopicNames topics = TopicNames.standard();
  private final TopologyTestDriver driver =
      new TopologyTestDriver(ViewsTopology.build(topics), new Properties(), START);
  private final TestInputTopic<String, String> budgets = input(topics.budgets());
  private final TestInputTopic<String, String> receipts = input(topics.receipts());
  private final TestInputTopic<String, String> outcomes = input(topics.outcomes());
  private final TestOutputTopic<String, String> pressure = output(topics.pressure());
  private final TestOutputTopic<String, String> rates = output(topics.rates());

  @AfterEach
  void close() {
    driver.close();
  }

  @Test
  void eachReportOfABudgetIsPublishedWithItsLevel() {
    send(budgets, "acme", budget("acme", 95), 0, false);
    TestRecord<String, String> published = pressure.readRecord();
    assertThat(published.key()).isEqualTo("acme");
    assertThat(json(published.value()))
        .isEqualTo(
            json(
                """
                {"level":"FULL","waitMs":50,"tenant":"acme","usedTasks":95,"maxTasks":100,
                 "usedBytes":1,"maxBytes":1000,"drainPerSecond":2.5,"at":%d}"""
                    .formatted(START.toEpochMilli())));
    assertThat(published.headers()).isEmpty();
    send(budgets, "acme", budget("acme", 85), 1, false);
    assertThat(json(pressure.readValue()).get("level").asText()).isEqualTo("FULL");
  }

  @Test
  void aReservationIsPassedOn() {
    send(budgets, "acme", budget("acme", 1).replace("}", ",\"reservedTasks\":30}"), 0, false);
    assertThat(pressure.readValue()).contains("\"reservedTasks\":30").doesNotContain("reservedB");
  }

  /** The control is the same record, not repeated. */
  @Test
  void reportsThatAreSentAgainAfterALostSlotChangeNothing() {
    send(budgets, "acme", budget("acme", 10), 5, false);
    send(budgets, "acme", budget("acme", 95), 3, true);
    assertThat(pressure.readValuesToList()).hasSize(1);
    send(budgets, "acme", budget("acme", 95), 6, true);
    assertThat(pressure.readValuesToList()).hasSize(1);
  }

  @Test
  void unusedBudgetsLeaveTheStore() {
    for (int i = 0; i < 500; i++) {
      send(budgets, "t" + i, budget("t" + i, 1 + i % 40), 0, false);
    }
    assertThat(driver.getKeyValueStore(PressureView.STORE).approximateNumEntries()).isEqualTo(500);
    for (int i = 0; i < 500; i++) {
      send(budgets, "t" + i, budget("t" + i, 0), 1, false);
    }
    assertThat(driver.getKeyValueStore(PressureView.STORE).approximateNumEntries()).isZero();
    assertThat(json(pressure.readValuesToList().getLast()).get("usedTasks").asInt()).isZero();
  }

  @Test
  void eventsAreCountedForEachTenantAndKindAndMinute() {
    send(receipts, "/a|1", receipt("accepted"), 0, false);
    send(receipts, "/a|2", receipt("accepted"), 1, false);
    send(receipts, "/a|3", receipt("tenant_full"), 2, false);
    send(receipts, "/a|4", receipt("conflict"), 2, false);
    send(receipts, "/a|1", receipt("replay"), 2, false);
    send(receipts, "x", "{\"decision\":\"executed\",\"command\":\"cancel\"}", 2, false);
    send(receipts, "x", "not JSON", 2, false);
    send(receipts, "/a|6", receipt("invalid"), 2, false);
    send(outcomes, "/a|1", outcome("done", 40), 3, false);
    send(outcomes, "/a|2", outcome("done", 10), 4, false);
    send(outcomes, "/a|5", outcome("failed", 7), 60, false);
    Map<String, JsonNode> latest = latestRates();
    assertThat(latest.keySet())
        .containsExactlyInAnyOrder(
            "2026-01-02T03:04:00Z tenant acme",
            "2026-01-02T03:04:00Z kind work",
            "2026-01-02T03:04:00Z tenant ",
            "2026-01-02T03:04:00Z kind ",
            "2026-01-02T03:05:00Z tenant acme",
            "2026-01-02T03:05:00Z kind work");
    assertThat(latest.get("2026-01-02T03:04:00Z tenant acme"))
        .isEqualTo(
            json(
                """
                {"minute":"2026-01-02T03:04:00Z","tenant":"acme","accepted":2,"refused":1,
                 "invalid":1,"done":2,"failed":0,"meanLateMs":25,"maxLateMs":40}"""));
    assertThat(latest)
        .extractingByKey("2026-01-02T03:05:00Z kind work")
        .extracting(kind -> kind.path("failed").asInt())
        .isEqualTo(1);
  }

  /** The control is the same event, not repeated. */
  @Test
  void eventsThatAreSentAgainAreNotCountedTwice() {
    send(receipts, "/a|1", receipt("accepted"), 0, false);
    send(receipts, "/a|2", receipt("accepted"), 2, false);
    send(receipts, "/a|1", receipt("accepted"), 0, true);
    send(receipts, "/a|2", receipt("accepted"), 2, true);
    send(receipts, "/a|3", receipt("accepted"), 3, true);
    assertThat(accepted()).isEqualTo(3);
    send(receipts, "/a|1", receipt("accepted"), 0, false);
    assertThat(accepted()).isEqualTo(4);
  }

  private int accepted() {
    return latestRates()
        .getOrDefault("2026-01-02T03:04:00Z tenant acme", json("{}"))
        .path("accepted")
        .asInt();
  }

  private Map<String, JsonNode> latestRates() {
    driver.advanceWallClockTime(Duration.ofSeconds(1));
    Map<String, JsonNode> latest = new LinkedHashMap<>();
    rates.readKeyValuesToList().forEach(one -> latest.put(one.key, json(one.value)));
    return latest;
  }

  private static String budget(String tenant, int used) {
    return """
        {"tenant":"%s","usedTasks":%d,"maxTasks":100,"usedBytes":1,"maxBytes":1000,
         "drainPerSecond":2.5}"""
        .formatted(tenant, used);
  }

  private static String receipt(String decision) {
    return """
        {"decision":"%s","topic":"t","partition":0,"offset":1,"tenant":"acme","kind":"work"}"""
        .formatted(decision);
  }

  private static String outcome(String change, int lateMs) {
    return """
        {"change":"%s","task":1,"tenant":"acme","kind":"work","attempt":1,"lateMs":%d}"""
        .formatted(change, lateMs);
  }

  private static void send(
      TestInputTopic<String, String> topic,
      String key,
      String value,
      int second,
      boolean repeated) {
    Headers headers = new RecordHeaders();
    headers.add("ce_time", START.plusSeconds(second).toString().getBytes(UTF_8));
    if (value.contains("command")) {
      headers.add("ce_type", "io.escapement.receipt.command.executed".getBytes(UTF_8));
    }
    if (repeated) {
      headers.add("ce_repeated", "true".getBytes(UTF_8));
    }
    topic.pipeInput(new TestRecord<>(key, value, headers));
  }

  private TestInputTopic<String, String> input(String topic) {
    return driver.createInputTopic(topic, new StringSerializer(), new StringSerializer());
  }

  private TestOutputTopic<String, String> output(String topic) {
    return driver.createOutputTopic(topic, new StringDeserializer(), new StringDeserializer());
  }

  private static JsonNode json(String text) {
    try {
      return JSON.readTree(text);
    } catch (IOException e) {
      throw new AssertionError(text, e);
    }
  }
}
