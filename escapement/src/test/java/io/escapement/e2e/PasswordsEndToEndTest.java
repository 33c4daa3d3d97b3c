package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Distribution.Result;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nothing that a command prints or serves has a password. All of them begin with "hunter". */
@Tag("long")
@Order(3)
class PasswordsEndToEndTest {

  private static final String JAAS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=me password=";

  private static TestServers servers;

  @TempDir private Path scratch;

  @BeforeAll
  static void startServers() throws Exception {
    servers = TestServers.start();
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  @Test
  void argumentsThatAreRefused() throws Exception {
    Distribution escapement = servers.slim(scratch);
    for (List<String> arguments :
        List.of(
            List.of("--leger-password", "hunter1"),
            List.of("--config", "--ledger-password=hunter1"),
            List.of("--set", "ledger.password hunter1"),
            List.of("jdbc:postgresql://db/x?password=hunter1", "--verbose"),
            List.of("--ledger-url", "jdbc:postgresql://me:hunter1@db/x"))) {
      Result result = escapement.call("-v", "doctor", arguments.get(0), arguments.get(1));
      assertThat(result.exit()).as(result.toString()).isEqualTo(2);
      assertThat(result.toString()).contains("\tat ").doesNotContain("hunter");
    }
  }

  @Test
  void commandsThatFailAndAServerWhoseLoginIsTakenAway() throws Exception {
    String login = servers.name() + "_secretive";
    servers.createLogin(login, "hunter1", "createrole");
    String url = servers.jdbcUrl();
    url += (url.contains("?") ? "&" : "?") + "password=hunter1&sslpassword=hunter2";
    Distribution escapement =
        servers
            .slim(scratch)
            .with("ESCAPEMENT_LEDGER_URL", url)
            .with("ESCAPEMENT_LEDGER_DIRECT_URL", url)
            .with("ESCAPEMENT_LEDGER_USER", login)
            .with("ESCAPEMENT_LEDGER_PASSWORD", "hunter3")
            .with("ESCAPEMENT_KAFKA_SASL_JAAS_CONFIG", JAAS + "\"hunter4\";")
            .with("ESCAPEMENT_HTTP_LISTEN", "127.0.0.1:0")
            .with("ESCAPEMENT_CONSOLE_LISTEN", "127.0.0.1:0");
    assertThat(failure(escapement, "migrate")).contains("must own the database");

    servers.execute("alter role " + login + " superuser");
    assertThat(shown(escapement.call("migrate", "-v").toString())).contains("migrations applied");
    // Flyway itself fails.
    String negate =
        "update escapement.flyway_schema_history set checksum = -checksum where version = '1'";
    servers.execute(negate);
    assertThat(failure(escapement, "migrate")).contains("V1__tables.sql", "Flyway");
    servers.execute(negate);
    try (PartProcess server =
        PartProcess.start(escapement, "console: ", "server", "-v", "--without=views")) {
      await().untilAsserted(() -> assertThat(page(server, "health", "/health")).contains("LEADER"));
      servers.execute("alter role " + login + " password 'another'");
      servers.execute(
          "select pg_terminate_backend(pid) from pg_stat_activity where usename = '" + login + "'");
      await().until(() -> page(server, "health", "/health").contains("rejects the login"));
      await()
          .until(() -> page(server, "console", "/").matches("(?s).*(rejects|does not answer).*"));
      assertThat(shown(server.stop().toString())).contains("settings: ");
    }

    assertThat(failure(escapement, "migrate")).contains("rejects the login");
    for (String command : List.of("doctor", "status", "relay", "console")) {
      assertThat(failure(escapement, command)).contains("rejects the login");
    }
  }

  private static String failure(Distribution escapement, String command) throws Exception {
    Result result = escapement.call(command, "-v");
    assertThat(result.exit()).as(result.toString()).isPositive();
    return shown(result.toString());
  }

  private static String page(PartProcess server, String name, String path) throws Exception {
    Matcher address = Pattern.compile(name + ": (http://[\\d.:]+)").matcher(server.said());
    assertThat(address.find()).as(server.said()).isTrue();
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(address.group(1) + path)).build();
      return shown(client.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
  }

  private static String shown(String text) {
    assertThat(text).doesNotContain("hunter");
    return text;
  }
}
