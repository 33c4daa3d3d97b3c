package io.escapement.e2e.existing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** The store's warehouse, and a collector for the spans that it exports with OTLP. */
final class OutsideWorld implements AutoCloseable {
  record Shipment(String body, String traceparent) {}

  private record ExportedSpan(String parent, String name) {}

  final List<Shipment> shipments = new CopyOnWriteArrayList<>();

  /** By the ids of the trace and the span. */
  private final Map<String, ExportedSpan> spans = new ConcurrentHashMap<>();

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  OutsideWorld() throws IOException {
    server.createContext("/", this::answer);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The names of the exported spans that lead to this one, the outermost first. */
  List<String> pathTo(String traceparent) {
    String[] ids = traceparent.split("-", -1);
    List<String> names = new ArrayList<>();
    for (ExportedSpan span = spans.get(ids[1] + ids[2]);
        span != null;
        span = spans.get(ids[1] + span.parent())) {
      names.addFirst(span.name());
    }
    return names;
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      ByteString body = ByteString.readFrom(exchange.getRequestBody());
      if (exchange.getRequestURI().getPath().equals("/v1/traces")) {
        collect(body);
      } else {
        shipments.add(
            new Shipment(
                body.toString(UTF_8), exchange.getRequestHeaders().getFirst("traceparent")));
      }
      exchange.sendResponseHeaders(200, -1);
    }
  }

  /** The numbers are those of the fields in OTLP's trace.proto. */
  private void collect(ByteString request) throws IOException {
    for (ByteString resource : field(request, 1)) {
      for (ByteString scope : field(resource, 2)) {
        for (ByteString span : field(scope, 2)) {
          spans.put(
              id(span, 1) + id(span, 2),
              new ExportedSpan(id(span, 4), field(span, 5).getFirst().toString(UTF_8)));
        }
      }
    }
  }

  private static String id(ByteString span, int number) throws IOException {
    return HexFormat.of().formatHex(ByteString.copyFrom(field(span, number)).toByteArray());
  }

  private static List<ByteString> field(ByteString message, int number) throws IOException {
    return UnknownFieldSet.parseFrom(message).getField(number).getLengthDelimitedList();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
