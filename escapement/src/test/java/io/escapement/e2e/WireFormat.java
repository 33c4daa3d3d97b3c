package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/** The messages that {@code docs/wire/asyncapi.yaml} describes. */
final class WireFormat {

  private static final Path FILES = Path.of("../docs/wire").toAbsolutePath().normalize();

  /** By topic. */
  static final Map<String, List<Message>> MESSAGES = read();

  private static final ObjectMapper JSON = new ObjectMapper();

  private WireFormat() {}

  /**
   * A message.
   *
   * @param headers null if it may have any
   * @param payload null if it may be any bytes
   */
  record Message(String name, @Nullable Schema headers, @Nullable Schema payload) {}

  /**
   * Fails if a record is none of its topic's messages. Topics that are not described may have any.
   *
   * @param topic its name with the standard prefix
   */
  static void check(String topic, Headers headers, byte @Nullable [] value) throws IOException {
    ObjectNode fields = JSON.createObjectNode();
    for (Header header : headers) {
      fields.put(header.key(), text(header.value()));
    }
    Map<String, List<Error>> problems = new LinkedHashMap<>();
    for (Message message : MESSAGES.getOrDefault(topic, List.of())) {
      List<Error> errors = new ArrayList<>();
      if (message.payload != null) {
        errors.addAll(message.payload.validate(JSON.readTree(value).toString(), InputFormat.JSON));
      }
      if (message.headers != null) {
        errors.addAll(message.headers.validate(fields.toString(), InputFormat.JSON));
      }
      if (errors.isEmpty()) {
        return;
      }
      problems.put(message.name, errors);
    }
    assertThat(problems).as("%s: %s %s", topic, fields, text(value)).isEmpty();
  }

  static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  /** A file of {@code docs/wire}, JSON or YAML. */
  static JsonNode file(String name) throws IOException {
    return new YAMLMapper().readTree(FILES.resolve(name).toFile());
  }

  private static Map<String, List<Message>> read() {
    SchemaRegistry schemas =
        SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12,
            registry ->
                registry
                    .schemaLoader(loader -> loader.fetchRemoteResources())
                    .schemaRegistryConfig(
                        SchemaRegistryConfig.builder().formatAssertionsEnabled(true).build()));
    Map<String, List<Message>> messages = new LinkedHashMap<>();
    try {
      JsonNode document = file("asyncapi.yaml");
      for (JsonNode channel : document.get("channels")) {
        List<Message> ofChannel = new ArrayList<>();
        for (Map.Entry<String, JsonNode> message : channel.get("messages").properties()) {
          String pointer = message.getValue().get("$ref").asText();
          JsonNode parts = document.at(pointer.substring(1));
          SchemaLocation location = SchemaLocation.of(FILES.toUri() + "asyncapi.yaml" + pointer);
          ofChannel.add(
              new Message(
                  message.getKey(),
                  parts.has("headers") ? schemas.getSchema(location.append("headers")) : null,
                  parts.has("payload") ? schemas.getSchema(location.append("payload")) : null));
        }
        messages.put(channel.get("address").asText(), ofChannel);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return messages;
  }
}
