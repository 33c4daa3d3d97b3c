package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static io.escapement.ledger.LoginSession.column;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.application.ChannelDeclarations;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Channels that applications declare. The tests share a ledger, and each has its own channels. */
class ChannelDeclarationsPostgresTest {

  private static final String SHOP = "calling_shop";
  private static final String OTHER = "calling_other";
  private static final String PRODUCER = "calling_producer";

  private static TestLedger db;

  @BeforeAll
  static void setUp() {
    db = TestLedger.create();
    db.execute(
        """
        select escapement.setup_application('calling_shop');
        select escapement.setup_application('calling_other');
        create role calling_producer login in role escapement_app;
        select escapement.grant_source('calling_producer', '/calling_');
        """);
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @Test
  void changedCodeAppliesToTheTimesThatNoOperatorHasSet() throws SQLException {
    assertThat(declare(SHOP, "a", "'IDEMPOTENT', '5 s'")).isEqualTo("CREATED");
    db.execute("select escapement.define_channel('a', p_key_retention => '1 h')");
    assertThat(declare(SHOP, "a", "'IDEMPOTENT', '6 s'"))
        .startsWith("CHANGED: an operator has set key_retention");
    assertThat(stored("a")).isEqualTo("IDEMPOTENT 00:00:06 01:00:00");

    db.execute("select escapement.reset_channel('a')");
    assertThat(declare(SHOP, "a", "'IDEMPOTENT', '6 s'")).isEqualTo("CHANGED");
    db.execute("select escapement.retire_channel('a')");
    assertThat(declare(SHOP, "a", "'IDEMPOTENT', '7 s'")).startsWith("REFUSED: it is retired");
    assertThat(stored("a")).isEqualTo("IDEMPOTENT 00:00:06");
  }

  @Test
  void anOperatorsChannelStaysUntilItIsReset() throws SQLException {
    db.execute("select escapement.define_channel('b', 'OPAQUE', '5 s')");
    assertThat(declare(SHOP, "b", "'OPAQUE', '5 s'")).isEqualTo("UNCHANGED");
    assertThat(declare(SHOP, "b", "'OPAQUE', '6 s'")).contains("UNCHANGED", "reset_channel('b')");
    assertThat(declare(SHOP, "b", "'IDEMPOTENT', '6 s'")).startsWith("REFUSED: an operator has");
    assertThat(stored("b")).isEqualTo("OPAQUE 00:00:05");

    db.execute("select escapement.reset_channel('b')");
    assertRefused(SHOP, "b", "'IDEMPOTENT', '6 s'", "is OPAQUE and can't change");
    assertThat(declare(SHOP, "b", "'OPAQUE', '6 s'")).isEqualTo("CHANGED");
  }

  @Test
  void onlyTheApplicationThatRunsAChannelChangesIt() throws SQLException {
    assertRefused(PRODUCER, "c", "'OPAQUE', '5 s'", "does not run tasks");
    declare(SHOP, "c", "'OPAQUE', '5 s'");
    declareKind("c");
    assertThat(declare(PRODUCER, "c", "'OPAQUE', '6 s'")).startsWith("REFUSED");
    assertRefused(OTHER, "c", "'OPAQUE', '6 s'", "/calling_shop has declared it");
    assertThatThrownBy(() -> as(db, OTHER, declaration(SHOP, "c", "'OPAQUE', '6 s'")))
        .hasMessageContaining("may not use the source");

    db.execute("select escapement.grant_kind('calling_other', 'c')");
    assertThat(declare(OTHER, "c", "'OPAQUE', '6 s'")).startsWith("REFUSED");
    assertRefused(OTHER, "c", "'IDEMPOTENT', '6 s'", "/calling_shop has declared it");
    assertThat(stored("c")).isEqualTo("OPAQUE 00:00:05");
  }

  @Test
  void mistakesAreNamed() throws SQLException {
    declare(SHOP, "d", "'IDEMPOTENT', '5 s'");
    assertRefused(SHOP, "d", "'OPAQUE', '5 s'", "is IDEMPOTENT and can't change to OPAQUE");
    assertRefused(SHOP, "d", "'IDEMPOTENT', '1 h'", "below 1 hour");
    assertRefused(SHOP, "local", "'OPAQUE', '5 s'", "handlers serve it");
    assertRefused(SHOP, "d 2", "'OPAQUE', '5 s'", "a name has letters");
    assertRefused(SHOP, "d2", "'TRANSACTIONAL', null", "an external contract");
    assertRefused(SHOP, "d2", "'QUERYABLE', '5 s'", "settle");
  }

  @Test
  void aLongerTimeoutLengthensOnlyTheLeasesThatTheCodeHasSet() throws SQLException {
    declare(SHOP, "e", "'OPAQUE', '5 s'");
    declareKind("e");
    assertThat(declare(SHOP, "e", "'OPAQUE', '6 min'")).isEqualTo("CHANGED");
    assertThat(declareKind("e")).isEqualTo("UNCHANGED");

    db.execute("select escapement.define_kind('e', p_lease => '7 min')");
    assertThat(declare(SHOP, "e", "'OPAQUE', '8 min'")).contains("UNCHANGED", "lease of kind e");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          f | 'IDEMPOTENT', '5 s', null, %s | '2 h' | '1 h' | null
          g | 'QUERYABLE', '5 s', %s        | '1 h' | '2 h' | '1 s'
          h | 'QUERYABLE', %s, '1 h'        | '5 s' | '6 s' | '1 s'
          """)
  void timesThatCouldRepeatACallWaitUntilItsOutcomeIsKnown(
      String name, String code, String first, String safer, String bolder) throws SQLException {
    declare(SHOP, name, code.formatted(first));
    declareKind(name);
    db.execute(
        "select escapement.submit('/s', '%s', 't', '%<s', '{}', p_max_attempts => 1)"
            .formatted(name));
    long task = db.number("select id from escapement.task where kind = '" + name + "'");
    db.execute(
        "select claim_tasks('w', '{%d}', p_kinds => '{}', p_channels => '{%s}')"
            .formatted(task, name));
    assertThat(declare(SHOP, name, code.formatted(bolder))).startsWith("UNCHANGED: the new times");
    db.execute("select escapement.observe('{%d}', '{1}', '{TIMEOUT}')".formatted(task));
    assertThat(declare(SHOP, name, code.formatted(bolder))).startsWith("UNCHANGED: the new times");
    assertThat(declare(SHOP, name, code.formatted(safer))).isEqualTo("CHANGED");

    db.execute("select escapement.resolve(%d, 'DONE', 'found')".formatted(task));
    assertThat(declare(SHOP, name, code.formatted(bolder))).isEqualTo("CHANGED");
  }

  @ParameterizedTest
  @ValueSource(
      ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
  void ofInstancesThatStartAtOnceTheFirstSetsTheContract(int isolation) throws Exception {
    String name = "race" + isolation;
    ChannelDefinition other =
        new ChannelDefinition(name, Contract.IDEMPOTENT, Duration.ofSeconds(6), null, null);
    declare(SHOP, "unchanged", "'OPAQUE', '5 s'");
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection second = LoginSession.connect(db, SHOP);
        Connection first = LoginSession.connect(db, SHOP)) {
      first.setAutoCommit(false);
      column(first, declaration(SHOP, name, "'OPAQUE', '5 s'"));
      assertThat(declare(SHOP, "unchanged", "'OPAQUE', '5 s'")).isEqualTo("UNCHANGED");
      second.setTransactionIsolation(isolation);
      Future<?> late =
          threads.submit(
              () -> {
                ChannelDeclarations.declare(second, "/" + SHOP, other);
                return true;
              });
      await().until(() -> db.blockedSessions() == 1);
      first.commit();
      assertThatThrownBy(late::get).hasMessageContaining("is OPAQUE and can't change");
    }
    assertThat(stored(name)).isEqualTo("OPAQUE 00:00:05");
  }

  private static void assertRefused(String login, String name, String arguments, String words) {
    assertThatThrownBy(() -> declare(login, name, arguments)).hasMessageContaining(words);
  }

  private static String declare(String login, String name, String arguments) throws SQLException {
    return as(db, login, declaration(login, name, arguments)).getFirst();
  }

  private static String declaration(String application, String name, String arguments) {
    return "select concat_ws(': ', result, note) from escapement.internal_declare_channel('/%s', '%s', %s)"
        .formatted(application, name, arguments);
  }

  /** A kind with the name of its channel. */
  private static String declareKind(String name) throws SQLException {
    return as(
            db,
            SHOP,
            "select result from escapement.declare_kind('/%s', '%s', 'shop', '%s')"
                .formatted(SHOP, name, name))
        .getFirst();
  }

  private static String stored(String name) {
    return db.column(
            """
            select concat_ws(' ', contract, timeout, settle, key_retention)
            from escapement.channel where name = '%s'"""
                .formatted(name))
        .getFirst();
  }
}
