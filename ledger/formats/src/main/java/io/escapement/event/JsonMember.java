package io.escapement.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

/** A member of a JSON object. Its value is a range of the original text, and is never rewritten. */
public final class JsonMember {

  private final String name;
  private final JsonType type;
  private final @Nullable String text;
  private final char[] source;
  private final int start;
  private final int end;

  JsonMember(String name, JsonType type, @Nullable String text, char[] source, int start, int end) {
    this.name = name;
    this.type = type;
    this.text = text;
    this.source = source;
    this.start = start;
    this.end = end;
  }

  public String name() {
    return name;
  }

  public JsonType type() {
    return type;
  }

  /** The characters of a string, or a number or boolean as it is written; otherwise null. */
  public @Nullable String text() {
    return text;
  }

  /** The bytes of the value in the original, with the quotes and escapes of a string. */
  public byte[] json() {
    return new String(source, start, end - start).getBytes(UTF_8);
  }
}
