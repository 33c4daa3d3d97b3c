package io.escapement.doctor;

import static io.escapement.doctor.AffectedPart.CONSOLE;
import static io.escapement.doctor.AffectedPart.DISPATCHER;
import static io.escapement.doctor.AffectedPart.INGEST;
import static io.escapement.doctor.AffectedPart.MIGRATE;
import static io.escapement.doctor.AffectedPart.RELAY;
import static io.escapement.doctor.AffectedPart.SUBMIT;
import static io.escapement.doctor.AffectedPart.VIEWS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.Role;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestPgBouncer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the doctor says of each part's login, on a server with one slot and one WAL sender. */
@Tag("long")
class DoctorKafkaTest {

  private static EmbeddedDatabase server;
  private static Config owner;

  @BeforeAll
  static void startServer() {
    server =
        EmbeddedDatabase.start(
            null,
            0,
            Map.of(
                "max_replication_slots", "1",
                "max_wal_senders", "1",
                "synchronous_standby_names", "absent",
                "synchronous_commit", "local"));
    server.execute("postgres", "create role owner login createrole");
    server.execute("postgres", "create database migrated owner owner");
    owner =
        Config.defaults()
            .withServers(server.jdbcUrl("ledger"), "owner", TestBroker.bootstrapServers())
            .with(Key.TOPICS_PREFIX, "doctor")
            .with(Key.TOPICS_PARTITIONS, "1");
    Migrator.migrate(owner.ledger().withUrl(server.jdbcUrl("migrated")));
    server.execute(
        "postgres",
        """
        create role relay login replication in role escapement_relay;
        create role lame_relay login in role escapement_relay;
        create role lame_server login in role escapement_relay, escapement_reader;
        create role ingest login in role escapement_ingest;
        create role console login in role escapement_reader;
        create role nobody login""");
    try (Cluster cluster = Cluster.connect(owner)) {
      new Topics(cluster, owner).create(Set.of("default"), List.of(), 262_144);
    }
  }

  @BeforeEach
  void copyLedger() {
    server.execute("postgres", "create database ledger template migrated owner owner");
  }

  @AfterEach
  void dropLedger() {
    server.execute("postgres", "drop database ledger with (force)");
  }

  @AfterAll
  static void stopServer() throws IOException {
    server.close();
  }

  @Test
  void aPartNeedsOnlyItsOwnRoles() {
    errors(as("relay"), RELAY).isEmpty();
    errors(as("console"), CONSOLE).isEmpty();
    errors(as("ingest").with(Key.INGEST_COMMANDS, "false"), INGEST).isEmpty();
    errors(owner, MIGRATE).isEmpty();
    errors(owner.with(Key.LEDGER_URL, server.jdbcUrl("absent")), VIEWS, SUBMIT).isEmpty();

    errors(as("ingest"), INGEST).endsWith("grant escapement_operator to \"ingest\"");
    errors(as("relay"), DISPATCHER).endsWith("grant escapement_dispatcher to \"relay\"");
    errors(as("console"), MIGRATE).contains("the ledger belongs to 'owner'");
    errors(as("console").with(Key.CONSOLE_OPERATOR_USER, "nobody"), CONSOLE)
        .endsWith("grant escapement_operator to \"nobody\"");
  }

  @Test
  void withoutNamesThePartsOfTheLoginAreChecked() {
    assertThat(new Doctor(as("relay")).examine(Set.of()).parts()).containsExactly(RELAY);
    errors(as("relay")).isEmpty();
    errors(as("lame_relay")).endsWith("alter role \"lame_relay\" replication");
    errors(as("lame_server")).contains("may not replicate");
    errors(as("nobody")).endsWith("grant escapement_reader to \"nobody\"");

    // The owner has the relay's role, but may not replicate.
    errors(owner).isEmpty();
    lines(owner).contains("warning  relay: ledger.user: 'owner' may not replicate");
    errors(owner, RELAY).contains("may not replicate");
  }

  @Test
  void theRelayNeedsASlotAndAWalSender() throws SQLException {
    server.execute("ledger", "select pg_create_logical_replication_slot('other', 'pgoutput')");
    errors(as("relay"), RELAY).contains("raise max_replication_slots");
    Config sameName = as("relay").with(Key.RELAY_SLOT, "other");
    errors(sameName, RELAY).isEmpty();
    Config secondLedger = sameName.with(Key.LEDGER_URL, server.jdbcUrl("migrated"));
    errors(secondLedger, RELAY).contains("belongs to something else", "topics.prefix");
    assertThat(new Doctor(secondLedger).examineForSetup())
        .anyMatch(finding -> finding.message().contains("belongs to something else"));
    awaitFreeSender();
    try (Connection sender = DirectConnection.forReplication(sameName.ledger())) {
      assertThat(new Doctor(sameName).examine(Set.of(RELAY)).findings())
          .anyMatch(
              finding ->
                  finding.stops(RELAY) && finding.message().contains("raise max_wal_senders"));
      assertThat(sender.isClosed()).isFalse();
    }
  }

  @Test
  void theRelayNeedsADirectUrlOfTheSameDatabase() {
    Config relay = as("relay").with(Key.LEDGER_PASSWORD, "any");
    try (TestPgBouncer pooler = TestPgBouncer.inFrontOf(relay.ledger()).start()) {
      Config pooled = relay.with(Key.LEDGER_URL, pooler.jdbcUrl("ledger"));
      errors(pooled, RELAY).contains("set ledger.direct-url");
      errors(pooled.with(Key.LEDGER_DIRECT_URL, server.jdbcUrl("ledger")), RELAY).isEmpty();
      errors(pooled.with(Key.LEDGER_DIRECT_URL, server.jdbcUrl("absent")), RELAY)
          .contains("ledger.direct-url: the database of")
          .as("nothing else is tried with a wrong URL")
          .hasLineCount(1);

      // It has the same ledger id.
      Config copy = pooled.with(Key.LEDGER_DIRECT_URL, server.jdbcUrl("migrated"));
      errors(copy, RELAY).contains("is another database than ledger.url");
      try (Ledger ledger = new Ledger(copy.ledger(), Role.RELAY)) {
        assertThatThrownBy(() -> new Doctor(copy).errors(RELAY, ledger))
            .hasMessageContaining("is another database than ledger.url");
      }
    }
  }

  @Test
  void settingsForFailoverAreWarnedOf() {
    String host = "127.0.0.1:" + server.port();
    String both = "jdbc:postgresql://" + host + "," + host + "/ledger";
    lines(owner.with(Key.LEDGER_URL, both + "?targetServerType=any"), CONSOLE)
        .contains("may connect to a standby");
    lines(owner.with(Key.LEDGER_URL, both), CONSOLE).doesNotContain("targetServerType");
    lines(as("absent").with(Key.LEDGER_URL, both), CONSOLE).contains("warning  host " + host);
    boolean hasSetting = server.number("ledger", "show server_version_num") >= 170_000;
    assertThat(
            new Doctor(as("relay"))
                .examine(Set.of(RELAY))
                .findings()
                .toString()
                .contains("synchronized_standby_slots"))
        .isEqualTo(hasSetting);
  }

  @Test
  void whatARestoreLeftOutIsNamedUntilMigrateHasRun() {
    server.execute("ledger", "drop publication escapement_outbox");
    errors(as("console")).contains("publication escapement_outbox", "run escapement migrate");
    errors(as("console"), CONSOLE).isEmpty();
    server.execute(
        "ledger",
        """
        update pg_proc set proacl = null where pronamespace = 'escapement'::regnamespace;
        update pg_class set relacl = null where relnamespace = 'escapement'::regnamespace;
        update pg_namespace set nspacl = null where nspname = 'escapement'""");
    errors(owner).contains("grants: Escapement's roles lack", "can be called by anybody");

    Migrator.migrate(owner.ledger());
    errors(owner).isEmpty();
    lines(owner).doesNotContain("grants:");
  }

  private static Config as(String login) {
    return owner.with(Key.LEDGER_USER, login);
  }

  /** A server process ends a moment after its client has left. */
  private static void awaitFreeSender() {
    await().until(() -> server.number("postgres", "select count(*) from pg_stat_replication") == 0);
  }

  private static AbstractStringAssert<?> errors(Config config, AffectedPart... parts) {
    return report(config, "error", parts);
  }

  private static AbstractStringAssert<?> lines(Config config, AffectedPart... parts) {
    return report(config, "", parts);
  }

  private static AbstractStringAssert<?> report(
      Config config, String start, AffectedPart... parts) {
    awaitFreeSender();
    List<Finding> findings = new Doctor(config).examine(Set.of(parts)).findings();
    return assertThat(
        String.join(
            "\n",
            findings.stream().map(Finding::line).filter(line -> line.startsWith(start)).toList()));
  }
}
