package io.escapement.embedded.stub;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.sun.net.httpserver.HttpExchange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.function.ObjIntConsumer;

/** Reads requests and sends responses. */
final class HttpExchanges {

  private static final ObjectMapper JSON =
      new ObjectMapper().disable(SerializationFeature.FLUSH_AFTER_WRITE_VALUE);
  private static final int MAX_BODY_BYTES = 10_000_000;

  /**
   * A body that is too large is read up to this size and discarded, because many clients read the
   * response only after they have sent the whole request.
   */
  private static final long MAX_DISCARDED_BYTES = 10L * MAX_BODY_BYTES;

  private static final int BUFFER_BYTES = 8_192;
  private static final int NO_BODY = -1;
  private static final int UNKNOWN_LENGTH = 0;

  private HttpExchanges() {}

  interface JsonWriter {
    void write(JsonGenerator json) throws IOException;
  }

  /** Whether the request's path is {@code path} or below it. */
  static boolean isUnder(HttpExchange exchange, String path) {
    String raw = exchange.getRequestURI().getRawPath();
    return raw.equals(path) || raw.startsWith(path + "/");
  }

  /** The decoded rest of the request's path after {@code path} and a slash; may be empty. */
  static String pathAfter(HttpExchange exchange, String path) {
    String raw = exchange.getRequestURI().getRawPath();
    String rest = raw.length() > path.length() ? raw.substring(path.length() + 1) : "";
    try {
      // URLDecoder would turn a plus into a space.
      return URLDecoder.decode(rest.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new RequestException(400, "the path can't be decoded");
    }
  }

  static byte[] readBody(HttpExchange exchange) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    readBody(exchange, (bytes, length) -> body.write(bytes, 0, length));
    return body.toByteArray();
  }

  /** Passes on each part of the body, as a buffer and its length. */
  static void readBody(HttpExchange exchange, ObjIntConsumer<byte[]> part) throws IOException {
    InputStream in = exchange.getRequestBody();
    byte[] buffer = new byte[BUFFER_BYTES];
    long total = 0;
    for (int n = in.read(buffer); n >= 0 && total <= MAX_DISCARDED_BYTES; n = in.read(buffer)) {
      total += n;
      if (total <= MAX_BODY_BYTES) {
        part.accept(buffer, n);
      }
    }
    if (total > MAX_BODY_BYTES) {
      throw new RequestException(413, "the body has more than " + MAX_BODY_BYTES + " bytes");
    }
  }

  static void sendLine(HttpExchange exchange, int status, String line) throws IOException {
    send(exchange, status, "text/plain; charset=utf-8", line + "\n");
  }

  static void sendJson(HttpExchange exchange, int status, String json) throws IOException {
    send(exchange, status, "application/json", json);
  }

  static void sendNoContent(HttpExchange exchange) throws IOException {
    exchange.sendResponseHeaders(204, NO_BODY);
    exchange.close();
  }

  /** Sends JSON of any length without keeping it in memory. */
  static void streamJson(HttpExchange exchange, JsonWriter writer) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(200, UNKNOWN_LENGTH);
    try (OutputStream body = exchange.getResponseBody();
        JsonGenerator json = JSON.createGenerator(body)) {
      writer.write(json);
    }
    exchange.close();
  }

  private static void send(HttpExchange exchange, int status, String type, String text)
      throws IOException {
    // HTTP allows no body with these.
    if (status == 204 || status == 304) {
      exchange.sendResponseHeaders(status, NO_BODY);
    } else {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(status, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
    exchange.close();
  }
}
