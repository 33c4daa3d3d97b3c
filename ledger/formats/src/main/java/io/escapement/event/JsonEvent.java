package io.escapement.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the members of a JSON event, or of another JSON object.
 *
 * <p>Nested values are checked and skipped, and numbers are not converted, so time and memory are
 * proportional to the length. The SDK's format is not used: it builds the whole tree, rewrites
 * numbers, silently takes the last of several equal keys, and can't say which attribute is wrong.
 */
public final class JsonEvent {

  public static final String CONTENT_TYPE = "application/cloudevents+json";

  private static final byte[] BYTE_ORDER_MARK = "\uFEFF".getBytes(UTF_8);

  /** Keeps no table of names, which producers could fill. */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(EventLimits.MAX_DEPTH)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private JsonEvent() {}

  /**
   * Passes each member to {@code action}, in order. A byte order mark is skipped.
   *
   * @throws MalformedEventException after the members before the problem were passed
   */
  public static void forEachMember(byte[] json, Consumer<JsonMember> action)
      throws MalformedEventException {
    CharBuffer text = decode(json);
    char[] source = text.array();
    try (JsonParser parser = JSON.createParser(source, 0, text.limit())) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new MalformedEventException("not a JSON object");
      }
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        action.accept(member(name, parser, source));
      }
      if (parser.nextToken() != null) {
        throw new MalformedEventException("something follows the JSON object");
      }
    } catch (StreamConstraintsException e) {
      throw new MalformedEventException(
          "JSON nested deeper than " + EventLimits.MAX_DEPTH + " levels");
    } catch (JsonEOFException e) {
      throw new MalformedEventException("not well-formed JSON: it ends too early");
    } catch (JsonProcessingException e) {
      int offset = (int) e.getLocation().getCharOffset();
      throw new MalformedEventException(
          "not well-formed JSON near character " + (offset + 1), offset);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The characters of a JSON string; null if the bytes are anything else. */
  public static @Nullable String string(byte[] json) {
    try {
      CharBuffer text = decode(json);
      try (JsonParser parser = JSON.createParser(text.array(), 0, text.limit())) {
        String string = parser.nextTextValue();
        return string != null && parser.nextToken() == null ? string : null;
      }
    } catch (MalformedEventException | IOException e) {
      return null;
    }
  }

  /** The first byte that is neither white space nor a byte order mark; -1 if there is none. */
  public static int firstByte(byte[] json) {
    for (int i = start(json); i < json.length; i++) {
      byte b = json[i];
      if (b != ' ' && b != '\t' && b != '\r' && b != '\n') {
        return b & 0xFF;
      }
    }
    return -1;
  }

  private static JsonMember member(String name, JsonParser parser, char[] source)
      throws IOException {
    JsonToken token = parser.nextToken();
    int start = (int) parser.currentTokenLocation().getCharOffset();
    JsonType type =
        switch (token) {
          case START_OBJECT -> JsonType.OBJECT;
          case START_ARRAY -> JsonType.ARRAY;
          case VALUE_STRING -> JsonType.STRING;
          case VALUE_TRUE, VALUE_FALSE -> JsonType.BOOLEAN;
          case VALUE_NULL -> JsonType.NULL;
          default -> JsonType.NUMBER;
        };
    String text = token.isScalarValue() && type != JsonType.NULL ? parser.getText() : null;
    parser.skipChildren();
    int end = (int) parser.currentLocation().getCharOffset();
    return new JsonMember(name, type, text, source, start, end);
  }

  /** Strict, so that encoding a range again gives the original bytes. */
  private static CharBuffer decode(byte[] json) throws MalformedEventException {
    int start = start(json);
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(json, start, json.length - start));
    } catch (CharacterCodingException e) {
      throw new MalformedEventException("not UTF-8");
    }
  }

  private static int start(byte[] json) {
    int mark = BYTE_ORDER_MARK.length;
    return json.length >= mark && Arrays.equals(json, 0, mark, BYTE_ORDER_MARK, 0, mark) ? mark : 0;
  }
}
