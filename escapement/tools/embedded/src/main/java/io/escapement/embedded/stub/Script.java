package io.escapement.embedded.stub;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.escapement.embedded.stub.Step.CallAction;
import io.escapement.embedded.stub.Step.QueryAction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A valid script. References share it; each has its own index into the lists. */
record Script(List<Step<CallAction>> calls, List<Step<QueryAction>> queries) {

  static final Script EMPTY = new Script(List.of(), List.of());

  private static final int MAX_STEPS = 1_000;

  private static final String EXAMPLE = "{\"calls\":[\"accept\"],\"queries\":[\"find\"]}";

  /** In a class of its own, so that a stub starts without loading Jackson. */
  private static final class Json {
    static final JsonMapper STRICT =
        JsonMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private Json() {}
  }

  static Script read(byte[] json) {
    return of(parse(json));
  }

  /** Reads a map from reference to script; fails if one of the scripts is invalid. */
  static Map<String, Script> readAll(byte[] json) {
    JsonNode root = parse(json);
    if (!root.isObject()) {
      throw new RequestException(
          400, "the body must be an object such as {\"reference\": " + EXAMPLE + "}");
    }
    Map<String, Script> scripts = new LinkedHashMap<>();
    for (Map.Entry<String, JsonNode> entry : root.properties()) {
      String reference = References.requireValid(entry.getKey());
      try {
        scripts.put(reference, of(entry.getValue()));
      } catch (RequestException e) {
        throw new RequestException(
            e.status(), "reference " + Step.quotable(reference) + ": " + e.line());
      }
    }
    return scripts;
  }

  private static JsonNode parse(byte[] json) {
    try {
      return Json.STRICT.readTree(json);
    } catch (JacksonException e) {
      throw new RequestException(
          400, "invalid JSON: " + e.getOriginalMessage().lines().findFirst().orElse(""));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Script of(JsonNode node) {
    if (!node.isObject()) {
      throw new RequestException(400, "a script must be an object such as " + EXAMPLE);
    }
    List<Step<CallAction>> calls = List.of();
    List<Step<QueryAction>> queries = List.of();
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      switch (field.getKey()) {
        case "calls" -> calls = steps(CallAction.class, "call", field.getValue());
        case "queries" -> queries = steps(QueryAction.class, "query", field.getValue());
        default ->
            throw new RequestException(
                400,
                "unknown field '"
                    + Step.quotable(field.getKey())
                    + "' in a script; use an object such as "
                    + EXAMPLE);
      }
    }
    return new Script(calls, queries);
  }

  private static <A extends Enum<A> & Step.Action> List<Step<A>> steps(
      Class<A> actions, String what, JsonNode list) {
    if (!list.isArray() || list.size() > MAX_STEPS) {
      throw new RequestException(
          400, "the " + what + " steps must be a list of at most " + MAX_STEPS + " strings");
    }
    List<Step<A>> steps = new ArrayList<>(list.size());
    for (JsonNode step : list) {
      steps.add(Step.parse(actions, what, step.isTextual() ? step.textValue() : step.toString()));
    }
    return List.copyOf(steps);
  }
}
