package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Outcome;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.console.Browser;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.clients.KcatClient;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.GuidePage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The tests are steps on one data directory, because each start takes long. Run the whole class.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
@Order(1)
class UpEndToEndTest {

  private static final String READY = "Ctrl-C stops it.";

  private static final String INVOICE = "demo.invoice.issue";
  private static final int KAFKA_PORT = TestPorts.free();

  /** No dispatcher serves their queue. */
  private static final String INVOICES_OF_THE_OPERATORS_GUIDE =
      """
      set search_path = escapement;
      select define_kind('invoice.send', 'invoices');
      select submit('/shop', 'invoice.send/17', 'acme', 'invoice.send', '{}', p_due => now() + '1 day');
      select submit('/shop', 'invoice.send/18', 'acme', 'invoice.send', '{}');
      select worker_fail(token, 'no billing address', p_retry => false) from worker_fetch('me', 'invoices');
      select worker_fetch('me', 'invoices', p_stop => true)""";

  @TempDir private static Path scratch;
  private static Distribution escapement;
  private static Path events;
  private static PartProcess withSample;
  private static PartProcess afterKill;

  @AfterAll
  static void killWhatRuns() throws Exception {
    CloseAll.of(withSample, afterKill);
  }

  @Test
  @Order(1)
  void aNewInstallationIsWellAndStopsQuietly() throws Exception {
    escapement = Distribution.full(scratch);
    events =
        Files.writeString(
            scratch.resolve("events.jsonl"),
            "{\"specversion\":\"1.0\",\"source\":\"/me\",\"id\":\"1\",\"tenant\":\"north\","
                + "\"type\":\"demo.invoice.issue\"}\n");
    try (PartProcess up = up()) {
      assertDecided(submit(up, events), 0, "accepted");
      Result status = escapement.run("status", "--ledger-url=" + jdbcUrl(up));
      assertThat(status.exit()).as(status.toString()).isZero();
      assertThat(status.out()).startsWith("All is well.").contains("(whole ledger)", "lateness: ");
      // The stub provider answers the demo's channel.
      String ledger = jdbcUrl(up);
      count(ledger, "escapement.enqueue('/me', 'call', 'demo.webhook.send', '{}', 'north')");
      String call = "escapement.requests where event_id = 'call' and state = 'DONE'";
      await().until(() -> count(ledger, call) == 1);
      Result stopped = up.stop();
      assertThat(stopped.exit()).isZero();
      assertThat(stopped.err()).isEmpty();
    }
  }

  @Test
  @Order(2)
  void itFindsItsDataAgainAndAddsSampleTraffic() throws Exception {
    withSample =
        PartProcess.start(
            escapement,
            "}",
            "up",
            "--json",
            "--sample",
            "--data-dir=data",
            "--up-postgres-port=0",
            "--up-kafka-port=" + KAFKA_PORT);
    assertThat(withSample.said()).hasLineCount(1);
    JsonNode addresses = new ObjectMapper().readTree(withSample.said());
    assertThat(addresses.fieldNames())
        .toIterable()
        .containsExactly(
            "ledgerUrl", "ledgerUser", "bootstrapServers", "topicsPrefix", "console", "metrics");
    String kafka = "--kafka-bootstrap-servers=" + addresses.get("bootstrapServers").asText();
    assertDecided(escapement.call("submit", events.toString(), kafka), 0, "replay");
    // A timer, a failed attempt and a follower, from requests that came through Kafka.
    String ledger = addresses.get("ledgerUrl").asText();
    String ofSample = "escapement.requests where namespace like '/demo/%' and ";
    await().until(() -> count(ledger, ofSample + "due_at > now() + '1 hour'") > 0);
    await().until(() -> count(ledger, ofSample + "outcome = 'FAILED'") > 0);
    await().until(() -> count(ledger, "escapement.blocked_keys") > 0);
    assertThat(count(ledger, "escapement.schedules")).isEqualTo(2);
  }

  @Test
  @Order(3)
  void theMetricsHaveTheirDocumentedLabels() throws Exception {
    String metrics = new ObjectMapper().readTree(withSample.said()).get("metrics").asText();
    MetricsDocsTest.assertDocumented(
        await()
            .until(
                () -> MonitoringEndToEndTest.get(metrics).body(),
                scrape -> scrape.contains("escapement_oldest_due_seconds{")));
  }

  @Test
  @Order(3)
  void aTenantsFailedTaskIsFoundReadAndRetriedInTheConsole() throws Exception {
    try (Browser browser = Browser.start(false)) {
      String console = new ObjectMapper().readTree(withSample.said()).get("console").asText();
      await()
          .pollInterval(Duration.ofSeconds(1))
          .until(
              () ->
                  browser
                      .open(console + "/tasks?state=quarantined")
                      .text("main")
                      .contains("payment-"));
      String tenant = browser.text("td[data-label=Tenant]");

      browser.open(console).submit("nav a[href='/tasks']");
      browser.type("[name=tenant]", tenant).submit(".fields button");
      browser.submit(".tabs a[href*='state=quarantined']");
      assertThat(browser.text("tbody")).contains("IllegalStateException: could not capture");
      browser.submit("td.request a").click(".attempts summary");
      assertThat(browser.text(".attempts pre").lines())
          .contains("caused by java.net.ConnectException: Connection refused");

      browser.submit("[value=RETRY]").type("[name=reason]", "the issuer is back");
      browser.submit("main button");
      // The page refreshes itself.
      await().until(() -> browser.text(".task .state").equals("Done"));
      assertThat(browser.text(".history")).contains("Retried", "the issuer is back");
    }
  }

  /** The broker and all parts are killed while requests are on their way, and more come. */
  @Test
  @Order(4)
  void everyRequestOfAClientGetsItsAnswerAlthoughEverythingIsKilled() throws Exception {
    List<CompletableFuture<Receipt>> answers = new ArrayList<>();
    EscapementClient client =
        EscapementClient.create(
            ClientConfig.of("127.0.0.1:" + KAFKA_PORT)
                .withTenant("north")
                .withDeadline(Duration.ofMinutes(3)));
    Request done = Request.of(INVOICE).id("done");
    try (client) {
      Outcome outcome = client.run(done, Duration.ofMinutes(1)).join();
      assertThat(outcome.receipt()).isInstanceOf(Receipt.Accepted.class);
      assertThat(outcome.state()).isEqualTo(Outcome.State.DONE);
      assertThat(client.submit(done).join()).isInstanceOf(Receipt.Replay.class);
      assertThat(client.submit(done.tenant("south")).join()).isInstanceOf(Receipt.Conflict.class);
      assertThat(client.submit(Request.of("undefined")).join())
          .isInstanceOfSatisfying(
              Receipt.Invalid.class, invalid -> assertThat(invalid.reason()).startsWith("type"));

      for (int i = 0; i < 500; i++) {
        answers.add(client.submit(Request.of(INVOICE).data("{}")));
      }
      withSample.kill();
      // The database has outlived the kill; it is stopped before the next one starts.
      CompletableFuture<PartProcess> restarted = CompletableFuture.supplyAsync(() -> up());
      // Kafka's producer forgets topics while no broker answers.
      await()
          .forever()
          .until(() -> answers.add(client.submit(Request.of(INVOICE))) && restarted.isDone());
      afterKill = restarted.join();
      for (CompletableFuture<Receipt> answer : answers) {
        assertThat(answer.join()).isInstanceOf(Receipt.Accepted.class);
      }
    }
    assertThatIllegalStateException().isThrownBy(() -> client.submit(done));
  }

  @Test
  @Order(5)
  void afterTheKillItHasItsDataWithoutTheSample() throws Exception {
    String ledger = jdbcUrl(afterKill);
    assertDecided(submit(afterKill, events), 0, "replay");
    assertDecided(
        submit(afterKill, Files.writeString(scratch.resolve("bad.jsonl"), "no JSON\n"), "--raw"),
        1,
        "invalid");
    assertThat(count(ledger, "escapement.schedules")).isZero();
    assertThat(count(ledger, "escapement.requests where due_at > now() + '1 hour'")).isZero();
    Result audit = escapement.call("audit", "--ledger-url=" + ledger);
    assertThat(audit.exit()).as(audit.out()).isZero();
    Result shown = escapement.call("show", "/me", "1", "--ledger-url=" + ledger);
    assertThat(shown.exit()).as(shown.err()).isZero();
    assertThat(shown.out()).contains("ACCEPTED", "kind demo.invoice.issue, tenant north");
    Result unknown = escapement.call("show", "/me", "2", "--ledger-url=" + ledger);
    assertThat(unknown.exit()).isEqualTo(1);
    assertThat(unknown.out()).startsWith("the ledger does not know 2 from /me: ");
    // A killed broker may lose a transaction marker. The relay and the views recover, and warn.
    assertThat(afterKill.logged().lines())
        .filteredOn(line -> !line.contains("Kafka has lost a transaction marker"))
        .isEmpty();
  }

  @Test
  @Order(6)
  void theCommandsOfTheGuidesPrintWhatTheyShow() throws Exception {
    String ledger = jdbcUrl(afterKill);
    try (Connection connection = DriverManager.getConnection(ledger, "postgres", "");
        Statement statement = connection.createStatement()) {
      statement.execute(INVOICES_OF_THE_OPERATORS_GUIDE);
    }
    String brokers = "127.0.0.1:" + KAFKA_PORT;
    GuideCommands commands =
        new GuideCommands(
            Distribution.slim(scratch)
                .with("ESCAPEMENT_LEDGER_URL", ledger)
                .with("ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS", brokers)
                .with("APPLICATION_PASSWORD", "secret"),
            new KcatClient(brokers, scratch),
            scratch);
    for (GuidePage page : GuidePage.all()) {
      commands.run(page);
    }
    String replaced = "escapement.requests where subject like '%/call-17' and outcome = 'REPLACED'";
    await().until(() -> count(ledger, replaced) == 1);
    await()
        .until(
            () ->
                count(ledger, "escapement.requests where event_id = 'first' and state = 'DONE'")
                    == 1);
  }

  @Test
  @Order(7)
  void itKeepsItsDirectoryToItselfUntilItIsStopped() throws Exception {
    // If an earlier step has failed, the directory is free, and this up would run for ever.
    assertThat(afterKill).as("the process of the earlier steps").isNotNull();
    Result second =
        escapement.run("up", "--data-dir=data", "--up-postgres-port=0", "--up-kafka-port=0");
    assertThat(second.exit()).isEqualTo(1);
    assertThat(second.err())
        .isEqualTo(
            "escapement: data.dir: %s is in use by process %d; stop that process, or choose another directory with --data-dir\n"
                .formatted(scratch.resolve("data"), afterKill.pid()));

    String logged = afterKill.logged();
    Result stopped = afterKill.stop();
    assertThat(stopped.exit()).isZero();
    assertThat(stopped.err()).isEqualTo(logged);
    assertThat(stopped.out()).contains("finishing running tasks", "the data is in");
  }

  /** A terminal sends the signal to the children too. A very slow test lets the start succeed. */
  @Test
  @Order(99)
  void ctrlCDuringTheStartIsNoError() throws Exception {
    Distribution.Started up =
        escapement.start("up", "--no-kafka", "--data-dir=interrupted", "--up-postgres-port=0");
    await().until(() -> createsDatabaseFiles(up) || up.read().out().contains("migrating"));
    up.process().toHandle().destroy();
    up.process().children().forEach(ProcessHandle::destroy);

    up.process().waitFor();
    assertThat(up.read().err()).isEmpty();
    assertThat(up.read().exit()).isIn(130, 0);
  }

  private static boolean createsDatabaseFiles(Distribution.Started up) {
    return up.process()
        .children()
        .anyMatch(child -> child.info().command().orElse("").endsWith("/initdb"));
  }

  private static PartProcess up() {
    try {
      return PartProcess.start(
          escapement,
          READY,
          "up",
          "--data-dir=data",
          "--up-postgres-port=0",
          "--up-kafka-port=" + KAFKA_PORT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Result submit(PartProcess up, Path file, String... more) throws Exception {
    String[] arguments = new String[3 + more.length];
    arguments[0] = "submit";
    arguments[1] = file.toString();
    arguments[2] = "--kafka-bootstrap-servers=" + find(up, "Kafka\\s+(\\S+)");
    System.arraycopy(more, 0, arguments, 3, more.length);
    return escapement.call(arguments);
  }

  private static void assertDecided(Result submitted, int exit, String decision) {
    assertThat(submitted.exit()).as(submitted.toString()).isEqualTo(exit);
    assertThat(submitted.out()).contains("sent 1 records").containsPattern(decision + "\\s+1");
  }

  private static long count(String ledger, String rows) throws SQLException {
    try (Connection connection = DriverManager.getConnection(ledger, "postgres", "");
        Statement statement = connection.createStatement();
        ResultSet count = statement.executeQuery("select count(*) from " + rows)) {
      count.next();
      return count.getLong(1);
    }
  }

  private static String jdbcUrl(PartProcess up) throws Exception {
    return find(up, "PostgreSQL\\s+(\\S+)");
  }

  private static String find(PartProcess up, String pattern) throws Exception {
    Matcher found =
        Pattern.compile(pattern).matcher(up.said().substring(up.said().indexOf(" is up")));
    assertThat(found.find()).as(up.said()).isTrue();
    return found.group(1);
  }
}
