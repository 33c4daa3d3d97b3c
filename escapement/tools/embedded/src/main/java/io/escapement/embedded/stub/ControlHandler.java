package io.escapement.embedded.stub;

import com.fasterxml.jackson.core.JsonGenerator;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.util.Map;

/** {@code /stub}: scripts, counts and resets. Thread-safe. */
final class ControlHandler {

  static final String PATH = "/stub";

  private static final String SCRIPTS = PATH + "/scripts";
  private static final String DEFAULT = PATH + "/default";
  private static final String COUNTS = PATH + "/counts";
  private static final String FORGET = PATH + "/forget";

  private final References references;
  private final MessageHandler messages;
  private final HangingExchanges hanging;

  ControlHandler(References references, MessageHandler messages, HangingExchanges hanging) {
    this.references = references;
    this.messages = messages;
    this.hanging = hanging;
  }

  void handle(HttpExchange exchange) throws IOException {
    byte[] body = HttpExchanges.readBody(exchange);
    String method = exchange.getRequestMethod();
    String path = exchange.getRequestURI().getRawPath();
    if (method.equals("PUT") && HttpExchanges.isUnder(exchange, SCRIPTS)) {
      String name = HttpExchanges.pathAfter(exchange, SCRIPTS);
      references.setScripts(
          name.isEmpty()
              ? Script.readAll(body)
              : Map.of(References.requireValid(name), Script.read(body)));
      HttpExchanges.sendNoContent(exchange);
    } else if (method.equals("PUT") && path.equals(DEFAULT)) {
      references.setDefaultScript(Script.read(body));
      HttpExchanges.sendNoContent(exchange);
    } else if (method.equals("GET") && HttpExchanges.isUnder(exchange, COUNTS)) {
      sendCounts(exchange, HttpExchanges.pathAfter(exchange, COUNTS));
    } else if (method.equals("POST") && path.equals(FORGET)) {
      references.forgetKeys();
      HttpExchanges.sendNoContent(exchange);
    } else if (method.equals("DELETE") && path.equals(PATH)) {
      references.reset();
      messages.reset();
      hanging.closeAll();
      HttpExchanges.sendNoContent(exchange);
    } else {
      throw new RequestException(
          404,
          "unknown path; use PUT /stub/scripts, PUT /stub/scripts/{reference}, PUT /stub/default,"
              + " GET /stub/counts, GET /stub/counts/{reference}, POST /stub/forget or DELETE"
              + " /stub");
    }
  }

  private void sendCounts(HttpExchange exchange, String name) throws IOException {
    if (name.isEmpty()) {
      HttpExchanges.streamJson(exchange, this::writeAll);
    } else {
      StubCounts counts = references.counts(References.requireValid(name));
      HttpExchanges.streamJson(exchange, json -> json.writeObject(counts));
    }
  }

  /** Writes the totals last, summed up on the way, so that they match the references. */
  private void writeAll(JsonGenerator json) throws IOException {
    Totals totals = new Totals();
    json.writeStartObject();
    json.writeObjectFieldStart("references");
    for (Map.Entry<String, Reference> one : references.all().entrySet()) {
      StubCounts counts = one.getValue().counts();
      totals.add(counts);
      json.writeObjectField(one.getKey(), counts);
    }
    json.writeEndObject();
    json.writeObjectFieldStart("totals");
    json.writeNumberField("references", totals.references);
    json.writeNumberField("calls", totals.calls);
    json.writeNumberField("queries", totals.queries);
    json.writeNumberField("delivered", totals.delivered);
    json.writeNumberField("replayed", totals.replayed);
    json.writeNumberField("unauthorized", messages.unauthorized());
    json.writeEndObject();
    json.writeEndObject();
  }

  private static final class Totals {
    private long references;
    private long calls;
    private long queries;
    private long delivered;
    private long replayed;

    void add(StubCounts counts) {
      references++;
      calls += counts.calls();
      queries += counts.queries();
      delivered += counts.delivered();
      replayed += counts.replayed();
    }
  }
}
