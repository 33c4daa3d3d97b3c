package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.debezium.config.Configuration;
import io.debezium.connector.postgresql.PostgresConnectorConfig;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.RecordChangeEvent;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.CountingSockets;
import io.escapement.ledger.DatabaseAddress;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.OutboxEntry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.connect.source.SourceRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.slf4j.LoggerFactory;

/** Compares the stream's commit LSNs with PostgreSQL's own decoding. */
class OutboxStreamPostgresTest {

  private static final String SLOT = "stream_test";
  private static final String WITNESS = "stream_test_witness";

  private TestLedger ledger;
  private final List<OutboxTransaction> received = new CopyOnWriteArrayList<>();

  @BeforeEach
  void open() {
    ledger = TestLedger.create();
    for (String slot : List.of(SLOT, WITNESS)) {
      ledger.column("select pg_create_logical_replication_slot('" + slot + "', 'pgoutput')");
    }
  }

  @AfterEach
  void close() {
    RelayHarness.dropSlot(ledger, SLOT);
    RelayHarness.dropSlot(ledger, WITNESS);
    ledger.close();
  }

  @Test
  void transactionsCarryTheEndOfTheirOwnCommitRecordInCommitOrder() throws Exception {
    try (OutboxWriter early = new OutboxWriter(ledger, "early");
        OutboxWriter late = new OutboxWriter(ledger, "late")) {
      early.write(1);
      long begunFirst = early.insert(1);
      late.insert(2);
      long second = late.insert(1);
      late.commit();
      ledger.column("select pg_logical_emit_message(true, 'somebody', 'else')");
      ledger.column("select pg_logical_emit_message(false, 'outside', 'any transaction')");
      early.commit();
      rollBackToSavepoint();
      late.write(1);
      assertThat(begunFirst).isLessThan(second);
    }
    try (OutboxStream stream = stream("")) {
      stream.start();
      Awaitility.await().until(() -> received.size() >= 6);
    }
    assertThat(received.stream().map(OutboxTransaction::commit).toList())
        .isEqualTo(commitsByPostgres())
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(received.stream().map(OutboxStreamPostgresTest::ids).toList())
        .as("2 was committed after 3 and 4; 6 was rolled back")
        .containsExactly(
            List.of(1L), List.of(3L, 4L), List.of(), List.of(2L), List.of(5L, 7L), List.of(8L));
  }

  @Tag("long")
  @Test
  void aSlowStartOutlastsTheTimeoutsOfTheLogin() throws Exception {
    // Debezium's own limit is 40 seconds.
    int millis = Boolean.getBoolean("chaos") ? 45_000 : 1_500;
    ledger.execute("insert into escapement.outbox (events) values ('')");
    try (OutboxStream stream = stream("?options=-c%20statement_timeout=1000")) {
      try (Connection lock = blockTypes()) {
        stream.start();
        Awaitility.await()
            .during(Duration.ofMillis(millis))
            .until(() -> ledger.blockedSessions() == 1);
        lock.rollback();
      }
      Awaitility.await().untilAsserted(() -> assertThat(received).isNotEmpty());
    }
  }

  @Test
  void aStartThatHangsCanBeEndedWithTheUsersSocketFactoryToo() throws Exception {
    String parameters =
        "?options=-c%20client_connection_check_interval=50&socketFactory="
            + CountingSockets.class.getName();
    try (Connection lock = blockTypes();
        OutboxStream stream = stream(parameters)) {
      stream.start();
      Awaitility.await().until(() -> ledger.blockedSessions() == 1);
      stream.disconnect();
      Awaitility.await().untilAsserted(() -> assertThat(ledger.blockedSessions()).isZero());
      lock.rollback();
    }
  }

  @Test
  void allConnectionsUseTheSocketFactoryOfTheUrl() {
    ledger.execute("insert into escapement.outbox (events) values ('')");
    try (OutboxStream stream = stream("?socketFactory=" + CountingSockets.class.getName())) {
      stream.start();
      Awaitility.await().until(() -> !received.isEmpty());
      assertThat(
              ledger.column(
                  "select client_port from pg_stat_activity"
                      + " where datname = current_database() and application_name ~ '^Debezium'"))
          .hasSizeGreaterThan(1)
          .isSubsetOf(CountingSockets.ports());
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "embedded.postgres.version", matches = "(19|[2-9].)\\..*")
  void aServerThatRaisesItsWalLevelByItselfCausesNoError() throws Exception {
    Logger task = (Logger) LoggerFactory.getLogger(PostgresConnectorTask.class);
    ListAppender<ILoggingEvent> errors = new ListAppender<>();
    errors.start();
    task.addAppender(errors);
    try (EmbeddedDatabase server = MigratedServer.start(Map.of("wal_level", "replica"));
        TestLedger own = TestLedger.createOn(server)) {
      assertThat(own.column("show wal_level")).containsExactly("replica");
      own.column("select pg_create_logical_replication_slot('" + SLOT + "', 'pgoutput')");
      own.execute("insert into escapement.outbox (events) values ('')");
      try (OutboxStream stream = stream(own.config())) {
        stream.start();
        Awaitility.await().until(() -> !received.isEmpty());
      }
      RelayHarness.dropSlot(own, SLOT);
      assertThat(errors.list)
          .noneMatch(one -> one.getFormattedMessage().contains(":" + server.port()));
    } finally {
      task.detachAppender(errors);
    }
  }

  /** Checks the parsed setting, because the warning comes only after ten idle minutes. */
  @Test
  void debeziumDoesNotWarnOfAnIdleDatabase() {
    LedgerConfig server = ledger.config();
    Properties settings =
        OutboxStream.settings(
            config(server), DatabaseAddress.of(server), new StreamConnections(server));
    assertThat(
            new PostgresConnectorConfig(Configuration.from(settings))
                .getOffsetActivityMonitorInterval())
        .isZero();
  }

  /** Debezium reads this catalog when it loads the database's types. */
  private Connection blockTypes() throws SQLException {
    Connection connection = ledger.connection();
    connection.setAutoCommit(false);
    Sql.execute(connection, "lock table pg_enum");
    return connection;
  }

  /** A transaction with a part that is rolled back, and a non-transactional message. */
  private void rollBackToSavepoint() {
    ledger.execute(
        """
        begin;
        insert into escapement.outbox (events) values ('');
        savepoint here;
        insert into escapement.outbox (events) values ('');
        select pg_logical_emit_message(false, 'inside', 'a transaction');
        rollback to here;
        insert into escapement.outbox (events) values ('');
        commit;
        """);
  }

  /** Ends of the commit records: bytes 10 to 17 of pgoutput's COMMIT message. */
  private List<Lsn> commitsByPostgres() {
    return ledger
        .column(
            "select '0/0'::pg_lsn + ('x' || encode(substr(data, 11, 8), 'hex'))::bit(64)::bigint"
                + " from pg_logical_slot_peek_binary_changes('"
                + WITNESS
                + "', null, null, 'proto_version', '1', 'publication_names', 'escapement_outbox',"
                + " 'messages', 'true')"
                + " where substr(data, 1, 1) = 'C'::bytea")
        .stream()
        .map(Lsn::parse)
        .toList();
  }

  private static List<Long> ids(OutboxTransaction transaction) {
    return transaction.rows().stream().map(OutboxEntry::id).toList();
  }

  private static RelayConfig config(LedgerConfig server) {
    return new RelayConfig(
        server,
        Map.of("bootstrap.servers", "unused:1"),
        io.escapement.ledger.TopicNames.standard(),
        SLOT,
        RelayTuning.DEFAULT);
  }

  private OutboxStream stream(String parameters) {
    return stream(ledger.config().withUrl(ledger.config().url() + parameters));
  }

  private OutboxStream stream(LedgerConfig server) {
    RelayConfig config = config(server);
    TransactionAssembler assembler = new TransactionAssembler();
    DebeziumEngine.ChangeConsumer<RecordChangeEvent<SourceRecord>> consumer =
        (records, committer) -> {
          for (RecordChangeEvent<SourceRecord> record : records) {
            assembler.add(record).ifPresent(received::add);
          }
          committer.markBatchFinished();
        };
    return new OutboxStream(config, config.ledger(), consumer, () -> true, ended -> {});
  }
}
