package io.escapement.dispatcher.http;

import com.fasterxml.jackson.core.JsonPointer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Conditions on the fields of a JSON response, of which one must hold. In {@code /error=busy, slow,
 * /retry=true}, the value {@code slow} belongs to the field before it.
 */
record BodyRule(List<Condition> conditions) {

  /** A field has this value, compared as text. A missing field has none. */
  record Condition(JsonPointer field, String value) {

    private static final Pattern EMPTY = Pattern.compile("|null|false|-?0(\\.0+)?|\\[]|\\{}");

    boolean holds(JsonBody body) {
      String actual = body.value(field);
      return actual != null
          && (value.equals("*") ? !EMPTY.matcher(actual).matches() : value.equals(actual));
    }
  }

  private static final String FORM = "must be a list of JSON Pointers with values, like /ok=true";

  /**
   * Reads a rule. An empty one never matches.
   *
   * @throws IllegalArgumentException if it has another form
   */
  static BodyRule parse(String text) {
    List<Condition> conditions = new ArrayList<>();
    for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
      String item = part.strip();
      int equals = item.indexOf('=');
      if (item.startsWith("/") && equals > 0) {
        conditions.add(
            new Condition(pointer(item.substring(0, equals).strip()), value(item, equals + 1)));
      } else if (item.startsWith("/") || equals >= 0 || conditions.isEmpty()) {
        throw new IllegalArgumentException(FORM);
      } else {
        conditions.add(new Condition(conditions.getLast().field(), value(item, 0)));
      }
    }
    return new BodyRule(List.copyOf(conditions));
  }

  /**
   * Reads a JSON Pointer (RFC 6901) to a field.
   *
   * @throws IllegalArgumentException if it is none
   */
  static JsonPointer pointer(String text) {
    if (!text.startsWith("/") || text.contains(" #")) {
      throw new IllegalArgumentException("must be a JSON Pointer, like /id or /messages/0/id");
    }
    return JsonPointer.compile(text);
  }

  private static String value(String item, int from) {
    String value = item.substring(from).strip();
    if (value.matches("\"[^\"]*\"|'[^']*'")) {
      return value.substring(1, value.length() - 1);
    }
    if (value.isEmpty() || value.contains(" #") || value.matches("[=\"'].*")) {
      throw new IllegalArgumentException(FORM);
    }
    return value;
  }

  boolean isSet() {
    return !conditions.isEmpty();
  }

  boolean matches(JsonBody body) {
    return conditions.stream().anyMatch(condition -> condition.holds(body));
  }

  boolean overlaps(BodyRule other) {
    return !Collections.disjoint(conditions, other.conditions);
  }

  Stream<JsonPointer> fields() {
    return conditions.stream().map(Condition::field);
  }
}
