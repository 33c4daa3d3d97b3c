package io.escapement.e2e.clients;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.util.RawValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** The CloudEvents JavaScript SDK with kafkajs, joined by {@code docs/wire/producer.js}. */
public final class JavaScriptClient implements OtherClient {

  private static final Path SOURCES = Path.of("src/test/node");
  private static final String SCRIPT = SOURCES.resolve("client.js").toString();
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String brokers;
  private final Path scratch;
  private final Path modules;

  /** Installs the locked packages in {@code scratch}, unless they are there. */
  public JavaScriptClient(String brokers, Path scratch) throws IOException, InterruptedException {
    Tool.require("npm", "npm");
    this.brokers = brokers;
    this.scratch = scratch;
    this.modules = scratch.resolve("node_modules");
    if (!Files.exists(modules)) {
      for (String file : List.of("package.json", "package-lock.json")) {
        Files.write(scratch.resolve(file), Files.readAllBytes(SOURCES.resolve(file)));
      }
      ProcessBuilder npm =
          new ProcessBuilder("npm", "ci", "--prefer-offline", "--ignore-scripts", "--no-audit");
      Tool.start(npm.directory(scratch.toFile()), "", scratch).finish();
    }
  }

  /** Runs the example as a program, and returns its output. */
  public String runExample(String topicPrefix) throws IOException, InterruptedException {
    return node("", List.of("../docs/wire/producer.js", brokers, topicPrefix)).finish();
  }

  /** What the example makes of bytes, a JSON string, text, and an object with a date. */
  public String convertSamples() throws IOException, InterruptedException {
    return node("", List.of(SCRIPT, brokers, "convert")).finish();
  }

  @Override
  public void send(String topic, Mode mode, List<Draft> drafts) throws Exception {
    List<Object> records = new ArrayList<>();
    for (Draft draft : drafts) {
      Map<String, Object> event = draft.attributes();
      if (draft.data() != null) {
        event.put("datacontenttype", Records.JSON_TYPE);
        event.put("data", new RawValue(draft.data()));
      }
      records.add(Map.of("key", draft.key(), "event", event));
    }
    String binding = mode.name().toLowerCase(Locale.ROOT);
    node(JSON.writeValueAsString(records), List.of(SCRIPT, brokers, "send", topic, binding))
        .finish();
  }

  /** The script knows which topics have events. */
  @Override
  public Subscription read(List<String> events, List<String> others) throws IOException {
    return subscription(consumer(true, Stream.concat(events.stream(), others.stream()).toList()));
  }

  /** Reads the records that arrive after this call, as a new group does by default. */
  public Subscription readNew(String topic) throws IOException {
    Tool consumer = consumer(false, List.of(topic));
    await()
        .until(
            () ->
                Files.readString(consumer.err()).contains("fetching")
                    || !consumer.process().isAlive());
    return subscription(consumer);
  }

  private Tool consumer(boolean fromBeginning, List<String> topics) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(SCRIPT, brokers, "read"));
    arguments.addAll(List.of(UUID.randomUUID().toString(), Boolean.toString(fromBeginning)));
    arguments.addAll(topics);
    return node("", arguments);
  }

  private static Subscription subscription(Tool consumer) {
    return new Subscription() {
      @Override
      public List<Seen> seen() throws IOException {
        List<Seen> seen = new ArrayList<>();
        for (String line : consumer.lines()) {
          if (line.startsWith("{\"topic\"")) { // the others are the log of kafkajs
            seen.add(JSON.readValue(line, Seen.class));
          }
        }
        return seen;
      }

      @Override
      public void close() {
        consumer.close();
      }
    };
  }

  private Tool node(String input, List<String> arguments) throws IOException {
    ProcessBuilder node = new ProcessBuilder("node");
    node.command().addAll(arguments);
    node.environment().put("NODE_PATH", modules.toString());
    return Tool.start(node, input, scratch);
  }
}
