package io.escapement.tasks;

import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.ApplicationSetup;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Records from an application with its own login. The tests share a ledger, but no id. */
class PublisherPostgresTest {
  private static final JdbcTasks SHOP = JdbcTasks.builder("Booking Service").build();

  private static TestLedger db;
  private static long lastId;

  private final long id = ++lastId;
  private Connection connection;

  @BeforeAll
  static void setUp() {
    db = TestLedger.create();
    db.execute(
        """
        select escapement.setup_application('publisher_shop', p_application => 'Booking Service');
        select escapement.define_kafka_channel(name, '{orders}') from unnest('{kafka, kafka2}'::text[]) name;
        select escapement.grant_kind('publisher_shop', 'kafka*', p_claim => false)""");
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @BeforeEach
  void connect() throws SQLException {
    connection = LoginSession.connect(db, "publisher_shop");
    connection.setAutoCommit(false);
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  @Test
  void aRecordTakesNoTaskKeyBecauseItWouldReplaceOthers() {
    assertThatThrownBy(() -> publisher().publish(paid(), id(id).key("k")))
        .hasMessageContaining("take no key");
  }

  @Test
  void theIdOfARecordIsAConflictInAnotherTenant() {
    publisher().publish(paid(), id(id));
    assertThatThrownBy(() -> publisher().publish(paid(), id(id).tenant("other")))
        .isInstanceOf(TaskConflictException.class);
  }

  @Test
  void eachKafkaChannelHasItsOwnIds() {
    assertThat(publisher().publish(paid(), id(id))).isTrue();
    assertThat(publisher().channel("kafka2").publish(paid(), id(id))).isTrue();
  }

  @Test
  void aRecordKeepsItsDueTimeAndExpiry() throws SQLException {
    Instant due = Instant.now().plus(ofDays(1)).truncatedTo(ChronoUnit.SECONDS);
    publisher().publish(paid(), id(id).at(due).expiresAfter(ofHours(1)));
    connection.commit();
    assertThat(
            db.column(
                "select due_at = '%s' and expires_at = due_at + '1 hour' from escapement.enqueued where event_id = 'kafka/%d'"
                    .formatted(due, id)))
        .containsExactly("t");
  }

  @Test
  void aRecordCanBePublishedAgainAlthoughItsSerializerAddsHeaders() {
    StringSerializer typed =
        new StringSerializer() {
          @Override
          public byte[] serialize(String topic, Headers headers, String data) {
            headers.add("type", null);
            return serialize(topic, data);
          }
        };
    Publisher<String, String> publisher = SHOP.publisher(connection, typed, typed);
    ProducerRecord<String, String> record = paid();
    assertThat(publisher.publish(record, id(id))).isTrue();
    assertThat(publisher.publish(record, id(id))).isFalse();
  }

  @Test
  void anApplicationWithTheServerNeedsOnlySetupToPublish() throws SQLException {
    String login = "publisher_host";
    TestLedger own = TestLedger.create();
    try {
      own.execute(new ApplicationSetup(login, login, true).script(false));
      try (Connection host = LoginSession.connect(own, login)) {
        Publisher<String, String> publisher =
            JdbcTasks.builder(login)
                .build()
                .publisher(host, new StringSerializer(), new StringSerializer());
        assertThatThrownBy(() -> publisher.publish(paid()))
            .hasMessageContaining("escapement setup APPLICATION --topic");

        own.execute(new ApplicationSetup(login, login, true, List.of("orders")).script(false));
        assertThat(publisher.publish(paid(), id(id))).isTrue();
        assertThatThrownBy(() -> publisher.publish(new ProducerRecord<>("mails", "sent")))
            .hasMessageContaining("escapement setup APPLICATION --topic mails");
        assertThat(
                LoginSession.as(
                    own, login, "select channel from escapement.internal_kafka_channels()"))
            .as("its own dispatcher sends the records")
            .containsExactly("kafka");
      }
      assertThatThrownBy(
              () -> own.execute("select escapement.grant_kind('publisher_host', 'kafka')"))
          .hasStackTraceContaining("needs no grant")
          .hasStackTraceContaining("--topic");
    } finally {
      own.drop();
    }
  }

  private Publisher<String, String> publisher() {
    return SHOP.publisher(connection, new StringSerializer(), new StringSerializer());
  }

  private static ProducerRecord<String, String> paid() {
    return new ProducerRecord<>("orders", "paid");
  }
}
