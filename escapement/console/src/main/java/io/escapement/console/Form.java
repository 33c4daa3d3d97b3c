package io.escapement.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import io.escapement.console.view.Links;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The fields of a query string or of a posted form. */
final class Form {

  private static final int MAX_BYTES = 1 << 20;

  private final Map<String, List<String>> fields = new HashMap<>();

  private Form(@Nullable String text) throws HttpError {
    for (String field : Objects.requireNonNullElse(text, "").split("&", -1)) {
      int equals = field.indexOf('=');
      if (equals > 0) {
        try {
          fields
              .computeIfAbsent(
                  URLDecoder.decode(field.substring(0, equals), UTF_8), name -> new ArrayList<>())
              .add(URLDecoder.decode(field.substring(equals + 1), UTF_8));
        } catch (IllegalArgumentException e) {
          throw new HttpError(400, "The URL or form is malformed.");
        }
      }
    }
  }

  static Form of(HttpExchange exchange) throws HttpError, IOException {
    if (!exchange.getRequestMethod().equals("POST")) {
      return new Form(exchange.getRequestURI().getRawQuery());
    }
    byte[] body = exchange.getRequestBody().readNBytes(MAX_BYTES + 1);
    if (body.length > MAX_BYTES) {
      throw new HttpError(413, "The form is too large.");
    }
    return new Form(new String(body, UTF_8));
  }

  List<String> all(String name) {
    return fields.getOrDefault(name, List.of());
  }

  /** With its surrounding spaces, for names that a page has filled in. Empty if it is missing. */
  String exact(String name) {
    return all(name).isEmpty() ? "" : all(name).getFirst();
  }

  /** Empty if it is missing. */
  String text(String name) {
    return exact(name).strip();
  }

  /** The address of a page with these fields. */
  String url(String path) {
    return Links.url(
        path,
        fields.keySet().stream()
            .filter(name -> name.matches("[a-z-]+"))
            .flatMap(name -> Stream.of(name, exact(name)))
            .toArray(String[]::new));
  }

  @Nullable String optional(String name) {
    return text(name).isEmpty() ? null : text(name);
  }

  /** For names that may begin or end with a space, such as keys and sources. Null if empty. */
  @Nullable String optionalExact(String name) {
    return exact(name).isEmpty() ? null : exact(name);
  }

  String required(String name) throws HttpError {
    if (text(name).isEmpty()) {
      throw new HttpError(400, "The field " + name + " is required.");
    }
    return text(name);
  }

  <E extends Enum<E>> E choice(String name, Class<E> type) throws HttpError {
    try {
      return Enum.valueOf(type, required(name).toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new HttpError(400, "The field " + name + " has an unknown value.");
    }
  }

  long number(String name) throws HttpError {
    return number(name, required(name));
  }

  @Nullable Integer optionalInt(String name) throws HttpError {
    if (text(name).isEmpty()) {
      return null;
    }
    long number = number(name);
    if (number != (int) number) {
      throw new HttpError(400, "The field " + name + " is too large.");
    }
    return (int) number;
  }

  static long number(String name, String text) throws HttpError {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new HttpError(400, "The field " + name + " must be a whole number.");
    }
  }
}
