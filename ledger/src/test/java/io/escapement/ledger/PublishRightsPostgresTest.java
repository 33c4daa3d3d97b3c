package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two applications that publish through one Kafka channel. */
class PublishRightsPostgresTest {
  private static final String SHOP = "rights_shop";
  private static final String MAILER = "rights_mailer";
  private static final String WITH_SUBJECT =
      "select escapement.enqueue('/%s', '%s', 'kafka', '{\"topic\": \"both\"}', 'default', p_subject => '17')";

  @RegisterExtension final TestLedger db = TestLedger.reused();

  @BeforeEach
  void setUp() {
    // The logins outlive a test, and setup would let one without grants keep all kinds.
    db.execute(
        "select escapement.setup_application(l) from unnest(array['%s', '%s']) l"
            .formatted(SHOP, MAILER));
    setUp(SHOP, "orders.*", "both");
    setUp(MAILER, "mails", "both");
  }

  private void setUp(String login, String... topics) {
    db.execute(new ApplicationSetup(login, login, false, List.of(topics)).script(false));
  }

  @Test
  void anApplicationPublishesOnlyToTheTopicsOfItsSetups() throws SQLException {
    String publish = "select escapement.publish('/rights_shop', '%1$s', '%1$s', 'v')";
    LoginSession.as(db, SHOP, publish.formatted("orders.paid"));
    assertThatThrownBy(() -> LoginSession.as(db, SHOP, publish.formatted("mails")))
        .hasMessageContaining("rights_shop may not publish to mails");
    assertThatThrownBy(
            () ->
                LoginSession.as(
                    db,
                    SHOP,
                    "select escapement.define_schedule('/rights_shop', 's', 'kafka', '{\"topic\": \"mails\"}', p_every => '1 h')"))
        .hasMessageContaining("rights_shop may not publish to mails");

    setUp(SHOP, "mails");
    LoginSession.as(db, SHOP, publish.formatted("mails"));
    LoginSession.as(db, SHOP, publish.formatted("both"));

    assertThat(db.column("select unnest(topics) from escapement.kinds"))
        .containsExactlyInAnyOrder("orders.*", "both", "mails");
    assertThat(db.number("select count(*) from escapement.enqueued")).isEqualTo(3);
  }

  @Test
  void anApplicationThatWasSetUpWithoutATopicIsToldTheOption() {
    db.execute("select escapement.setup_application('rights_quiet')");

    assertThatThrownBy(
            () ->
                LoginSession.as(
                    db,
                    "rights_quiet",
                    "select escapement.publish('/rights_quiet', '1', 'both', 'v')"))
        .hasMessageContaining("escapement setup APPLICATION --topic")
        .hasMessageNotContaining("grant_kind");
  }

  @Test
  void aGrantOfTheWholeChannelIsNotNarrowed() throws SQLException {
    db.execute("select escapement.grant_kind('rights_shop', 'kafka')");
    setUp(SHOP, "more");

    LoginSession.as(db, SHOP, "select escapement.publish('/rights_shop', '1', 'mails', 'v')");
    assertThat(
            LoginSession.as(db, SHOP, "select channel from escapement.internal_kafka_channels()"))
        .containsExactly("kafka");
  }

  @Test
  void aPublisherNeitherSeesNorStopsTheRecordsOfAnother() throws SQLException {
    LoginSession.as(db, MAILER, WITH_SUBJECT.formatted(MAILER, "m"));
    decide();

    assertThat(
            LoginSession.as(
                db,
                SHOP,
                "select value from escapement.claim_due('x', 'default', null, null, 10, '{kafka}')"))
        .isEmpty();
    for (String call :
        List.of(
            "history('/rights_mailer', 'm')",
            "cancel('/rights_mailer', 'm')",
            "internal_refuse_topic('kafka', 'both', 'x', 'p')")) {
      assertThatThrownBy(() -> LoginSession.as(db, SHOP, "select escapement." + call))
          .hasMessageContaining("rights_shop may not");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "declare_dispatch_limit('/rights_shop', 'kafka', p_rate => 1)",
        "suspend('kafka', 'x')",
        "enqueue('/rights_shop', '1', 'kafka', '', 'default', p_subject => '17', p_content_type => 'application/vnd.escapement.delayed+json')"
      })
  void notEvenALoginThatSendsRecordsLimitsPausesOrCancelsThoseOfOthers(String call) {
    db.execute("select escapement.grant_kind('rights_shop', 'kafka')");

    assertThatThrownBy(() -> LoginSession.as(db, SHOP, "select escapement." + call))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("28000"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSubjectReplacesOnlyTheRecordsOfItsSource(boolean storedByEarlierRelease)
      throws SQLException {
    LoginSession.as(db, MAILER, WITH_SUBJECT.formatted(MAILER, "m1"));
    decide();
    if (storedByEarlierRelease) {
      String shared =
          "(select escapement.key_of(k, 'default', '17') from escapement.kind k where name = 'kafka')";
      db.execute(
          "update escapement.task set key_hash = %1$s; update escapement.keyed_task set key_hash = %1$s"
              .formatted(shared));
    }
    LoginSession.as(db, SHOP, WITH_SUBJECT.formatted(SHOP, "s1"));
    decide();
    assertThat(scheduled()).containsExactly("m1", "s1");

    LoginSession.as(db, MAILER, WITH_SUBJECT.formatted(MAILER, "m2"));
    decide();
    assertThat(scheduled()).containsExactly("m2", "s1");
  }

  private void decide() {
    db.ingest().decideEnqueued(null, false, 100);
  }

  private List<String> scheduled() {
    return db.column(
        "select event_id from escapement.requests where state = 'SCHEDULED' order by 1");
  }
}
