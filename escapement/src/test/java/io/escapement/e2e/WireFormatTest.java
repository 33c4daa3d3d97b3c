package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.InputFormat;
import io.escapement.e2e.WireFormat.Message;
import io.escapement.ingest.read.RequestReader;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Submission;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

/** What docs/wire says, as far as it can be checked without servers. */
class WireFormatTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** An event of Escapement in a text, by its first member. */
  private static final Pattern EVENT =
      Pattern.compile("\\{\"(specversion|decision|change|level|minute)\":\"");

  @Test
  void everyTopicIsDescribedOrInternal() throws Exception {
    TopicNames topics = TopicNames.standard();
    Set<String> all = new TreeSet<>();
    for (Method method : TopicNames.class.getDeclaredMethods()) {
      if (method.getParameterCount() == 0
          && method.invoke(topics) instanceof String name
          && name.startsWith(topics.prefix() + ".")) {
        all.add(name);
      }
    }
    all.removeAll(
        Set.of(topics.budgets(), topics.relayPosition(), topics.published(), topics.owner()));
    assertThat(WireFormat.MESSAGES).containsOnlyKeys(all);
  }

  @Test
  void everyReferenceResolves() throws Exception {
    List<String> references = WireFormat.file("asyncapi.yaml").findValuesAsText("$ref");
    assertThat(references).isNotEmpty();
    for (String reference : references) {
      String[] location = reference.split("#", 2);
      JsonNode document = WireFormat.file(location[0].isEmpty() ? "asyncapi.yaml" : location[0]);
      assertThat(document.at(location.length == 1 ? "" : location[1]).isMissingNode())
          .as(reference)
          .isFalse();
    }
  }

  @Test
  void everyExampleIsValidAndNoFieldCanBeRenamed() throws Exception {
    Set<String> shown = new TreeSet<>();
    for (JsonNode example : examples()) {
      List<String> fitting = fitting(example);
      assertThat(fitting).as("%s", example).hasSize(1);
      shown.addAll(fitting);
      // Requests and commands may have other attributes.
      if (!example.has("specversion")) {
        for (String field : (Iterable<String>) example::fieldNames) {
          ObjectNode renamed = example.deepCopy();
          renamed.set(field + "s", renamed.remove(field));
          assertThat(fitting(renamed)).as("%s", renamed).isEmpty();
        }
      }
    }
    assertThat(shown)
        .containsExactly(
            "command", "commandReceipt", "outcome", "pressure", "rates", "receipt", "request");
  }

  @Test
  void aRecordThatIsNotDescribedIsNoticed() {
    byte[] value = "{\"change\":\"done\"}".getBytes(UTF_8);
    assertThatThrownBy(
            () -> WireFormat.check(TopicNames.standard().outcomes(), new RecordHeaders(), value))
        .hasMessageContainingAll("'task' not found", "'ce_type' not found");
  }

  @Test
  void theSchemaAndIngestAcceptTheSameRequests() throws Exception {
    String plain = "'specversion':'1.0','source':'/a','id':'1','type':'b','tenant':'c'";
    for (String request :
        List.of(
            plain,
            plain + ",'delayms':'5','ttlms':60000,'maxattempts':3,'traceparent':'00-1'",
            plain + ",'dueat':'2026-01-31T12:00:00Z','duedate':'tomorrow'")) {
      assertAccepted(request, true);
    }
    for (String request :
        List.of(
            plain.replace("'1.0'", "'0.3'"),
            plain.replace("'id'", "'key'"),
            plain.replace("'tenant'", "'customer'"),
            plain.replace("/a", "escapement:a"),
            plain + ",'duedate':'tomorrow'",
            plain + ",'delay':5",
            plain + ",'ttl':5",
            plain + ",'expires':'2026-01-31T12:00:00Z'",
            plain + ",'dueat':'tomorrow'",
            plain + ",'dueat':'2026-01-31T12:00:00Z','delayms':5",
            plain + ",'delayMs':5",
            plain + ",'maxattempts':0",
            plain + ",'data':1,'data_base64':'MQ=='")) {
      assertAccepted(request, false);
    }
  }

  private static void assertAccepted(String members, boolean expected) throws IOException {
    String request = "{" + members.replace('\'', '"') + "}";
    assertThat(fitting(JSON.readTree(request)).contains("request")).as(request).isEqualTo(expected);
    Submission read =
        new RequestReader(TopicNames.standard().requests(), 1_000).read(record(request), 0);
    assertThat(read instanceof Submission.Request).as("%s", read).isEqualTo(expected);
  }

  /** The messages with this payload, whatever their headers are. */
  private static List<String> fitting(JsonNode payload) {
    return WireFormat.MESSAGES.values().stream()
        .flatMap(List::stream)
        // Their payload is any data.
        .filter(message -> message.payload() != null && !message.name().equals("binaryRequest"))
        .filter(
            message -> message.payload().validate(payload.toString(), InputFormat.JSON).isEmpty())
        .map(Message::name)
        .toList();
  }

  /** The events in the documentation. */
  private static List<JsonNode> examples() throws IOException {
    List<Path> documents = new ArrayList<>(List.of(Path.of("../README.md")));
    try (Stream<Path> files = Files.walk(Path.of("../docs"))) {
      files.filter(file -> file.toString().matches(".*\\.(md|ya?ml|json)")).forEach(documents::add);
    }
    List<JsonNode> examples = new ArrayList<>();
    for (Path document : documents) {
      String text = Files.readString(document);
      Matcher event = EVENT.matcher(text);
      while (event.find()) {
        examples.add(JSON.readTree(text.substring(event.start())));
      }
    }
    return examples;
  }

  private static ConsumerRecord<byte[], byte[]> record(String value) {
    return new ConsumerRecord<>(
        TopicNames.standard().requests(),
        0,
        0,
        System.currentTimeMillis(),
        TimestampType.CREATE_TIME,
        0,
        value.length(),
        new byte[0],
        value.getBytes(UTF_8),
        new RecordHeaders(),
        Optional.empty());
  }
}
