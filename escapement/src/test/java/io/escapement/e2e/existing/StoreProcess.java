package io.escapement.e2e.existing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.embedded.JavaProcess;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * An instance of the application in the starter's acceptance/store. Its log stays in its target.
 */
final class StoreProcess implements AutoCloseable {
  static final Path SOURCES = Path.of("sdk/spring-boot-starter/acceptance/store");

  /** These appear when a garbage collection, a timer or another request has come first. */
  private static final String BY_CHANCE =
      "(jvm_gc_|kafka_|http_server_|spring_data_|spring_security_).*";

  final JavaProcess process;
  private final HttpClient http = HttpClient.newHttpClient();
  private String url;

  private StoreProcess(JavaProcess.Builder builder, String boot, String name) {
    // Verification finds classes that escapement-server lacks. It is slow, so one run has it.
    String verification =
        "-XX:%sBytecodeVerificationRemote"
            .formatted((boot + name).equals("boot3after") ? "+" : "-");
    process =
        builder
            .heap("400m")
            .moreOptions(
                "-Dspring.profiles.active=" + boot,
                "-Descapement.version=1",
                "-XX:+UnlockDiagnosticVMOptions",
                verification)
            .log(target(boot).resolve(name + ".log"))
            .start();
  }

  /** Without Escapement's jars, and without the code that uses them. */
  static StoreProcess before(String boot, Path scratch, List<String> arguments) throws IOException {
    Path code = Files.copy(target(boot).resolve("store.jar"), scratch.resolve(boot + ".jar"));
    try (FileSystem jar = FileSystems.newFileSystem(code)) {
      Files.delete(jar.getPath("com/example/store/Checkout.class"));
    }
    List<Path> jars = new ArrayList<>(List.of(code));
    Stream.of(
            Files.readString(target(boot).resolve("before.classpath"))
                .split(File.pathSeparator, -1))
        .map(Path::of)
        .forEach(jars::add);
    assertThat(jars).noneMatch(jar -> jar.getFileName().toString().startsWith("escapement"));
    return new StoreProcess(
        JavaProcess.on(jars, "com.example.store.Store", arguments.toArray()), boot, "before");
  }

  /** From the executable jar that Spring Boot's plugin has packed. */
  static StoreProcess after(String boot, List<String> arguments) {
    return new StoreProcess(
        JavaProcess.ofJar(target(boot).resolve("store-after.jar"), arguments.toArray()),
        boot,
        "after");
  }

  private static Path target(String boot) {
    return SOURCES.resolve(boot).resolve("target").toAbsolutePath();
  }

  /**
   * Uses the old features, and returns what must not change: choices, configurations, meters, a
   * row.
   */
  Set<String> observe() throws Exception {
    String customer = UUID.randomUUID().toString();
    assertThat(get("/purchase?id=" + post("/purchase?customer=" + customer)).toString())
        .contains(customer);
    await()
        .until(
            () ->
                get("/heard").toString().contains(customer)
                    && scrape().contains("spring_kafka_listener_seconds_count"));

    Set<String> facts = new TreeSet<>();
    facts.add("first row " + get("/purchase?id=1").required("placedAt"));
    get("/choices").properties().forEach(choice -> facts.add(choice.toString()));
    get("/actuator/conditions")
        .findPath("positiveMatches")
        .properties()
        .forEach(match -> facts.add(match.getKey()));
    for (String line : scrape().lines().filter(one -> !one.startsWith("#")).toList()) {
      String meter = line.substring(0, line.lastIndexOf(' '));
      if (!meter.matches(BY_CHANCE) || meter.startsWith("kafka_app_info")) {
        facts.add(meter);
      }
    }
    facts.removeIf(
        fact -> fact.startsWith("escapement_") || fact.startsWith("EscapementAutoConfiguration"));
    return facts;
  }

  JsonNode health() throws Exception {
    return get("/actuator/health").at("/components/escapement");
  }

  String detail(String name) throws Exception {
    return health().path("details").path(name).asText();
  }

  String scrape() throws Exception {
    return send(request("/actuator/prometheus"));
  }

  /** Each message has the form {@code |LEVEL|logger|trace|text}, with all its lines. */
  List<String> log() {
    return Stream.of(process.output().split("\n(?=\\|)", -1))
        .filter(one -> one.startsWith("|"))
        .toList();
  }

  long post(String path, String... headers) throws Exception {
    HttpRequest.Builder request = request(path).POST(HttpRequest.BodyPublishers.noBody());
    request.header(
        "Authorization",
        "Basic " + Base64.getEncoder().encodeToString("user:secret".getBytes(UTF_8)));
    return Long.parseLong(send(headers.length == 0 ? request : request.headers(headers)));
  }

  private JsonNode get(String path) throws Exception {
    return new ObjectMapper().readTree(send(request(path)));
  }

  private HttpRequest.Builder request(String path) {
    if (url == null) {
      url =
          process
              .awaitLine(line -> line.contains("Tomcat started on port"))
              .replaceFirst(".* port (\\d+).*", "http://127.0.0.1:$1");
      process.awaitLine(line -> line.contains("Started Store"));
    }
    return HttpRequest.newBuilder(URI.create(url + path));
  }

  private String send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
  }

  @Override
  public void close() {
    process.kill();
    http.close();
  }
}
