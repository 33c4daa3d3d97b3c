package io.escapement.e2e.clients;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** kcat, which is built on librdkafka like the clients for Python, Go and .NET. */
public record KcatClient(String brokers, Path scratch) implements OtherClient {

  private static final ObjectMapper JSON = new ObjectMapper();

  public KcatClient {
    Tool.require("kcat", "kcat");
  }

  @Override
  public void send(String topic, Mode mode, List<Draft> drafts) throws Exception {
    for (Draft draft : drafts) {
      // The input is the key, a tab and the value. An empty value is sent as null.
      List<String> command = kcat("-P", "-t", topic, "-K", "\t", "-Z");
      String value;
      if (mode == Mode.BINARY) {
        draft.attributes().forEach((name, text) -> command.add("-Hce_" + name + "=" + text));
        value = Objects.requireNonNullElse(draft.data(), "");
      } else {
        ObjectNode event = JSON.valueToTree(draft.attributes());
        if (draft.data() != null) {
          event.putRawValue("data", new RawValue(draft.data()));
        }
        value = JSON.writeValueAsString(event);
      }
      Tool.start(new ProcessBuilder(command), draft.key() + "\t" + value + "\n", scratch).finish();
    }
  }

  @Override
  public Subscription read(List<String> events, List<String> others) throws IOException {
    List<String> command = kcat("-J", "-u", "-o", "beginning", "-G", UUID.randomUUID().toString());
    command.addAll(events);
    command.addAll(others);
    Tool kcat = Tool.start(new ProcessBuilder(command), "", scratch);
    return new Subscription() {
      @Override
      public List<Seen> seen() throws IOException {
        List<Seen> seen = new ArrayList<>();
        for (String line : kcat.lines()) {
          seen.add(parse(JSON.readTree(line), events));
        }
        return seen;
      }

      @Override
      public void close() {
        kcat.close();
      }
    };
  }

  /** Runs kcat with arguments that are separated by spaces, and returns what it prints. */
  public String run(String input, String arguments) throws Exception {
    return Tool.start(new ProcessBuilder(kcat(arguments.split(" "))), input, scratch).finish();
  }

  /** Runs a command of the docs, which names the broker of {@code up}. */
  public String runDocumented(String command) throws Exception {
    String here = command.replace("127.0.0.1:19092", brokers);
    return Tool.start(new ProcessBuilder("timeout", "120", "sh", "-c", here), "", scratch).finish();
  }

  private static Seen parse(JsonNode record, List<String> events) {
    Map<String, String> headers = new HashMap<>();
    JsonNode pairs = record.path("headers");
    for (int i = 0; i < pairs.size(); i += 2) {
      headers.put(pairs.get(i).asText(), pairs.get(i + 1).asText());
    }
    String topic = record.get("topic").asText();
    return new Seen(
        topic,
        record.get("key").textValue(),
        events.contains(topic) ? Records.attributes(headers) : headers,
        record.get("payload").textValue());
  }

  private List<String> kcat(String... arguments) {
    List<String> command = new ArrayList<>(List.of("kcat", "-b", brokers));
    command.addAll(List.of(arguments));
    return command;
  }
}
