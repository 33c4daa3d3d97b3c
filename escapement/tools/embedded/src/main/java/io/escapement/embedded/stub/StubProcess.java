package io.escapement.embedded.stub;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.escapement.embedded.JavaProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A {@link StubProvider} in its own process, and a client for its scripts and counts. It also stops
 * when this process ends, even if that is killed. Thread-safe.
 */
public final class StubProcess implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_SCRIPTS_PER_REQUEST = 10_000;
  private static final JsonMapper JSON = new JsonMapper();

  private final JavaProcess process;
  private final ProcessHandle handle;
  private final URI url;
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private StubProcess(JavaProcess process, URI url) {
    this.process = process;
    this.handle = ProcessHandle.of(process.pid()).orElseThrow();
    this.url = url;
  }

  /** Starts a stub on a free loopback port, and waits until it accepts connections. */
  public static StubProcess start() {
    return start(new String[0]);
  }

  /** Starts a stub with options of {@code stub-provider}, each followed by its value. */
  public static StubProcess start(String... options) {
    JavaProcess process =
        JavaProcess.of(StubProcess.class, (Object[]) options).heap("512m").start();
    try {
      return new StubProcess(
          process, URI.create(process.awaitLine(line -> line.startsWith("http://"))));
    } catch (RuntimeException e) {
      process.close();
      throw e;
    }
  }

  /** The main method of the new process. */
  public static void main(String[] arguments) throws InterruptedException {
    Map<String, String> options = new HashMap<>();
    for (int i = 0; i < arguments.length; i += 2) {
      if (!arguments[i].matches("--(host|port|signing-secret)") || i + 1 == arguments.length) {
        throw new IllegalArgumentException(
            arguments[i] + ": use --host, --port or --signing-secret, each followed by its value");
      }
      options.put(arguments[i], arguments[i + 1]);
    }
    StubProvider.Config config =
        new StubProvider.Config(
            options.getOrDefault("--host", StubProvider.Config.LOOPBACK),
            Integer.parseInt(options.getOrDefault("--port", "0")),
            options.get("--signing-secret"));
    System.out.println(StubProvider.start(config).url());
    Thread.currentThread().join();
  }

  /** The base URL, without a slash at the end. */
  public URI url() {
    return url;
  }

  /** The URL for calls. */
  public URI messages() {
    return at(MessageHandler.PATH);
  }

  public ProcessHandle handle() {
    return handle;
  }

  /** How many calls were refused because of their signature. */
  public long unauthorized() {
    return get("/stub/counts").required("totals").required("unauthorized").longValue();
  }

  /**
   * Sets the script of a reference.
   *
   * @throws IllegalArgumentException with the stub's message if a step is invalid
   */
  public void script(String reference, List<String> calls, List<String> queries) {
    put("/stub/scripts/" + encode(reference), new StubScript(calls, queries));
  }

  /** Sets the scripts of any number of references. */
  public void scripts(Map<String, StubScript> scripts) {
    Map<String, StubScript> batch = new LinkedHashMap<>();
    for (Map.Entry<String, StubScript> entry : scripts.entrySet()) {
      batch.put(entry.getKey(), entry.getValue());
      if (batch.size() == MAX_SCRIPTS_PER_REQUEST) {
        put("/stub/scripts", batch);
        batch.clear();
      }
    }
    if (!batch.isEmpty()) {
      put("/stub/scripts", batch);
    }
  }

  /** Sets the script of references that are new from now on. */
  public void defaultScript(List<String> calls, List<String> queries) {
    put("/stub/default", new StubScript(calls, queries));
  }

  /** The counts of a reference; all 0 if it is unknown. */
  public StubCounts counts(String reference) {
    return JSON.convertValue(get("/stub/counts/" + encode(reference)), StubCounts.class);
  }

  /** The counts of every known reference. */
  public Map<String, StubCounts> all() {
    return JSON.convertValue(
        get("/stub/counts").required("references"),
        new TypeReference<Map<String, StubCounts>>() {});
  }

  /** Forgets all keys, as a provider does after their retention; keeps counts and messages. */
  public void forget() {
    send(HttpRequest.newBuilder(at("/stub/forget")).POST(BodyPublishers.noBody()));
  }

  /** Clears everything and closes hanging connections. */
  public void reset() {
    send(HttpRequest.newBuilder(at("/stub")).DELETE());
  }

  @Override
  public void close() {
    process.close();
    client.close();
  }

  private URI at(String path) {
    return URI.create(url + path);
  }

  private void put(String path, Object body) {
    String json = JSON.valueToTree(body).toString();
    send(HttpRequest.newBuilder(at(path)).PUT(BodyPublishers.ofString(json)));
  }

  private JsonNode get(String path) {
    try {
      return JSON.readTree(send(HttpRequest.newBuilder(at(path)).GET()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> answer =
          client.send(request.timeout(TIMEOUT).build(), BodyHandlers.ofString());
      if (answer.statusCode() == 400) {
        throw new IllegalArgumentException(answer.body().strip());
      }
      if (answer.statusCode() / 100 != 2) {
        throw new IllegalStateException(
            "the stub answered " + answer.statusCode() + ": " + answer.body().strip());
      }
      return answer.body();
    } catch (IOException e) {
      throw new UncheckedIOException("the stub at " + url + " does not answer", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the stub", e);
    }
  }

  /** URLEncoder encodes a space as a plus, which is a plus in a path. */
  private static String encode(String reference) {
    return URLEncoder.encode(reference, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
