package io.escapement.dispatcher.http;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The body of a response as JSON. One that is incomplete or ambiguous has no fields. */
final class JsonBody {

  private static final int MAX_SHOWN_CHARACTERS = 200;

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private final JsonNode root;
  private final @Nullable String unreadable;

  private JsonBody(JsonNode root, @Nullable String unreadable) {
    this.root = root;
    this.unreadable = unreadable;
  }

  static JsonBody of(Exchange.Answer answer) {
    if (answer.incomplete() != null) {
      return new JsonBody(MissingNode.getInstance(), answer.incomplete());
    }
    try {
      JsonNode root = JSON.readTree(answer.body());
      return new JsonBody(root, root.isMissingNode() ? "the body is empty" : null);
    } catch (IOException | NumberFormatException e) {
      return new JsonBody(MissingNode.getInstance(), "the body is not valid JSON");
    }
  }

  /** Returns a string without its quotes, any other value as JSON, and null if it is missing. */
  @Nullable String value(JsonPointer field) {
    JsonNode node = root.at(field);
    if (node.isMissingNode()) {
      return null;
    }
    return node.isTextual() ? node.textValue() : node.toString();
  }

  /** Returns null unless the field is a number or a string with some text. */
  @Nullable String id(JsonPointer field) {
    JsonNode node = root.at(field);
    return (node.isTextual() || node.isNumber()) && !node.asText().isEmpty() ? node.asText() : null;
  }

  /** For the attempt's detail: the fields with their values, or why there are none. */
  String describe(List<JsonPointer> fields) {
    return unreadable != null
        ? unreadable
        : fields.stream().map(this::describe).collect(Collectors.joining(", "));
  }

  private String describe(JsonPointer field) {
    JsonNode node = root.at(field);
    return node.isMissingNode()
        ? field + " is missing"
        : field + " = " + shorten(node.toString(), MAX_SHOWN_CHARACTERS);
  }

  static String shorten(String text, int limit) {
    return text.substring(0, Math.min(limit, text.length()));
  }
}
