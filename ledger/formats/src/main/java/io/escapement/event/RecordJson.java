package io.escapement.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka record as the data of a task. Bytes are written as a string if they are text, so that
 * people can read them, and otherwise in a member with the suffix {@code _base64}.
 *
 * @param partition null leaves it to the partitioner
 */
public record RecordJson(
    String topic,
    @Nullable Integer partition,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<RecordJson.Field> headers) {
  /** The Kafka channel of records that name none. */
  public static final String DEFAULT_CHANNEL = "kafka";

  /** Of a record from the delayed topic. The ledger knows it as is_delayed(). */
  public static final String DELAYED_CONTENT_TYPE = "application/vnd.escapement.delayed+json";

  /** The header that each published record gets, and that a repeat has too. */
  public static final String ID_HEADER = "escapement-id";

  private static final JsonFactory JSON = new JsonFactory();
  private static final String BASE64 = "_base64";

  /** A header. */
  public record Field(String name, byte @Nullable [] value) {}

  public byte[] write() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator out = JSON.createGenerator(bytes)) {
      out.writeStartObject();
      out.writeStringField("topic", topic);
      if (partition != null) {
        out.writeNumberField("partition", partition);
      }
      write(out, "key", key);
      write(out, "value", value);
      if (!headers.isEmpty()) {
        out.writeArrayFieldStart("headers");
        for (Field header : headers) {
          out.writeStartObject();
          write(out, "name", header.name().getBytes(UTF_8));
          write(out, "value", header.value());
          out.writeEndObject();
        }
        out.writeEndArray();
      }
      out.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static void write(JsonGenerator out, String name, byte @Nullable [] bytes)
      throws IOException {
    if (bytes == null) {
      return;
    }
    if (isText(bytes)) {
      out.writeFieldName(name);
      out.writeUTF8String(bytes, 0, bytes.length);
    } else {
      out.writeBinaryField(name + BASE64, bytes);
    }
  }

  /** Whether it is UTF-8 that PostgreSQL accepts, and its escapes add no more than Base64 would. */
  private static boolean isText(byte[] bytes) {
    int escapes = 0;
    for (byte one : bytes) {
      if (one == '"' || one == '\\' || one == '\n' || one == '\r' || one == '\t') {
        escapes++;
      } else if (one >= 0 && one < ' ') {
        return false;
      }
    }
    return escapes <= bytes.length / 3 + BASE64.length()
        && Arrays.equals(bytes, new String(bytes, UTF_8).getBytes(UTF_8));
  }

  /**
   * Reads what the ledger has accepted. As there, the last of two members with one name counts.
   *
   * @throws IllegalArgumentException if it is not a record
   */
  public static RecordJson read(byte[] json) {
    try (JsonParser in = JSON.createParser(json)) {
      in.nextToken();
      List<Field> headers = new ArrayList<>();
      Map<String, String> members = members(in, headers);
      String partition = members.get("partition");
      return new RecordJson(
          text(members, "topic"),
          partition == null ? null : Integer.valueOf(partition),
          bytes(members, "key"),
          bytes(members, "value"),
          headers);
    } catch (IOException e) {
      throw new IllegalArgumentException("the record can't be read: " + e.getMessage(), e);
    }
  }

  /** Returns the members of the current object that are not null, and collects its headers. */
  private static Map<String, String> members(JsonParser in, List<Field> headers)
      throws IOException {
    Map<String, String> members = new HashMap<>();
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      String name = in.currentName();
      JsonToken token = in.nextToken();
      if (name.equals("headers") && token == JsonToken.START_ARRAY) {
        headers.clear();
        while (in.nextToken() != JsonToken.END_ARRAY) {
          if (!in.hasToken(JsonToken.START_OBJECT)) {
            throw new IOException("a header is not an object");
          }
          Map<String, String> header = members(in, new ArrayList<>());
          headers.add(new Field(text(header, "name"), bytes(header, "value")));
        }
      } else if (token == JsonToken.VALUE_NULL) {
        members.remove(name);
      } else if (token.isScalarValue()) {
        members.put(name, in.getText());
      } else {
        throw new IOException(name + " is not a string");
      }
    }
    return members;
  }

  private static String text(Map<String, String> members, String name) throws IOException {
    String text = members.get(name);
    if (text != null) {
      return text;
    }
    byte[] bytes = bytes(members, name);
    if (bytes == null) {
      throw new IOException(name + " is missing");
    }
    return new String(bytes, UTF_8);
  }

  private static byte @Nullable [] bytes(Map<String, String> members, String name) {
    String text = members.get(name);
    if (text != null) {
      return text.getBytes(UTF_8);
    }
    String coded = members.get(name + BASE64);
    return coded == null ? null : Base64.getMimeDecoder().decode(coded);
  }
}
