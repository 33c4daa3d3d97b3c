package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.AwaitDefaults;
import io.escapement.ledger.KindDefinition;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a supervisor learns of a part over HTTP. */
@Tag("long")
@Order(5)
class MonitoringEndToEndTest {

  private static final Pattern ADDRESS = Pattern.compile("metrics and health: (http://\\S+)");

  @TempDir private static Path data;
  private static TestServers servers;

  @TempDir private Path scratch;

  @BeforeAll
  static void startServers() throws Exception {
    servers = TestServers.start();
    assertThat(servers.slim(data).call("migrate").exit()).isZero();
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  @Test
  void aPartAnswersWhileItRunsAndNotWhenItHangsOrHasStopped() throws Exception {
    Distribution escapement = servers.slim(scratch).with("ESCAPEMENT_HTTP_LISTEN", "127.0.0.1:0");
    try (PartProcess ingest = PartProcess.start(escapement, "metrics and health", "ingest")) {
      String address = address(ingest);
      assertThat(get(address + "/health/live").statusCode()).isEqualTo(200);
      assertThat(get(address + "/metrics").body())
          .contains("escapement_info{", "escapement_ledger_call_seconds_bucket{", "jvm_memory")
          .contains("\nkafka_consumer_")
          .doesNotContainPattern("\nkafka_[^\n]*topic="); // tenants may have topics of their own
      assertThat(get(address + "/health").body())
          .startsWith("{\"state\":\"running\",\"parts\":{\"ingest\":{\"state\":\"RUNNING\"");
      assertThat(get(address + "/nothing").statusCode()).isEqualTo(404);
      Result healthy = healthcheck(escapement, address);
      assertThat(healthy.out()).isEqualTo("running\n");
      assertThat(healthy.exit()).isZero();

      signal(ingest, "STOP");
      assertThat(healthcheck(escapement, address).exit()).isEqualTo(1);
      signal(ingest, "CONT");
      assertThat(healthcheck(escapement, address).exit()).isZero();
      assertThat(ingest.stop().exit()).isZero();
      assertThat(healthcheck(escapement, address).out()).contains("nothing answers at 127.0.0.1:");
    }
  }

  @Test
  void aPartIsAliveWhileItEndsWhatItHasInHand() throws Exception {
    Path begun = scratch.resolve("begun");
    try (Pipeline pipeline = Pipeline.create(servers, "health", scratch)) {
      pipeline.startInThisJvm(Assembly::startIngest);
      pipeline.operate(
          ledger -> ledger.defineKind(KindDefinition.local(StuckHandler.KIND), "test"));
      try (PartProcess dispatcher = pipeline.dispatcher()) {
        String address = address(dispatcher);
        pipeline.send(Event.of("stuck", "north", StuckHandler.KIND).about(begun.toString()));
        await().until(() -> Files.exists(begun));
        dispatcher.signal();
        await().until(() -> get(address + "/health/live").body().equals("stopping\n"));
        assertThat(get(address + "/health/ready").statusCode()).isEqualTo(503);
        assertThat(dispatcher.stop().exit()).isIn(0, 130);
      }
    }
  }

  @Test
  void anAddressThatIsTakenIsRefusedUnlessItIsTheDefault() throws Exception {
    Distribution escapement = servers.slim(scratch);
    try (PartProcess first = PartProcess.start(escapement, "metrics and health", "ingest");
        PartProcess second = PartProcess.start(escapement, "metrics and health", "ingest")) {
      assertThat(address(second)).isNotEqualTo(address(first));
      PartProcess other = address(second).endsWith(":9464") ? first : second;
      String taken = address(other).replace("http://", "");
      Result refused = escapement.call("ingest", "--http-listen=" + taken);
      assertThat(refused.exit()).isEqualTo(1);
      assertThat(refused.err())
          .startsWith("escapement: http.listen is " + taken + ": ")
          .hasLineCount(1);
    }
  }

  static String address(PartProcess part) throws IOException {
    await().until(() -> ADDRESS.matcher(part.said()).find());
    Matcher printed = ADDRESS.matcher(part.said());
    assertThat(printed.find()).isTrue();
    return printed.group(1);
  }

  static HttpResponse<String> get(String address) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(address)).timeout(Duration.ofSeconds(10)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static void signal(PartProcess part, String name) throws Exception {
    assertThat(new ProcessBuilder("kill", "-" + name, "" + part.pid()).start().waitFor()).isZero();
  }

  private static Result healthcheck(Distribution escapement, String address) throws Exception {
    Distribution.Started check =
        escapement.start(
            escapement.home().resolve("bin/healthcheck"), address.replace("http://", ""));
    assertThat(check.process().waitFor(AwaitDefaults.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();
    return check.read();
  }
}
