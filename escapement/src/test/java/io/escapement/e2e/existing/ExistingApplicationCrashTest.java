package io.escapement.e2e.existing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CloseAll;
import io.escapement.e2e.Distribution;
import io.escapement.embedded.JavaProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Follows docs/start/existing.md with an application that has a past. Its builds for Spring Boot
 * 3.5 and 4 share a database, as instances do. DocsTest compares the guide's code with theirs.
 */
@Tag("long")
@Isolated("Its JVMs keep two cores busy; beside other classes, their starts take minutes")
class ExistingApplicationCrashTest {
  private static final Path GUIDE = Path.of("../docs/start/existing.md");

  private record Past(Set<String> facts, List<String> log) {}

  @TempDir Path scratch;
  private SecuredServers servers;
  private OutsideWorld outside;
  private final List<String> arguments = new ArrayList<>();
  private final Map<String, Past> pasts = new HashMap<>();
  private List<String> lackOfRights = List.of();
  private final List<Long> checkouts = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    CloseAll.of(outside, servers);
  }

  @Test
  void escapementIsAddedChangesNothingElseAndFailsOver() throws Exception {
    servers = SecuredServers.start(scratch);
    outside = new OutsideWorld();
    arguments.addAll(
        List.of(
            "--store.database=" + servers.url(),
            "--store.brokers=SASL_SSL://" + servers.securedBrokers(),
            "--store.tls=" + servers.tls(),
            "--store.web=" + outside.url()));
    for (String boot : List.of("boot4", "boot3")) {
      try (StoreProcess old = StoreProcess.before(boot, scratch, arguments)) {
        pasts.put(boot, new Past(old.observe(), old.log()));
        old.process.stop();
      }
    }
    assertThat(pasts.get("boot4").facts().toString())
        .contains("tomcat.jdbc", "Jackson3", "JdkClient", "kafka_app_info");
    followTheGuide();
    servers.database().execute("postgres", "revoke escapement_ingest, escapement_relay from store");

    try (StoreProcess first = StoreProcess.after("boot4", arguments)) {
      withoutItsRightsTheServerSaysSoAndRecovers(first);
      assertHealthyAndUnchanged(first, "boot4", "LEADER");
      assertOneTrace(first);
      try (StoreProcess second = StoreProcess.after("boot3", arguments)) {
        assertHealthyAndUnchanged(second, "boot3", "STANDBY");
        for (int i = 0; i < 20; i++) {
          checkouts.add(first.post("/checkout?customer=last"));
        }
        first.process.kill();
        await().until(() -> second.detail("relay").equals("LEADER"));
        assertOneTrace(second);
        assertEachCheckoutIsDoneOnce();
        theWebServerStopsWhileAHandlerFinishes(second);
      }
    }
  }

  private void followTheGuide() throws Exception {
    List<String> guide = Files.readAllLines(GUIDE).stream().map(String::strip).toList();
    assertThat(guide).filteredOn(line -> line.matches("## \\d.*")).hasSizeBetween(1, 5);
    String admin =
        String.join(
                "\n",
                guide.stream().filter(line -> line.matches("(ledger|kafka)\\.\\S+=.*")).toList())
            .replace("db.example.com", "127.0.0.1:" + servers.database().port())
            .replace("kafka.example.com:9092", servers.broker().bootstrapServers());
    Path file = Files.writeString(scratch.resolve("admin.properties"), admin);
    String command =
        guide.stream()
            .filter(line -> line.startsWith("escapement setup"))
            .findFirst()
            .orElseThrow();
    Distribution.Result setup =
        Distribution.slim(scratch)
            .call(
                Stream.of(command.split(" ", -1))
                    .skip(1)
                    .map(word -> word.replace("admin.properties", file.toString()))
                    .toArray(String[]::new));
    assertThat(setup.exit()).as(setup.err()).isZero();

    List<String> properties =
        guide.stream().filter(line -> line.matches("escapement\\.\\S+=.*")).toList();
    assertThat(properties)
        .containsAll(setup.out().lines().filter(line -> line.matches("\\w.*")).toList());
    properties.forEach(
        line -> arguments.add("--" + line.replace("https://warehouse.example.com", outside.url())));
  }

  private void withoutItsRightsTheServerSaysSoAndRecovers(StoreProcess denied) throws Exception {
    checkouts.add(denied.post("/checkout?customer=early"));
    await().until(() -> denied.detail("noServer").startsWith("no ingest and no relay"));
    await()
        .until(
            () -> denied.log().stream().anyMatch(line -> line.matches("(?s).WARN.*no ingest.*")));
    assertThat(denied.health().toString())
        .contains("DOWN", "FAILED", "escapement_ingest", "--with-server");

    servers.database().execute("postgres", "grant escapement_ingest to store");
    await().until(() -> denied.detail("ingest").equals("RUNNING"));
    servers.database().execute("postgres", "grant escapement_relay to store");
    await().until(() -> denied.detail("relay").equals("LEADER"));
    lackOfRights =
        denied.log().stream()
            .filter(one -> one.matches("(?s).WARN.*(lacks the role|no ingest|no relay).*"))
            .toList();
  }

  private void assertHealthyAndUnchanged(StoreProcess store, String boot, String relay)
      throws Exception {
    await()
        .failFast(() -> assertThat(store.health().toString()).doesNotContain("FAILED"))
        .untilAsserted(
            () -> {
              assertThat(
                      List.of(store.detail("state"), store.detail("ingest"), store.detail("relay")))
                  .containsExactly("RUNNING", "RUNNING", relay);
              assertThat(store.detail("slots")).isNotEqualTo("0");
            });
    if (relay.equals("LEADER")) {
      await()
          .until(
              () ->
                  servers.number(
                          "select count(*) from pg_stat_replication where state = 'streaming'")
                      == 1);
    }
    Past past = pasts.get(boot);
    Set<String> facts = store.observe();
    assertThat(facts).filteredOn(fact -> !past.facts().contains(fact)).as("new").isEmpty();
    assertThat(past.facts()).filteredOn(fact -> !facts.contains(fact)).as("gone").isEmpty();
    assertThat(store.scrape())
        .contains("escapement_dispatcher_", "escapement_ingest_", "escapement_relay_");
    assertThat(store.health().toString()).contains("\"UP\"").doesNotContain("noServer");
    assertThat(servers.number("select count(*) from pg_tables where tablename = 'purchase'"))
        .isOne();

    List<String> added =
        added(past.log(), store.log().stream().filter(one -> !lackOfRights.contains(one)).toList());
    System.out.println(boot + " logs in addition:\n" + String.join("\n", added));
    assertThat(added)
        .allMatch(message -> message.startsWith("|INFO|"))
        .anyMatch(message -> message.contains("relay runs"));
    assertThat(added.stream().flatMap(String::lines)).hasSizeBetween(1, 20);
    assertThat(store.log())
        .as("the application's own clients")
        .anyMatch(message -> message.contains("ConsumerConfig values"));
  }

  /** Leaves out the application's own messages: those that it had before, and those that vary. */
  private static List<String> added(List<String> before, List<String> after) {
    List<String> known =
        new ArrayList<>(before.stream().map(ExistingApplicationCrashTest::origin).toList());
    return after.stream()
        .filter(
            message ->
                !message.matches(
                    "(?s)\\|INFO\\|(org.flywaydb|com.example|.*clientId=(consumer-boot|store-producer)).*"))
        .filter(message -> !known.remove(origin(message)) || message.contains("clientId="))
        .toList();
  }

  private static String origin(String message) {
    return message.replaceFirst("(?s)(\\|\\w+\\|[^|]*).*", "$1");
  }

  private void assertOneTrace(StoreProcess store) throws Exception {
    String trace = UUID.randomUUID().toString().replace("-", "");
    long id =
        store.post(
            "/checkout?customer=anna", "traceparent", "00-" + trace + "-00000000000000aa-01");
    checkouts.add(id);
    store.process.awaitLine(line -> line.endsWith("|" + trace + "|confirming for anna"));
    await()
        .untilAsserted(
            () ->
                assertThat(outside.shipments)
                    .anySatisfy(
                        call -> {
                          assertThat(call.body()).isEqualTo(shipment(id));
                          assertThat(call.traceparent()).contains(trace);
                          assertThat(outside.pathTo(call.traceparent()))
                              .containsSubsequence(
                                  "http post /checkout", "purchase.confirm", "purchase.ship");
                        }));
  }

  private void assertEachCheckoutIsDoneOnce() {
    await()
        .until(
            () ->
                servers.number("select count(*) from escapement.task where state = 'DONE'")
                    == 2L * checkouts.size());
    assertThat(servers.number("select count(*) from public.purchase where confirmations = 1"))
        .isEqualTo(checkouts.size());
    assertThat(outside.shipments)
        .extracting(OutsideWorld.Shipment::body)
        .containsAll(checkouts.stream().map(ExistingApplicationCrashTest::shipment).toList());
    assertThat(servers.number("select count(*) from escapement.audit()")).isZero();
  }

  private static String shipment(long id) {
    return "{\"id\":" + id + "}";
  }

  private void theWebServerStopsWhileAHandlerFinishes(StoreProcess store) throws Exception {
    try (Connection holder = DriverManager.getConnection(servers.url(), "postgres", "");
        Statement statement = holder.createStatement()) {
      holder.setAutoCommit(false);
      statement.execute("select from public.purchase where id = 1 for update");
      servers
          .database()
          .execute(
              SecuredServers.DATABASE,
              "select escapement.enqueue('/store', 'held', 'purchase.confirm', '{\"id\": 1}', 'default')");
      store.process.awaitLine(line -> line.endsWith("confirming for null"));
      JavaProcess.signal("TERM", store.process.pid());
      store.process.awaitLine(line -> line.contains("Graceful shutdown complete"));
    }
    store.process.awaitExit();
    assertThat(servers.number("select confirmations from public.purchase where id = 1")).isOne();
    assertThat(store.process.output())
        .doesNotContain("purchase.confirm: task", "drain limit", "net.jpountz");
    assertThat(
            servers.number(
                "select count(*) from escapement.processes where pid = " + store.process.pid()))
        .isZero();
  }
}
