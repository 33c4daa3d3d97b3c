package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TestLedger;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A relay that reaches PostgreSQL through TLS, with certificates on both sides. */
@Tag("long")
class RelayTlsKafkaTest {

  private static final int FAILURES = 4;

  /** Threads inherit their group, so this one has those of the relay and its libraries. */
  private final ThreadGroup group = new ThreadGroup("relay with TLS");

  @Test
  void failedTermsLeaveNothingBehind(@TempDir Path directory) throws Exception {
    TestCertificates tls = TestCertificates.create(directory);
    Map<String, String> settings = new HashMap<>(tls.postgresSettings());
    settings.put("ssl_ca_file", tls.authority().toString());
    String pem = Files.readString(tls.key()).replaceAll("-----.*-----", "");
    Path key = Files.write(directory.resolve("client.pk8"), Base64.getMimeDecoder().decode(pem));
    Files.setPosixFilePermissions(key, Files.getPosixFilePermissions(tls.key()));
    String parameters = tls.urlParameters() + "&sslcert=" + tls.certificate() + "&sslkey=" + key;
    try (EmbeddedDatabase server = MigratedServer.start(settings);
        RelayHarness harness = RelayHarness.create(TestLedger.createOn(server))) {
      TestLedger ledger = harness.ledger();
      RelayConfig config = harness.config(ledger.config().url() + "?" + parameters);
      OutboxWriter writer = harness.writer("w");
      EventReader reader = harness.reader();
      FutureTask<Relay> starting = new FutureTask<>(() -> harness.startRelay(config));
      new Thread(group, starting).start();
      Relay relay = starting.get();
      for (int i = 0; i < 2; i++) {
        writer.write(1);
        reader.awaitAll(writer.committed());
      }
      assertThat(ledger.column("select ssl from pg_stat_ssl join pg_stat_replication using (pid)"))
          .containsOnly("t");
      assertThat(
              ledger.column(
                  "select client_dn from pg_stat_activity join pg_stat_ssl using (pid)"
                      + " where application_name ~ '^(Debezium|escapement relay)'"))
          .containsOnly("/CN=test server");
      Awaitility.await("the threads that start late: the probe's client, and the acknowledgement")
          .untilAsserted(
              () ->
                  assertThat(threads())
                      .anyMatch(name -> name.endsWith("-lsn-flush"))
                      .filteredOn(name -> name.startsWith("kafka-admin-client"))
                      .hasSize(2));
      int threads = threads().size();
      long beans = beans(harness);
      long connections = connections(ledger);
      long producers = producers(ledger);

      for (int i = 0; i < FAILURES; i++) {
        long terms = relay.health().takeOvers();
        ledger.execute("select pg_terminate_backend(pid) from pg_stat_replication");
        Awaitility.await().until(() -> relay.health().takeOvers() > terms);
        writer.write(1);
        reader.awaitAll(writer.committed());
      }

      reader.readToEnd();
      assertThat(reader.faults(writer)).isEmpty();
      Awaitility.await()
          .untilAsserted(
              () -> {
                assertThat(threads()).hasSizeLessThanOrEqualTo(threads);
                assertThat(beans(harness)).isPositive().isEqualTo(beans);
                assertThat(connections(ledger)).isPositive().isLessThanOrEqualTo(connections);
                assertThat(producers(ledger)).isPositive().isEqualTo(producers);
              });
    }
  }

  /** Leaves out the threads of the connection pool, which come and go with its size. */
  private List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> group.equals(thread.getThreadGroup()))
        .map(Thread::getName)
        .filter(name -> !name.startsWith("ledger-") && !name.startsWith("PostgreSQL-JDBC-"))
        .sorted()
        .toList();
  }

  private static long beans(RelayHarness harness) {
    return ManagementFactory.getPlatformMBeanServer().queryNames(null, null).stream()
        .filter(name -> harness.slot().equals(name.getKeyProperty("slot")))
        .count();
  }

  /** Those of the leader and of Debezium. */
  private static long connections(TestLedger ledger) {
    return ledger.number(
        "select count(*) from pg_stat_activity join pg_stat_ssl using (pid)"
            + " where ssl and application_name ~ '^(Debezium|escapement relay)'");
  }

  private static long producers(TestLedger ledger) {
    return ledger.meters().getMeters().stream()
        .map(meter -> meter.getId().getTag("client.id"))
        .filter(client -> client != null)
        .distinct()
        .count();
  }
}
