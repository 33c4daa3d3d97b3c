package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Generates data that a parser would change, and JSON events that carry it. */
public final class Payloads {

  /**
   * The expected bytes of some data, and its form in a JSON event.
   *
   * @param contentType what the event says; null if it says nothing
   * @param member the data as a member of a JSON event; null if there is none
   * @param impliedType the content type of the data after it was in a JSON event
   */
  public record Payload(
      @Nullable String contentType,
      byte[] bytes,
      @Nullable String member,
      @Nullable String impliedType) {}

  private static final List<String> SCALARS =
      List.of(
          "12500000.50",
          "19.90",
          "1.234567890123456789",
          "-0",
          "-0.0e-0",
          "1E+400",
          "9".repeat(1_200),
          "true",
          "false",
          "null");

  /** As they are written in a JSON string. */
  private static final List<String> WRITTEN =
      List.of(
          "room 12",
          "é",
          "\\u00e9",
          "\\u00E9",
          "😀",
          "\\ud83d\\ude00",
          "\\ud800",
          "\\uDC00",
          "\\u0000",
          "\\\\u0000",
          "\\u0020",
          "\\\\",
          "\\\"",
          "\\/",
          "\\n",
          "~",
          "0",
          "d",
          "}",
          "]",
          ",",
          "\uFEFF",
          "\u2028",
          "data",
          "specversion",
          "escapement.");

  private static final List<String> CHARACTERS =
      List.of("room 12", "é", "😀", "\0", "\\", "u0000", "\"", "/", "\r\n", "~", "0", " ", "<a>");

  private static final List<String> JSON_TYPES =
      List.of("application/json", "Application/JSON; charset=utf-8", "application/vnd.shop+json");

  private static final List<String> TEXT_TYPES =
      List.of("text/plain", "application/xml; profile=a/json", "application/json-seq");

  private final Random random;

  public Payloads(long seed) {
    this.random = new Random(seed);
  }

  /** The seed of {@code -Dseed}, or a new one. It is printed. */
  public static long seed() {
    long seed = Long.getLong("seed", System.nanoTime());
    System.out.println("payloads: -Dseed=" + seed);
    return seed;
  }

  public Payload next() {
    return switch (random.nextInt(10)) {
      case 0 -> new Payload(null, new byte[0], null, null);
      case 1, 2 -> binary();
      case 3, 4 -> text();
      default -> {
        String type = random.nextBoolean() ? null : any(JSON_TYPES);
        String json = random.nextInt(50) == 0 ? "[".repeat(999) + "]".repeat(999) : json(3);
        yield new Payload(
            type,
            json.getBytes(UTF_8),
            member(random.nextInt(10) == 0 ? "d\\u0061ta" : "data", json),
            type == null ? "application/json" : type);
      }
    };
  }

  /** A JSON event with its members in any order. {@code attributes} are like {@code "id":"1"}. */
  public String event(Payload payload, String... attributes) {
    List<String> members = new ArrayList<>(List.of(attributes));
    members.add(member("specversion", "\"1.0\""));
    members.add(member("note", "\"é" + "x".repeat(random.nextInt(20) == 0 ? 40_000 : 3) + "\""));
    members.add(member("other", "{\"data\":1}"));
    if (payload.contentType() != null) {
      members.add(member("datacontenttype", '"' + payload.contentType() + '"'));
    }
    if (payload.member() != null) {
      members.add(payload.member());
    }
    if (random.nextInt(4) == 0 && !String.valueOf(payload.member()).contains("data_base64")) {
      members.add(member("data_base64", "null"));
    }
    Collections.shuffle(members, random);
    String mark = random.nextInt(10) == 0 ? "\uFEFF" : "";
    return mark + space() + "{" + String.join(",", members) + "}" + space();
  }

  private Payload binary() {
    byte[] bytes = new byte[random.nextInt(40)];
    random.nextBytes(bytes);
    Base64.Encoder encoder = Base64.getEncoder();
    String text = (random.nextBoolean() ? encoder : encoder.withoutPadding()).encodeToString(bytes);
    String type = random.nextBoolean() ? null : "application/octet-stream";
    return new Payload(
        type, bytes, member("data_base64", '"' + text.replace("/", "\\/") + '"'), type);
  }

  private Payload text() {
    String text = some(CHARACTERS);
    StringBuilder written = new StringBuilder("\"");
    text.codePoints()
        .forEach(
            point -> {
              if (point < ' ' || random.nextInt(4) == 0) {
                for (char c : Character.toChars(point)) {
                  written.append("\\u%04x".formatted((int) c));
                }
              } else {
                written.append(point == '"' || point == '\\' ? "\\" : "").appendCodePoint(point);
              }
            });
    String type = any(TEXT_TYPES);
    return new Payload(type, text.getBytes(UTF_8), member("data", written + "\""), type);
  }

  private String json(int depth) {
    int choice = random.nextInt(depth == 0 ? 2 : 5);
    if (choice < 2) {
      return choice == 0 ? any(SCALARS) : '"' + some(WRITTEN) + '"';
    }
    boolean array = choice == 2;
    StringJoiner all = array ? new StringJoiner(",", "[", "]") : new StringJoiner(",", "{", "}");
    for (int left = random.nextInt(4); left > 0; left--) {
      String value = json(depth - 1);
      all.add(array ? space() + value + space() : member(name(), value));
    }
    return all.toString();
  }

  /** Ingest refuses names with unpaired surrogates. */
  private String name() {
    return some(WRITTEN).replace("\\ud800", "").replace("\\uDC00", "");
  }

  private String member(String name, String value) {
    return space() + '"' + name + '"' + space() + ':' + space() + value + space();
  }

  private String space() {
    return any(List.of("", "", "", " ", "\r\n\t"));
  }

  private String some(List<String> parts) {
    return String.join(
        "", IntStream.range(0, random.nextInt(6)).mapToObj(i -> any(parts)).toList());
  }

  private String any(List<String> all) {
    return all.get(random.nextInt(all.size()));
  }
}
