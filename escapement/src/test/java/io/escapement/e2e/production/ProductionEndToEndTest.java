package io.escapement.e2e.production;

import static io.escapement.e2e.production.PostgresServer.DATABASE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CloseAll;
import io.escapement.e2e.TopicReader;
import io.escapement.e2e.production.Installation.Access;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TopicNames;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Servers fail under load. One installation lives through all scenarios, as it would at a company;
 * after a failed scenario, the next gets a new one. Each also runs alone. The logs stay in {@code
 * target/production}.
 */
@Tag("production")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ProductionEndToEndTest {

  private static final long SEED = Long.getLong("production.seed", new Random().nextLong());

  @TempDir private static Path data;
  private static Path logs;
  private static TestCertificates tls;
  private static ThreeBrokers brokers;
  private static int installations;
  private static Installation installation;
  private static Fleet fleet;

  private Trial trial;
  private List<String> earlierDenials;
  private boolean reusable;

  @BeforeAll
  static void startBrokers() throws Exception {
    logs = Files.createDirectories(Path.of("target/production").toAbsolutePath());
    logs = Files.createTempDirectory(logs, "run-");
    System.out.printf("-Dproduction.seed=%d; the logs are in %s%n", SEED, logs);
    // PostgreSQL may run as another user.
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx--x--x"));
    tls = TestCertificates.create(data);
    brokers = new ThreeBrokers(data, logs, tls);
  }

  @BeforeEach
  void install() throws Exception {
    brokers.start();
    earlierDenials = brokers.denials();
    if (installation == null) {
      String prefix = "company" + ++installations;
      Path own = Files.createDirectory(data.resolve(prefix));
      Files.setPosixFilePermissions(own, Files.getPosixFilePermissions(data));
      installation =
          new Installation(prefix, brokers, tls, own, Files.createDirectory(logs.resolve(prefix)));
      fleet = new Fleet(installation);
      installation.setUp();
    }
  }

  @AfterEach
  void discardWhatIsBroken() throws Exception {
    try {
      CloseAll.of(trial);
    } finally {
      if (!reusable) {
        Installation broken = installation;
        installation = null;
        CloseAll.of(fleet, broken);
      }
    }
  }

  @AfterAll
  static void stopEverything() throws Exception {
    CloseAll.of(fleet, installation, brokers);
  }

  @Test
  @Order(1)
  void brokersAreKilledInTurnAndSeparatePartsLoseNothing() throws Exception {
    installation.assertDoctorPasses(Fleet.PARTS, Access.POOLED);
    fleet.startSeparateParts();
    begin("brokers");
    assertThat(brokers.partitions()).allSatisfy(each -> assertThat(each.replicas()).hasSize(3));

    for (int broker : ThreeBrokers.IDS) {
      long killed = System.nanoTime();
      brokers.kill(broker);
      trial.assertWorkResumes("kill -9 of broker " + broker, killed);
      int done = installation.witness().doneInRates("brokers");
      brokers.start();
      trial.note("broker " + broker + " is in sync");
      await("new rates").until(() -> installation.witness().doneInRates("brokers") > done);
    }

    OrderTally tally = finish();
    assertThat(tally.copies()).as("copies").isZero();
    await("the rates of the views")
        .untilAsserted(
            () ->
                assertThat(installation.witness().doneInRates("brokers"))
                    .isEqualTo(tally.requests()));
    reusable = true;
  }

  @Test
  @Order(2)
  void synchronousFailoverAndAKilledServerLoseNothing() throws Exception {
    FailoverPair database = installation.database();
    fleet.startServers();
    begin("synchronous");

    long killed = System.nanoTime();
    fleet.killServerThatLeadsTheRelay();
    trial.assertWorkResumes("kill -9 of the leading server", killed);
    fleet.launchServers();
    database.addStandby(true);
    trial.note("the standby is ready");
    fleet.awaitReady();
    trial.note("both servers are ready");

    // The primary's last commits wait for the standby, and must not be published.
    database.cutReplication();
    database.primary().awaitRow("select 1 from pg_stat_activity where wait_event = 'SyncRep'");
    trial.load().awaitRequestsOf(Duration.ofSeconds(1));
    killed = System.nanoTime();
    database.primary().kill();
    database.promote();
    trial.assertWorkResumes("kill -9 of the primary", killed);

    assertThat(finish().copies()).as("copies").isZero();
    reusable = true;
  }

  @Test
  @Order(3)
  void asynchronousFailoverRepeatsOnlyLostCommits() throws Exception {
    FailoverPair database = installation.database();
    fleet.startServers();
    begin("asynchronous");
    database.addStandby(false);
    trial.note("the standby is ready");

    database.cutReplication();
    trial.awaitWorkIssuedAfter(System.nanoTime());
    trial.load().awaitRequestsOf(Duration.ofSeconds(2));
    long killed = System.nanoTime();
    database.primary().kill();
    trial.wentBack(Setback.to(database.standby()));
    database.promote();
    trial.assertWorkResumes("kill -9 of the primary", killed);

    assertCommitsWereLost(finish());
    reusable = true;
  }

  @Test
  @Order(4)
  void restoreRepeatsOnlyWhatCameAfterTheDump() throws Exception {
    FailoverPair database = installation.database();
    fleet.startServers();
    begin("restore");

    database.dump();
    trial.awaitWorkIssuedAfter(System.nanoTime());
    trial.load().awaitRequestsOf(Duration.ofSeconds(2));
    trial.load().stop();
    fleet.stop();
    database.primary().kill();
    trial.note("everything is stopped");
    database.restore();
    trial.wentBack(Setback.to(database.standby()));
    database.useOtherHost();
    installation.migrate();
    installation.assertDoctorPasses(List.of("server"), Access.DIRECT);
    trial.note("the dump is restored");
    fleet.startServers();
    trial.load().start();
    trial.awaitWorkIssuedAfter(System.nanoTime());

    assertCommitsWereLost(finish());
    reusable = true;
  }

  /** The negative control. It spoils the installation. */
  @Test
  @Order(5)
  void countingFindsWhatIsLostOrDoubled() throws Exception {
    fleet.startServers();
    trial = new Trial(installation, "control", 1);
    trial.load().start();
    trial.awaitWorkIssuedAfter(System.nanoTime());
    trial.drain();
    List<ShopOrder> orders = trial.load().issued();
    List<String> shipped =
        orders.stream().filter(o -> !o.mail() && !o.enqueued()).map(ShopOrder::id).toList();
    ShopOrder mailed = orders.stream().filter(ShopOrder::mail).findFirst().orElseThrow();
    ShopOrder enqueued = orders.stream().filter(ShopOrder::enqueued).findFirst().orElseThrow();

    installation
        .database()
        .primary()
        .psql(
            DATABASE,
            """
            insert into shop.effect values ('%s');
            delete from shop.effect where id = '%s';
            delete from shop.sale where id = '%s';
            """
                .formatted(shipped.get(0), shipped.get(1), enqueued.id()));
    deliverWithAnotherKey(mailed);
    forgeOutcomes(shipped.get(2), shipped.get(3));

    assertThat(trial.tally().violations())
        .contains(
            shipped.get(0) + ": 2 effects instead of 1",
            shipped.get(1) + ": 0 effects instead of 1",
            enqueued.id() + ": acknowledged, but lost",
            mailed.id() + ": 2 deliveries instead of 1",
            shipped.get(2) + ": a copy without ce_repeated",
            shipped.get(2) + ": 2 outcomes instead of 1",
            shipped.get(3) + ": its ce_id also names an event of " + shipped.get(2));

    String requests = installation.topics().requests();
    try (TopicReader reader = new TopicReader(brokers.client("forger"), requests, requests)) {
      assertThatThrownBy(reader::records).isInstanceOf(TopicAuthorizationException.class);
    }
    await().untilAsserted(() -> assertThat(brokers.denials()).anyMatch(d -> d.contains("forger")));
  }

  private void deliverWithAnotherKey(ShopOrder order) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest call =
          HttpRequest.newBuilder(URI.create(installation.providerUrl()))
              .header("Idempotency-Key", "another")
              .POST(BodyPublishers.ofString(order.data()))
              .build();
      assertThat(client.send(call, BodyHandlers.discarding()).statusCode()).isEqualTo(202);
    }
  }

  /** Sends an outcome again: unchanged, with a new id, and with its id for another request. */
  private void forgeOutcomes(String id, String otherId) throws Exception {
    String topic = installation.topics().outcomes();
    ByteArraySerializer bytes = new ByteArraySerializer();
    try (TopicReader reader =
            new TopicReader(brokers.client("consumer"), topic, TopicNames.standard().outcomes());
        var producer = new KafkaProducer<>(brokers.client("forger"), bytes, bytes)) {
      ConsumerRecord<byte[], byte[]> real =
          reader.records().stream()
              .filter(record -> new String(record.key(), UTF_8).endsWith("|" + id))
              .findFirst()
              .orElseThrow();
      Headers headers = real.headers();
      String eventId = new String(headers.lastHeader("ce_id").value(), UTF_8);
      Headers newId =
          new RecordHeaders(headers.toArray())
              .remove("ce_id")
              .add("ce_id", ("9" + eventId).getBytes(UTF_8));
      byte[] other = new String(real.value(), UTF_8).replace(id, otherId).getBytes(UTF_8);
      for (var record :
          List.of(
              new ProducerRecord<>(topic, null, real.key(), real.value(), headers),
              new ProducerRecord<>(topic, null, real.key(), real.value(), newId),
              new ProducerRecord<>(topic, null, real.key(), other, headers))) {
        producer.send(record).get();
      }
    }
  }

  /** Starts the load. New processes first work a little, and then rest for their baseline. */
  private void begin(String name) throws Exception {
    trial = new Trial(installation, name, SEED + name.hashCode());
    trial.load().start();
    trial.awaitWorkIssuedAfter(System.nanoTime());
    if (!fleet.hasBaselines()) {
      trial.note("the first requests are finished");
      trial.drain();
      await("the views").until(() -> installation.witness().doneInRates(name) > 0);
      fleet.measureBaselines();
      trial.note("the baselines are measured");
      trial.load().start();
      trial.awaitWorkIssuedAfter(System.nanoTime());
    }
    trial.note("the work runs");
  }

  /** Counts last, so that a late double is found too. */
  private OrderTally finish() throws Exception {
    fleet.awaitReady();
    trial.awaitWorkIssuedAfter(System.nanoTime());
    trial.drain();
    PostgresServer primary = installation.database().primary();
    primary.awaitRow(
        "select 1 where not exists (select from escapement.undecided)"
            + " and not exists (select from escapement.requests where state <> 'DONE')");
    trial.note("all work is done");
    installation.assertAuditFindsNothing();
    fleet.awaitBaselines();
    OrderTally tally = trial.tally();
    System.out.print(tally.table());
    Trial.assertNoViolation(tally);
    assertThat(brokers.denials()).filteredOn(denial -> !earlierDenials.contains(denial)).isEmpty();
    trial.note("counted");
    return tally;
  }

  private static void assertCommitsWereLost(OrderTally tally) {
    assertThat(tally.lost()).as("enqueued requests that were lost").isPositive();
    assertThat(tally.redone()).as("events of work that was done again").isPositive();
  }
}
