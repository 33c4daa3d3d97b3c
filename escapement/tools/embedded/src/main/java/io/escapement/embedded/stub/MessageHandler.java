package io.escapement.embedded.stub;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.escapement.embedded.stub.Reference.CallResult;
import io.escapement.embedded.stub.Reference.QueryResult;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/**
 * {@code /messages}: performs each call and query as its script says.
 *
 * <p>A call takes its step when its whole body has arrived. Thread-safe. A delayed response keeps
 * the thread that handles the exchange; endless bodies have their own threads.
 */
final class MessageHandler implements AutoCloseable {

  static final String PATH = "/messages";

  /** A client that follows a redirect is counted again. */
  private static final String REDIRECT_TARGET = PATH + "/redirected";

  /** The first of these headers that is present has the reference. */
  private static final List<String> REFERENCE_HEADERS =
      List.of("Idempotency-Key", "X-Reference", "webhook-id");

  private static final int MAX_ENDLESS_BODIES = 64;
  private static final int BLOCK_BYTES = 65_536;

  private final References references;
  private final HangingExchanges hanging;
  private final @Nullable SignatureVerifier signature;
  private final String runId = HexFormat.of().toHexDigits(new Random().nextInt());
  private final AtomicLong messages = new AtomicLong(Reference.NO_MESSAGE);
  private final AtomicLong unauthorized = new AtomicLong();
  private final ExecutorService endlessBodies =
      Executors.newFixedThreadPool(
          MAX_ENDLESS_BODIES, Thread.ofPlatform().daemon().name("stub-endless-", 0).factory());

  MessageHandler(
      References references, HangingExchanges hanging, @Nullable SignatureVerifier signature) {
    this.references = references;
    this.hanging = hanging;
    this.signature = signature;
  }

  /** Calls without a valid signature, which are counted nowhere else. */
  long unauthorized() {
    return unauthorized.get();
  }

  void reset() {
    unauthorized.set(0);
  }

  void handle(HttpExchange exchange) throws IOException {
    switch (exchange.getRequestMethod()) {
      case "POST", "PUT" -> call(exchange);
      case "GET" -> query(exchange);
      default -> {
        exchange.getResponseHeaders().set("Allow", "GET, POST, PUT");
        throw new RequestException(405, "POST or PUT is a call, GET a query");
      }
    }
  }

  @Override
  public void close() {
    endlessBodies.shutdownNow();
  }

  private void call(HttpExchange exchange) throws IOException {
    byte[] sha256 = readCall(exchange);
    boolean dedupe = dedupe(exchange.getRequestURI().getQuery());
    Reference reference = references.get(referenceOf(exchange.getRequestHeaders()));
    respond(exchange, reference.call(sha256, dedupe, messages::incrementAndGet));
  }

  /** Reads the body and verifies its signature; returns the body's SHA-256. */
  private byte[] readCall(HttpExchange exchange) throws IOException {
    MessageDigest sha256 = sha256();
    if (signature == null) {
      HttpExchanges.readBody(exchange, (bytes, length) -> sha256.update(bytes, 0, length));
      return sha256.digest();
    }
    Headers headers = exchange.getRequestHeaders();
    String id = headers.getFirst("webhook-id");
    String timestamp = headers.getFirst("webhook-timestamp");
    Mac mac = signature.begin(id, timestamp);
    HttpExchanges.readBody(
        exchange,
        (bytes, length) -> {
          sha256.update(bytes, 0, length);
          mac.update(bytes, 0, length);
        });
    try {
      signature.verify(mac, id, timestamp, headers.getFirst("webhook-signature"));
    } catch (RequestException e) {
      unauthorized.incrementAndGet();
      throw e;
    }
    return sha256.digest();
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
  }

  private static String referenceOf(Headers headers) {
    return REFERENCE_HEADERS.stream()
        .map(headers::getFirst)
        .filter(Objects::nonNull)
        .findFirst()
        .map(References::requireValid)
        .orElseThrow(
            () ->
                new RequestException(
                    400,
                    "a call needs one of the headers " + String.join(", ", REFERENCE_HEADERS)));
  }

  /** Whether remembered keys are respected: true without {@code ?dedupe=false}. */
  private static boolean dedupe(@Nullable String query) {
    String[] parameters = query == null ? new String[0] : query.split("&", -1);
    boolean dedupe = true;
    for (String parameter : parameters) {
      if (parameter.startsWith("dedupe=")) {
        dedupe =
            switch (parameter) {
              case "dedupe=true" -> true;
              case "dedupe=false" -> false;
              default -> throw new RequestException(400, "dedupe must be true or false");
            };
      }
    }
    return dedupe;
  }

  private void respond(HttpExchange exchange, CallResult result) throws IOException {
    int argument = result.step().argument();
    switch (result.step().action()) {
      case ACCEPT, FORGET -> sendAccepted(exchange, result);
      case ACCEPT_DELAY -> {
        pause(Duration.ofMillis(argument));
        sendAccepted(exchange, result);
      }
      case ACCEPT_HANG, HANG -> hanging.add(exchange);
      case ACCEPT_DROP, DROP -> exchange.close();
      case ACCEPT_STATUS -> {
        setMessageHeaders(exchange, result.message(), result.replayed());
        sendStatus(exchange, argument);
      }
      case HUGE -> {
        setMessageHeaders(exchange, result.message(), result.replayed());
        endlessBodies.execute(() -> sendEndlessBody(exchange, json(result.message())));
      }
      case REFUSE -> {
        if (argument != Step.NO_ARGUMENT) {
          exchange.getResponseHeaders().set("Retry-After", Integer.toString(argument));
        }
        HttpExchanges.sendLine(exchange, 503, "refused: not accepted, may be retried");
      }
      case REJECT -> HttpExchanges.sendLine(exchange, 400, "rejected: must not be retried");
      case STATUS -> sendStatus(exchange, argument);
    }
  }

  private void query(HttpExchange exchange) throws IOException {
    String name = References.requireValid(HttpExchanges.pathAfter(exchange, PATH));
    QueryResult result = references.get(name).query();
    switch (result.step().action()) {
      case FIND -> {
        if (result.message() == Reference.NO_MESSAGE) {
          sendNotFound(exchange);
        } else {
          setMessageHeaders(exchange, result.message(), false);
          HttpExchanges.sendJson(exchange, 200, json(result.message()));
        }
      }
      case NOT_FOUND -> sendNotFound(exchange);
      case FAIL -> HttpExchanges.sendLine(exchange, 500, "the query failed, as the script says");
      case HANG -> hanging.add(exchange);
      case DROP -> exchange.close();
      case STATUS -> sendStatus(exchange, result.step().argument());
    }
  }

  private void sendAccepted(HttpExchange exchange, CallResult result) throws IOException {
    setMessageHeaders(exchange, result.message(), result.replayed());
    HttpExchanges.sendJson(exchange, result.replayed() ? 200 : 202, json(result.message()));
  }

  private static void sendNotFound(HttpExchange exchange) throws IOException {
    HttpExchanges.sendLine(exchange, 404, "no message was accepted with this reference");
  }

  private static void sendStatus(HttpExchange exchange, int status) throws IOException {
    if (status / 100 == 3) {
      exchange.getResponseHeaders().set("Location", REDIRECT_TARGET);
    }
    HttpExchanges.sendLine(exchange, status, "status " + status + ", as the script says");
  }

  private void setMessageHeaders(HttpExchange exchange, long message, boolean replayed) {
    exchange.getResponseHeaders().set("X-Message-Id", idOf(message));
    if (replayed) {
      exchange.getResponseHeaders().set("X-Replayed", "true");
    }
  }

  private String json(long message) {
    return "{\"id\":\"" + idOf(message) + "\"}";
  }

  /** Differs between runs of the stub, and needs no escaping. */
  private String idOf(long message) {
    return "msg-" + runId + "-" + message;
  }

  private static void pause(Duration time) throws IOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the stub is stopping", e);
    }
  }

  /** Returns when the client disconnects or the stub stops, because a write then fails. */
  private static void sendEndlessBody(HttpExchange exchange, String start) {
    byte[] block = new byte[BLOCK_BYTES];
    Arrays.fill(block, (byte) ' ');
    try {
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, 0);
      OutputStream body = exchange.getResponseBody();
      body.write(start.getBytes(StandardCharsets.UTF_8));
      while (!Thread.currentThread().isInterrupted()) {
        body.write(block);
      }
    } catch (IOException disconnected) {
      // The expected end.
    } finally {
      exchange.close();
    }
  }
}
