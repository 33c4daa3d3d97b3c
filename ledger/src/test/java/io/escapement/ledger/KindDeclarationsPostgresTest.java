package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static io.escapement.ledger.LoginSession.column;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Kinds that applications declare. The tests share a ledger, and each has kinds of its own. */
class KindDeclarationsPostgresTest {

  private static final String SHOP = "declaring_shop";
  private static final String MAILER = "declaring_mailer";
  private static final String OPEN = "declaring_open";
  private static final String PRODUCER = "declaring_producer";

  private static TestLedger db;

  @BeforeAll
  static void setUp() {
    db = TestLedger.create();
    db.execute(
        """
        select escapement.setup_application('declaring_shop', p_application => 'shop');
        select escapement.setup_application('declaring_mailer', null, 'mailer', '{mail.*}');
        create role declaring_open login in role escapement_app, escapement_dispatcher;
        create role declaring_producer login in role escapement_app;
        select escapement.grant_source('declaring_open', '/open');
        select escapement.grant_source('declaring_producer', '/producer');
        """);
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @Test
  void changedCodeAppliesToTheFieldsThatNoOperatorHasSet() throws SQLException {
    assertThat(declare(SHOP, "a", "p_max_attempts => 3, p_timeout => '1 min'"))
        .isEqualTo("CREATED");
    db.execute("select escapement.define_kind('a', p_max_attempts => 7)");
    db.execute("select escapement.define_kind('a', p_queue => 'slow', p_backoff_jitter => 0.5)");

    assertThat(declare(SHOP, "a", "p_max_attempts => 3, p_timeout => '1 min'"))
        .startsWith("UNCHANGED: an operator has set queue, max_attempts");
    assertThat(declare(SHOP, "a", "p_max_attempts => 4, p_backoff_base => '2 s'"))
        .startsWith("CHANGED");
    assertThat(fields("a", "queue, max_attempts, timeout, backoff_base, backoff_jitter"))
        .isEqualTo("slow 7 00:10:00 00:00:02 0.5");
    assertThat(as(db, SHOP, "select queues from escapement.declare_kind('/shop', 'a', 'shop')"))
        .containsExactly("{shop,slow}");

    db.execute("select escapement.reset_kind('a')");
    assertThat(declare(SHOP, "a", "p_max_attempts => 4")).isEqualTo("CHANGED");
    assertThat(fields("a", "queue, max_attempts")).isEqualTo("shop 4");
  }

  @Test
  void theCodeSaysWhetherResultsArePublishedUnlessAnOperatorHas() throws SQLException {
    declare(SHOP, "results", "p_publish_result => true");
    assertThat(fields("results", "publish_result")).isEqualTo("t");
    assertThat(declare(SHOP, "results", "p_max_attempts => 3")).isEqualTo("CHANGED");
    assertThat(fields("results", "publish_result")).isEqualTo("f");

    db.execute("select escapement.define_kind('results', p_publish_result => false)");
    assertThat(declare(SHOP, "results", "p_max_attempts => 3, p_publish_result => true"))
        .startsWith("UNCHANGED: an operator has set publish_result");
    assertThat(fields("results", "publish_result")).isEqualTo("f");
  }

  @Test
  void defaultsAndCodeGiveWayWhereTheyWouldContradict() throws SQLException {
    declare(SHOP, "b", "p_timeout => '5 s', p_backoff_base => '1 h'");
    assertThat(fields("b", "lease, backoff_cap")).isEqualTo("00:00:05 01:00:00");
    declare(SHOP, "b", "p_lease => '20 min', p_backoff_cap => '0.1 s'");
    assertThat(fields("b", "timeout, backoff_base")).isEqualTo("00:20:00 00:00:00.1");

    db.execute("select escapement.define_kind('b', p_lease => '2 min', p_backoff_cap => '1 min')");
    declare(SHOP, "b", "p_timeout => '5 s', p_backoff_base => '1 h'");
    assertThat(fields("b", "lease, timeout, backoff_base, backoff_cap"))
        .isEqualTo("00:02:00 00:02:00 00:01:00 00:01:00");

    assertThatThrownBy(() -> declare(SHOP, "b2", "p_lease => '1 min', p_timeout => '1 s'"))
        .hasMessageContaining("kind b2: the timeout must be at least as long as the lease");
  }

  @Test
  void aKindThatAnOperatorDefinedFirstStaysUntilItIsReset() throws SQLException {
    db.execute("select escapement.define_kind('shop.c', p_max_attempts => 9)");
    assertThat(declare(SHOP, "shop.c", "p_max_attempts => 2, p_timeout => '1 min'"))
        .startsWith("UNCHANGED: an operator has defined it");
    assertThat(fields("shop.c", "queue, max_attempts, timeout")).isEqualTo("default 9 00:10:00");

    db.execute("select escapement.reset_kind('shop.c')");
    assertThat(declare(SHOP, "shop.c", "p_max_attempts => 2")).isEqualTo("CHANGED");
    assertThat(fields("shop.c", "queue, max_attempts")).isEqualTo("shop 2");
  }

  @Test
  void aRetiredKindStaysRetired() throws SQLException {
    declare(SHOP, "d", "p_max_attempts => 2");
    db.execute("select escapement.retire_kind('d')");
    assertThat(declare(SHOP, "d", "p_max_attempts => 3")).startsWith("REFUSED: it is retired");
    assertThat(fields("d", "retired, max_attempts")).isEqualTo("t 2");
  }

  @Test
  void aLoginNeitherCreatesNorChangesTheKindsOfOthers() throws SQLException {
    for (String login : List.of(SHOP, OPEN)) {
      assertThatThrownBy(() -> declare(login, "mail.send", "p_max_attempts => 1"))
          .hasMessageContaining("its name is granted to another login");
    }
    assertThat(declare(MAILER, "mail.send", "p_max_attempts => 5")).isEqualTo("CREATED");
    assertThatThrownBy(() -> declare(MAILER, "e", "p_max_attempts => 1"))
        .hasMessageContaining("select escapement.grant_kind('declaring_mailer', 'e*')");

    db.execute("select escapement.grant_kind('declaring_shop', 'mail.send', p_claim => false)");
    assertThat(declare(SHOP, "mail.send", "p_max_attempts => 1"))
        .startsWith("REFUSED: declaring_shop may not run it");
    assertThatThrownBy(() -> declare(OPEN, "mail.send", "p_max_attempts => 1"))
        .hasMessageContaining("the application /mailer has declared it");
    db.execute("select escapement.grant_kind('declaring_shop', 'mail.send')");
    assertThat(declare(SHOP, "mail.send", "p_max_attempts => 1"))
        .startsWith("REFUSED: the application /mailer has declared it");
    assertThat(fields("mail.send", "queue, max_attempts")).isEqualTo("mailer 5");

    assertThatThrownBy(() -> as(db, SHOP, "select escapement.declare_kind('/mailer', 'e', 'q')"))
        .hasMessageContaining("may not use the source /mailer");
  }

  @Test
  void aLoginThatOnlyEnqueuesDeclaresNothing() {
    assertThatThrownBy(() -> declare(PRODUCER, "f", "p_max_attempts => 1"))
        .hasMessageContaining("does not run tasks");
    db.execute("select escapement.grant_kind('declaring_shop', 'sent.*', p_claim => false)");
    assertThatThrownBy(() -> declare(SHOP, "sent.f", "p_max_attempts => 1"))
        .hasMessageContaining("declaring_shop may not run it");
  }

  @Test
  void aDeclarationGrantsOnlyTheNewKindAndUndoesNoRevocation() throws SQLException {
    assertThatThrownBy(() -> declare(SHOP, "*", "p_max_attempts => 1"))
        .hasMessageContaining("a name without *");
    assertThat(declare(SHOP, "work", "p_max_attempts => 1")).startsWith("REFUSED");
    declare(SHOP, "g", "p_max_attempts => 1");
    String granted = "select escapement.granted_kinds('{g,work}')";
    assertThat(as(db, SHOP, granted)).containsExactly("{g}");

    db.execute("select escapement.revoke_kind('declaring_shop', 'g')");
    assertThat(declare(SHOP, "g", "p_max_attempts => 2")).startsWith("REFUSED");
    assertThat(as(db, SHOP, granted)).containsExactly("{}");
  }

  @Test
  void aKindCanUseAChannelUnlessKindsOfOthersDo() throws SQLException {
    db.execute("select escapement.define_channel('smtp', 'IDEMPOTENT', '40 s')");
    assertThat(declare(MAILER, "mail.h", "p_channel => 'smtp'")).isEqualTo("CREATED");
    assertThat(fields("mail.h", "channels, lease")).isEqualTo("{smtp} 00:01:20");
    assertThatThrownBy(() -> declare(SHOP, "h", "p_channel => 'smtp'"))
        .hasMessageContaining("kinds of other logins use the channel smtp");
    assertThatThrownBy(() -> declare(SHOP, "h", "p_channel => 'typo'"))
        .hasMessageContaining("there is no channel typo");
  }

  @Test
  void anOperatorsKeyModeTakesPrecedenceAsAWhole() throws SQLException {
    String code = "p_key_mode => 'REPLACE', p_key_group => 'carts', p_max_wait => '10 s'";
    declare(SHOP, "k", code);
    assertThat(fields("k", "key_mode, key_group, max_wait")).isEqualTo("REPLACE carts 00:00:10");
    db.execute("select escapement.set_key_mode('k', 'ORDERED', p_reason => 'every change counts')");
    db.execute("select escapement.define_kind('k', p_max_attempts => 20)");
    assertThat(declare(SHOP, "k", code)).startsWith("UNCHANGED: an operator has set");
    assertThat(fields("k", "key_mode, key_group, max_wait")).isEqualTo("ORDERED");
    assertThat(db.column("select reason from escapement.actions where action = 'set_key_mode'"))
        .contains("every change counts");

    db.execute("select escapement.reset_kind('k')");
    assertThat(declare(SHOP, "k", "p_key_mode => null")).isEqualTo("CHANGED");
    assertThat(fields("k", "key_mode, key_group, max_wait")).isEmpty();
  }

  @Test
  void anUnchangedDeclarationWritesNothingAndWaitsForNobody() throws SQLException {
    declare(SHOP, "i", "p_max_attempts => 2");
    try (Connection operator = db.connection();
        Connection shop = LoginSession.connect(db, SHOP)) {
      operator.setAutoCommit(false);
      column(operator, "select escapement.define_kind('i')");
      shop.setAutoCommit(false);
      column(shop, "set lock_timeout = '50ms'");

      assertThat(column(shop, declaration(SHOP, "i", "p_max_attempts => 2")))
          .containsExactly("UNCHANGED");
      assertThat(column(shop, "select pg_current_xact_id_if_assigned()")).containsExactly("null");
      assertThatThrownBy(() -> column(shop, declaration(SHOP, "i", "p_max_attempts => 3")))
          .hasMessageContaining("lock timeout");
    }
  }

  @Test
  void ofInstancesThatStartAtOnceOneCreatesTheKind() throws Exception {
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection first = LoginSession.connect(db, SHOP)) {
      first.setAutoCommit(false);
      assertThat(column(first, declaration(SHOP, "j", "p_max_attempts => 2")))
          .containsExactly("CREATED");
      assertThat(column(first, "show idle_in_transaction_session_timeout")).containsExactly("0");
      Future<String> second = threads.submit(() -> declare(SHOP, "j", "p_max_attempts => 2"));
      await().until(() -> db.blockedSessions() == 1);
      first.commit();
      assertThat(second.get()).isEqualTo("UNCHANGED");
    }
  }

  private static String declare(String login, String kind, String arguments) throws SQLException {
    return as(db, login, declaration(login, kind, arguments)).getFirst();
  }

  private static String declaration(String login, String kind, String arguments) {
    String application = login.substring("declaring_".length());
    return "select concat_ws(': ', result, note) from escapement.declare_kind('/%s', '%s', '%s', %s)"
        .formatted(application, kind, application, arguments);
  }

  private static String fields(String kind, String columns) {
    return db.column(
            "select concat_ws(' ', %s) from escapement.kind where name = '%s'"
                .formatted(columns, kind))
        .getFirst();
  }
}
