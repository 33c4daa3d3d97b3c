package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.Assembly;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.e2e.TestServers.Kind;
import io.escapement.e2e.clients.JavaScriptClient;
import io.escapement.e2e.clients.JavaSdkClient;
import io.escapement.e2e.clients.KcatClient;
import io.escapement.e2e.clients.OtherClient;
import io.escapement.e2e.clients.OtherClient.Draft;
import io.escapement.e2e.clients.OtherClient.Mode;
import io.escapement.e2e.clients.OtherClient.Seen;
import io.escapement.e2e.clients.OtherClient.Subscription;
import io.escapement.e2e.clients.SpringJsonClient;
import io.escapement.e2e.clients.SpringSdkClient;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TopicNames;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The clients of other makers send and read with their defaults, and Escapement has its own. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class OtherClientsEndToEndTest {

  /** Its effect is the data that the handler got. */
  private static final String KIND = "demo.invoice.issue";

  /** All the clients write it like this. As a Java double, the amount would be 1.25000005E7. */
  private static final String DATA = "{\"amount\":12500000.5,\"note\":\"Zoë's \\\"€\\\"\"}";

  private static final Duration DELAY = Duration.ofHours(1);
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir private static Path scratch;
  private static Pipeline pipeline;
  private static TopicNames topics;

  @BeforeAll
  static void connect() {
    pipeline = SharedPipeline.get();
    topics = pipeline.topics();
  }

  @Test
  void theJavaSdkSendsAndReads() throws Exception {
    sendAndRead("java", new JavaSdkClient(pipeline.bootstrapServers()));
  }

  @Test
  void springKafkaSendsAndReadsWithTheJavaSdk() throws Exception {
    sendAndRead("spring-sdk", new SpringSdkClient(pipeline.bootstrapServers()));
  }

  @Test
  void springKafkaSendsAndReadsWithItsJsonSerializer() throws Exception {
    sendAndRead("spring-json", new SpringJsonClient(pipeline.bootstrapServers()));
  }

  @Test
  void theJavaScriptSdkSendsAndReadsWithKafkajs() throws Exception {
    sendAndRead("javascript", javaScript());
  }

  @Test
  void kcatSendsAndReads() throws Exception {
    sendAndRead("kcat", new KcatClient(pipeline.bootstrapServers(), scratch));
  }

  @Test
  void theJavaScriptExampleWritesBinaryEventsWithTheDataOfStructuredOnes() throws Exception {
    assertThat(javaScript().convertSamples().lines())
        .containsExactly(
            "hi",
            "application/json \"room 12\"",
            "text/plain room 12",
            "application/json 1970-01-01T00:00:00.000Z {\"n\":1}");
  }

  @Test
  void theJavaScriptExampleSendsARequest() throws Exception {
    assertThat(javaScript().runExample(topics.prefix())).contains("sent to " + topics.requests());
    List<JsonNode> receipts =
        await()
            .until(
                () ->
                    pipeline.read(topics.receipts()).stream()
                        .filter(receipt -> receipt.path("id").asText().equals("booking-21"))
                        .toList(),
                found -> !found.isEmpty());
    assertThat(receipts.getFirst().get("decision").asText())
        .as("%s", receipts)
        .isEqualTo("accepted");
  }

  @Test
  void theBrokersDefaultDoesNotChooseTheCompressionOfWhatApplicationsRead() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", pipeline.bootstrapServers()))) {
      for (String name : readByApplications()) {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        ConfigEntry compression =
            admin.describeConfigs(List.of(topic)).all().get().get(topic).get("compression.type");
        assertThat(compression.value()).as(name).isEqualTo("producer");
        assertThat(compression.source()).isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
      }
    }
  }

  /** After the clients have caused them. */
  @Test
  @Order(Order.DEFAULT + 1)
  void allRecordsFitTheirSchemas() throws Exception {
    pipeline.awaitDecisions(
        pipeline.send(Event.of("1", "north", KIND), Event.of("2", "north", "x")));
    for (String topic : readByApplications()) {
      await(topic).until(() -> !pipeline.records(topic).isEmpty());
    }
  }

  /** Consumers don't tell the codec, so this reads the broker's files. */
  @Test
  @Order(Order.DEFAULT + 2)
  void allBatchesAreCompressedWithGzip() throws Exception {
    assumeTrue(Kind.chosen() == Kind.EMBEDDED, "only the embedded broker's files can be read");
    for (String topic : readByApplications()) {
      Set<String> codecs = new TreeSet<>();
      for (Path file : TestBroker.segments(topic)) {
        for (RecordBatch batch :
            MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file))).batches()) {
          if (!batch.isControlBatch()) {
            codecs.add(batch.compressionType().toString());
          }
        }
      }
      assertThat(codecs).as(topic).containsExactly("gzip");
    }
  }

  /** The control, and the state after an upgrade. */
  @Test
  void kafkajsFailsOnARelayThatIsSetToLz4ButCanStartBehindItsRecords() throws Exception {
    JavaScriptClient client = javaScript();
    try (TestServers servers = TestServers.start();
        Pipeline own = Pipeline.createWithoutProcesses(servers, "lz4", scratch)) {
      String receipts = own.topics().receipts();
      restartWith(own, "lz4");
      own.awaitDecisions(own.send(Event.of("lz4", "north", KIND)));
      try (Subscription all = client.read(List.of(receipts), List.of())) {
        assertThatThrownBy(() -> await().until(all::seen, seen -> hasKey(seen, "/e2e|lz4")))
            .hasMessageContaining("LZ4 compression not implemented");
      }

      restartWith(own, "gzip");
      try (Subscription newer = client.readNew(receipts)) {
        own.send(Event.of("gzip", "north", KIND));
        await().until(newer::seen, seen -> hasKey(seen, "/e2e|gzip"));
      }
    }
  }

  private static void restartWith(Pipeline own, String compression) {
    own.stopInThisJvm();
    own.distribution().with("ESCAPEMENT_KAFKA_COMPRESSION_TYPE", compression);
    own.startInThisJvm(Assembly::startRelay);
    own.startInThisJvm(Assembly::startIngest);
  }

  private static JavaScriptClient javaScript() throws Exception {
    return new JavaScriptClient(pipeline.bootstrapServers(), scratch);
  }

  private static List<String> readByApplications() {
    return List.of(
        topics.receipts(),
        topics.outcomes(),
        topics.pressure(),
        topics.rates(),
        topics.deadLetters());
  }

  private static void sendAndRead(String tenant, OtherClient client) throws Exception {
    Instant start = Instant.now();
    List<Story> stories =
        List.of(new Story(tenant, Mode.BINARY), new Story(tenant, Mode.STRUCTURED));
    for (Story story : stories) {
      client.send(topics.requests(), story.mode(), story.drafts());
    }
    // A retry in the other mode.
    for (Story story : stories) {
      Mode other = story.mode() == Mode.BINARY ? Mode.STRUCTURED : Mode.BINARY;
      client.send(topics.requests(), other, List.of(story.request("data", null, DATA)));
    }
    Instant end = Instant.now();

    List<Seen> seen;
    List<String> all = readByApplications();
    try (Subscription read = client.read(all.subList(0, 2), all.subList(2, all.size()))) {
      // Receipts come first, so that a wrong decision is not reported as a missing outcome.
      for (Story story : stories) {
        story.checkReceipts(await().until(read::seen, story::hasReceipts), start, end);
      }
      await()
          .until(
              read::seen,
              records ->
                  stories.stream().allMatch(story -> story.hasTheRest(records))
                      && hasView(records, topics.pressure(), tenant)
                      && hasView(records, topics.rates(), tenant));
      seen = List.copyOf(read.seen());
    }
    for (Story story : stories) {
      story.checkTheRest(seen);
    }
  }

  private static boolean hasKey(List<Seen> seen, String key) {
    return seen.stream().anyMatch(record -> key.equals(record.key()));
  }

  private static boolean hasView(List<Seen> seen, String topic, String tenant) {
    return seen.stream()
        .filter(record -> record.topic().equals(topic))
        .anyMatch(record -> value(record).path("tenant").asText().equals(tenant));
  }

  private static JsonNode value(Seen record) {
    try {
      return JSON.readTree(record.value());
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What one client sends in one mode, and what must come of it. */
  private record Story(String tenant, Mode mode) {

    String source() {
      return "/" + tenant + "/" + mode;
    }

    String key(String id) {
      return source() + "|" + id;
    }

    Draft request(String id, @Nullable Integer delayms, @Nullable String data) {
      return new Draft(key(id), source(), id, KIND, tenant, delayms, data);
    }

    List<Draft> drafts() {
      String target = "{\"event_id\":\"later\"}";
      return List.of(
          request("data", null, DATA),
          request("data", null, DATA),
          request("data", null, "{\"amount\":1}"),
          request("empty", null, null),
          request("later", Math.toIntExact(DELAY.toMillis()), DATA),
          new Draft(key("later"), source(), "cancel", "escapement.cancel", null, null, target),
          new Draft(key("no-tenant"), source(), "no-tenant", KIND, null, null, DATA));
    }

    /** Whether all have come, or a record was refused that should not be. */
    boolean hasReceipts(List<Seen> seen) {
      long own = of(seen, topics.receipts(), "").size();
      return own > drafts().size() || of(seen, topics.deadLetters(), "").size() > 1;
    }

    void checkReceipts(List<Seen> seen, Instant start, Instant end) {
      assertThat(of(seen, topics.deadLetters(), ""))
          .allMatch(letter -> letter.key().equals(key("no-tenant")));
      assertThat(types(seen, topics.receipts(), "data"))
          .containsExactly(
              "receipt.accepted", "receipt.replay", "receipt.conflict", "receipt.replay");
      assertThat(types(seen, topics.receipts(), "empty")).containsExactly("receipt.accepted");
      assertThat(types(seen, topics.receipts(), "later")).containsExactly("receipt.accepted");
      assertThat(types(seen, topics.receipts(), "no-tenant")).containsExactly("receipt.invalid");
      assertThat(types(seen, topics.receipts(), "cancel"))
          .containsExactly("receipt.command.executed");

      assertThat(receipt(seen, "data", 2).path("reason").asText()).contains("data");
      assertThat(Instant.parse(receipt(seen, "later", 0).at("/tasks/0/dueAt").asText()))
          .isBetween(start.plus(DELAY).minusMillis(1), end.plus(DELAY));
      assertThat(receipt(seen, "cancel", 0).at("/results/0/result").asText())
          .isEqualTo("CANCELLED_UNSTARTED");
    }

    boolean hasTheRest(List<Seen> seen) {
      return of(seen, topics.outcomes(), "").size() >= 3
          && !of(seen, topics.deadLetters(), "").isEmpty();
    }

    void checkTheRest(List<Seen> seen) throws Exception {
      assertThat(types(seen, topics.outcomes(), "data")).containsExactly("task.done");
      assertThat(types(seen, topics.outcomes(), "empty")).containsExactly("task.done");
      assertThat(types(seen, topics.outcomes(), "later")).containsExactly("task.cancelled");
      assertThat(value(of(seen, topics.outcomes(), "data").getFirst()).get("source").asText())
          .isEqualTo(source());
      assertThat(handlerGot("data")).isEqualTo(DATA);
      assertThat(handlerGot("empty")).isEmpty();

      assertThat(of(seen, topics.deadLetters(), ""))
          .singleElement()
          .satisfies(
              letter -> {
                assertThat(letter.attributes().get("escapement_reason")).startsWith("tenant");
                assertThat(letter.value()).contains(DATA);
              });
    }

    private String handlerGot(String id) throws Exception {
      return pipeline.text(
          "select convert_from(bytes, 'UTF8') from escapement.effect"
              + " join escapement.intent on first_task = task_id"
              + " where namespace = '%s' and event_id = '%s'".formatted(source(), id));
    }

    private JsonNode receipt(List<Seen> seen, String id, int index) {
      return value(of(seen, topics.receipts(), id).get(index));
    }

    /** The types of the events for a request. Each must have the other attributes too. */
    private List<String> types(List<Seen> seen, String topic, String id) {
      List<String> types = new ArrayList<>();
      for (Seen event : of(seen, topic, id)) {
        Map<String, String> attributes = event.attributes();
        assertThat(attributes)
            .containsEntry("specversion", "1.0")
            .containsEntry("datacontenttype", "application/json");
        assertThat(attributes.get("id")).matches("\\d+-\\d+-\\d+");
        assertThat(attributes.get("source")).startsWith("/escapement/");
        assertThat(OffsetDateTime.parse(attributes.get("time"))).isInThePast();
        types.add(attributes.get("type").replace("io.escapement.", ""));
      }
      return types;
    }

    /** The records of a topic for the requests whose id begins like this. */
    private List<Seen> of(List<Seen> seen, String topic, String id) {
      return seen.stream()
          .filter(record -> record.topic().equals(topic))
          .filter(record -> record.key() != null && record.key().startsWith(key(id)))
          .toList();
    }
  }
}
