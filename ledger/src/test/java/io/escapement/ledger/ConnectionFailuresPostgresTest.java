package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.TestPorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each failure of a real server is named, is an outage or not, and shows no password. */
@Tag("long")
class ConnectionFailuresPostgresTest {

  private static final String SECRET = "hunter2";

  @TempDir private static Path files;
  private static TestCertificates tls;
  private static EmbeddedDatabase server;

  @BeforeAll
  static void startServer() throws IOException {
    tls = TestCertificates.create(files, "dns:localhost");
    String access =
        """
        hostssl all tls_only all trust
        host all tls_only,stranger all reject
        host all guarded all scram-sha-256
        host all all all trust
        """;
    Map<String, String> settings = new HashMap<>(tls.postgresSettings());
    settings.put("hba_file", Files.writeString(files.resolve("hba"), access).toString());
    server = MigratedServer.start(settings);
    server.execute(
        "postgres",
        """
        create role tls_only login; create role stranger login;
        create role guarded login password 'right'; create role plain login; create role locked;
        create role limited login connection limit 0""");
    server.createDatabase("closed");
    server.execute("postgres", "revoke connect on database closed from public");
  }

  @AfterAll
  static void stopServer() throws IOException {
    server.close();
  }

  @Test
  void certificates() throws SQLException {
    String named = url().replace("127.0.0.1", "localhost");
    Connections.connect(login(named + "&" + tls.urlParameters(), "plain")).close();
    mistake(login(url() + "&" + tls.urlParameters(), "plain"))
        .contains("certificate", "is not for this host name");
    mistake(login(named + "&sslmode=verify-ca&sslrootcert=" + files.resolve("absent"), "plain"))
        .contains("absent", "set sslrootcert");
    String javasAuthorities = "&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory";
    mistake(login(named + "&sslmode=verify-full" + javasAuthorities, "plain"))
        .contains("is not trusted", "set sslrootcert");
  }

  @Test
  void logins() {
    mistake(LedgerConfig.of(url(), "guarded", SECRET)).contains("correct the user or the password");
    mistake(login(url(), "guarded")).startsWith("ledger.password: ").contains("none is set");
    mistake(login(url(), "stranger")).contains("pg_hba.conf").doesNotContain("password");
    mistake(login(url() + "&sslmode=disable", "tls_only")).contains("pg_hba.conf", "sslmode");
    mistake(login(url(), "locked")).contains("not permitted to log in").doesNotContain("password");
    mistake(login(url(), "nobody")).contains("does not exist").doesNotContain("password");
    mistake(login(url(), "plain")).endsWith("grant escapement_reader to \"plain\"");
    mistake(login(server.jdbcUrl("closed"), "plain"))
        .endsWith("grant connect on database \"closed\" to \"plain\"");
    outage(login(url(), "limited")).contains("no free connection").doesNotContain("start it");
  }

  @Test
  void addresses() throws IOException {
    String here = "127.0.0.1:" + server.port();
    String readOnly = "?targetServerType=primary&options=-c%20default_transaction_read_only=on";
    outage(login("jdbc:postgresql://" + here + "," + here + "/postgres" + readOnly, "plain"))
        .contains("is the primary")
        .doesNotContain("start it");
    outage(login("jdbc:postgresql://db.invalid/x", "plain"))
        .contains("db.invalid can't be resolved")
        .doesNotContain("start it");
    String address;
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      address = "jdbc:postgresql://127.0.0.1:" + silent.getLocalPort() + "/x";
      outage(login(address + "?sslResponseTimeout=200&socketTimeout=1", "plain"))
          .contains("does not answer", "firewall")
          .doesNotContain("start it");
    }
    outage(login(address, "plain")).endsWith("start it or correct the address");
  }

  @Test
  void pgBouncer() throws IOException, SQLException {
    int closedPort = TestPorts.free();
    try (TestPgBouncer pooler =
        TestPgBouncer.builder()
            .database("up", "host=127.0.0.1 dbname=postgres port=" + server.port())
            .database("down", "host=127.0.0.1 port=" + closedPort)
            .login("plain", "right")
            .set("client_login_timeout", "2")
            .set("max_client_conn", "2")
            .start()) {
      LedgerConfig up = LedgerConfig.of(pooler.jdbcUrl("up"), "plain", "right");
      mistake(up.withUrl(up.url() + "?sslmode=require")).contains("offers no TLS");
      mistake(LedgerConfig.of(up.url(), "plain", SECRET)).contains("the password");
      mistake(up.withUrl(pooler.jdbcUrl("other"))).contains("no such database", "[databases]");
      mistake(up.withUrl(up.url() + "?currentSchema=x")).contains("unsupported startup parameter");
      outage(up.withUrl(pooler.jdbcUrl("down"))).contains("pooler", "no connection to PostgreSQL");
      try (Connection one = Connections.connect(up);
          Connection two = Connections.connect(up)) {
        outage(up).contains("no free connection", "max_client_conn");
        assertThat(one.isValid(60) && two.isValid(60)).isTrue();
      }
    }
  }

  private static String url() {
    return server.jdbcUrl("postgres") + "?sslpassword=" + SECRET;
  }

  private static LedgerConfig login(String url, String user) {
    Duration patient = Duration.ofSeconds(60);
    return new LedgerConfig(url, user, "", 1, patient, patient, patient);
  }

  private static AbstractStringAssert<?> mistake(LedgerConfig config) {
    return failure(config, false).doesNotContain("start it", "does not answer");
  }

  private static AbstractStringAssert<?> outage(LedgerConfig config) {
    return failure(config, true);
  }

  private static AbstractStringAssert<?> failure(LedgerConfig config, boolean outage) {
    LedgerUnavailableException failure =
        catchThrowableOfType(
            LedgerUnavailableException.class, () -> new Ledger(config, Role.READER).close());
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    assertThat(trace + " " + config).doesNotContain(SECRET);
    assertThat(ConnectionFailures.isOutage(failure)).as("outage: %s", trace).isEqualTo(outage);
    return assertThat(failure.getMessage()).doesNotContain("\n");
  }
}
