package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.column;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The applications shop and booking share a ledger. Their logins begin with {@code owning_}. */
class KindOwnersPostgresTest {
  @RegisterExtension private final TestLedger reused = TestLedger.reused();

  private TestLedger db = reused;

  @BeforeEach
  void setUp() {
    run(
        "select setup_application('owning_' || a, null, a) from unnest('{shop,booking}'::text[]) a");
  }

  @Test
  void aNewNameUnderAnotherApplicationsPrefixIsReserved() {
    assertThatThrownBy(() -> declare("shop", "booking.send"))
        .hasMessageContaining("its name is granted to another login");
  }

  @Test
  void aDefaultGrantIsRefusedIfItCoversAnOperatorsKindThatAnotherLoginRuns() {
    run("select define_kind('hotel.close'), grant_kind('owning_shop', 'hotel.close')");

    assertThatThrownBy(() -> run("select setup_application('owning_hotel', null, 'hotel')"))
        .hasMessageContainingAll("hotel.close", "owning_shop", "p_kinds");
  }

  @Test
  void aGroupIsSharedWithAllItsKinds() {
    declare("shop", "a", "g");
    declare("booking", "b", "g");
    declare("booking", "c", "g");
    run("select set_key_mode('a', 'ORDERED', 'g'), set_key_mode('b', 'ORDERED', 'g')");
    declare("booking", "c", "g");

    assertThat(keyOf("a")).isEqualTo(keyOf("b")).isEqualTo(keyOf("c"));
  }

  @Test
  void theDefaultGrantNeverCoversAnotherApplicationsKinds() {
    declare("shop", "hotel.close");
    run("select setup_application('owning_hotel', null, 'hotel'), define_kind('hotel.plain')");
    assertThat(kindsOf("hotel")).containsExactly("hotel.plain");
    assertThat(declare("shop", "hotel.remind")).isEqualTo("CREATED");
    assertThat(declare("hotel", "hotel.close")).isEqualTo("REFUSED");
    run("select reset_kind('hotel.close')");
    assertThat(kindsOf("shop")).containsExactly("hotel.close", "hotel.remind");

    long task = submit("hotel.close");
    String claim = "select kind from claim_next('w', 'shop', 1)";
    String complete = "select complete_tasks('{%d}', '{1}')".formatted(task);
    assertThat(as("hotel", claim)).isEmpty();
    assertThat(as("shop", claim)).containsExactly("hotel.close");
    assertThatThrownBy(() -> as("hotel", complete)).hasMessageContaining("the lease expired");
    assertThatThrownBy(() -> as("hotel", "select enqueue('/hotel', '1', 'hotel.close', '', 't')"))
        .hasMessageContaining("may not enqueue");

    run("select grant_kind('owning_hotel', 'hotel.*')");
    assertThat(as("hotel", complete)).hasSize(1);
    run("select setup_application('owning_early'), grant_kind('owning_early', 'hotel.*')");
    run("select setup_application('owning_early', null, 'hotel')");
    assertThat(kindsOf("early")).contains("hotel.close");
  }

  @Test
  void rightsFollowTheOwnerToItsOtherLoginsAndThroughAHandover() {
    run("select declare_kind('/shop', 'booking.close', 'shop')");
    declare("shop", "cart");
    run("select setup_application('owning_second', null, 'shop')");
    run("select setup_application('owning_shop', p_kinds => '{work}')");
    assertThat(kindsOf("second")).containsExactly("booking.close", "cart");

    run("select reset_kind('booking.close')");
    assertThat(declare("booking", "booking.close")).isEqualTo("CHANGED");
    assertThat(declare("shop", "booking.close")).isEqualTo("REFUSED");
    assertThat(kindsOf("booking")).containsExactly("booking.close");
    assertThat(kindsOf("shop")).containsExactly("cart", "work");
    assertThat(kindsOf("second")).containsExactly("cart");
  }

  @Test
  void theDefaultGrantCoversTheLoginsOtherSourcesUntilItIsRevoked() {
    declare("shop", "shop.a");
    declare("shop", "cart");
    as("shop", "select declare_kind('/shop/eu', 'shop.b', 'shop')");
    assertThat(kindsOf("shop")).containsExactly("cart", "shop.a", "shop.b");
    run("select revoke_kind('owning_shop', 'shop.*')");
    assertThat(kindsOf("shop")).isEmpty();
  }

  @Test
  void groupsOfOneNameMeetOnlyWhileAnOperatorSharesThem() {
    declare("shop", "a", "booking.send");
    declare("shop", "b", "booking.send");
    declare("booking", "booking.send", "booking.send");
    assertThat(keyOf("a")).isEqualTo(keyOf("b")).isNotEqualTo(keyOf("booking.send"));
    assertThatThrownBy(() -> run("select set_key_mode('work', 'ORDERED', 'booking.send')"))
        .hasMessageContaining("several applications have a key group booking.send");

    run("select set_key_mode('a', 'ORDERED', 'booking.send')");
    run("select set_key_mode('booking.send', 'ORDERED')");
    assertThat(keyOf("a")).isEqualTo(keyOf("b")).isNotEqualTo(keyOf("booking.send"));
    run("select set_key_mode('booking.send', 'ORDERED', 'booking.send')");
    declare("booking", "booking.send", "booking.send");
    assertThat(keyOf("booking.send")).isEqualTo(keyOf("b"));

    run("select reset_kind('booking.send')");
    declare("booking", "booking.send", "booking.send");
    assertThat(keyOf("booking.send")).isNotEqualTo(keyOf("b"));
  }

  @Test
  void anApplicationJoinsAnOperatorsGroupOnlyIfItRunsAKindOfIt() {
    run("select set_key_mode('work', 'ORDERED', 'g'), grant_kind('owning_shop', 'work')");
    declare("shop", "a", "g");
    declare("booking", "b", "g");
    assertThat(keyOf("work")).isEqualTo(keyOf("a")).isNotEqualTo(keyOf("b"));
  }

  @Test
  void aKindTakesItsKeysToItsNextOwner() {
    run("select declare_kind('/shop', 'booking.a', 'shop')");
    declare("shop", "booking.a", "g");
    String key = keyOf("booking.a");
    run("select reset_kind('booking.a')");
    declare("booking", "booking.a", "g");
    declare("booking", "booking.b", "g");
    declare("shop", "c", "g");
    assertThat(key)
        .isEqualTo(keyOf("booking.a"))
        .isEqualTo(keyOf("booking.b"))
        .isNotEqualTo(keyOf("c"));
  }

  @Test
  void keyModesMayBeInLowerCase() {
    run("select set_key_mode('work', 'replace', null, '1 s')");
    as("shop", "select declare_kind('/shop', 'a', 'shop', p_key_mode => 'ordered')");
    assertThat(run("select key_mode from kinds order by name"))
        .containsExactly("ORDERED", "REPLACE");
  }

  @Test
  void aSearchByKeyFindsTasksOfFormerGroupsAndOfEachChannel() {
    declare("shop", "a", "g");
    long first = submit("a");
    declare("shop", "a", "h");
    long second = submit("a");
    run(
        """
        select set_key_mode('a', 'NONE'), define_channel('sms', 'OPAQUE', '1 s');
        select define_kind('news', null, '{local,sms}', 'PREFERENCE');
        select set_key_mode('news', 'ORDERED');
        select set_preference('t', 'key', c, 'to', true) from unnest('{local,sms}'::text[]) c""");
    submit("news");
    run("select define_kind('news', null, '{local}')");
    assertThat(found("'a'")).containsExactly(first, second);
    assertThat(found("'news'")).hasSize(2);
    assertThat(found("null")).hasSize(4);
  }

  @Test
  void anOpenDeclarationDelaysNoUnrelatedDefinition() throws SQLException {
    try (Connection shop = begin("shop")) {
      column(shop, "select internal_declare_channel('/shop', 'sms', 'OPAQUE', '1 s')");
      column(shop, "select declare_kind('/shop', 'a', 'shop', 'sms')");
      column(shop, "select declare_kind('/shop', 'b', 'shop', p_key_mode => 'ORDERED')");
      as(
          "booking",
          """
          select set_config('lock_timeout', '1s', true);
          select internal_declare_channel('/booking', 'mail', 'OPAQUE', '1 s');
          select declare_kind('/booking', 'c', 'q', p_key_mode => 'ORDERED', p_key_group => 'b')""");
      run(
          """
          select set_config('lock_timeout', '1s', true);
          select define_kind('d'), set_key_mode('d', 'ORDERED'), reset_kind('c'), retire_kind('d'),
            define_channel('mail'), reset_channel('mail'), retire_channel('mail')""");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          declare_kind('/shop', 'a', 'q', 'sms') |         | retire_channel('sms')                     | kind a uses it
          declare_kind('/shop', 'a', 'q', 'sms') |         | define_channel('sms', null, '1 min')      | lease of kind a
          declare_kind('/shop', 'a', 'q', 'sms') | booking | declare_kind('/booking', 'b', 'q', 'sms') | kinds of other logins
          declare_kind('/shop', 'a', 'q')        | booking | declare_kind('/booking', 'a', 'q')        | REFUSED
          declare_kind('/shop', 'a', 'q')        | shop    | declare_kind('/shop', 'b', 'q')           | CREATED
          declare_kind('/shop', 'old', 'q')      |         | retire_kind('old')                        | [RETIRED]
          internal_declare_channel('/shop', 'sms', 'OPAQUE', '1 min') | | define_kind('a', null, '{sms}') | shorter than the lease
          """)
  void aRelatedDefinitionWaitsForAnOpenDeclarationAndSeesIt(
      String first, String application, String second, String answer) throws Exception {
    declare("shop", "old");
    as("shop", "select internal_declare_channel('/shop', 'sms', 'OPAQUE', '1 s')");
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection shop = begin("shop")) {
      column(shop, "select " + first);
      Future<String> late = threads.submit(() -> answerOrError(application, "select " + second));
      await().until(() -> db.blockedSessions() == 1);
      shop.commit();
      assertThat(late.get()).contains(answer);
    }
  }

  @Test
  void operatorsWhoNameOneGroupAtOnceShareIt() throws Exception {
    declare("shop", "a");
    try (ExecutorService threads = Executors.newCachedThreadPool();
        OwnerSession first = new OwnerSession(db)) {
      first.run("begin; select set_key_mode('a', 'ORDERED', 'g')");
      Future<?> second = threads.submit(() -> run("select set_key_mode('work', 'ORDERED', 'g')"));
      await().until(() -> db.blockedSessions() == 1);
      first.run("commit");
      second.get();
    }
    assertThat(keyOf("a")).isEqualTo(keyOf("work"));
  }

  @Tag("long")
  @Test
  void rightsCostTheSameWithTenTimesTheKindsAndGrants() {
    db = TestLedger.create();
    try {
      setUp();
      Map<String, Long> few = rowsReadWithKinds(1, 10);
      assertThat(rowsReadWithKinds(11, 100))
          .allSatisfy((call, rows) -> assertThat(rows).as(call).isLessThan(few.get(call) + 5));
    } finally {
      db.drop();
    }
  }

  private Map<String, Long> rowsReadWithKinds(int first, int last) {
    String each = " from generate_series(%d, %d) n".formatted(first, last);
    as("shop", "select declare_kind('/shop', 'own' || n, 'shop')" + each);
    run(
        """
        select define_kind('p' || n || '.a', 'shop'), grant_kind('owning_shop', 'p' || n || '.*'),
          grant_kind('owning_booking', 'own' || n), grant_source('owning_booking', '/b' || n)"""
            + each);
    String tasks = "'{%d,%d}'".formatted(submit("own" + last), submit("p" + last + ".a"));
    Map<String, Long> rows = new LinkedHashMap<>();
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run("set session authorization owning_shop");
      for (String call :
          List.of(
              "claim_next('w', 'shop', 2)",
              "claim_next('empty', 'shop', 2)",
              // A fetch also reports its worker to status, but only every two seconds. With a new
              // name it always does. The report lists the worker's kinds, so it has only one.
              "worker_fetch(gen_random_uuid()::text, 'shop', 1, '{own1}')",
              // A fetch of all kinds, without a report.
              "internal_worker_tasks('w', 'shop', 1, null)",
              "internal_timers('shop', '{0}', null, null, '-infinity', now(), 1)",
              "horizon('shop', '{0}', null, now(), 1)",
              "lanes_of($)",
              "renew($, '{1,1}')",
              "complete_tasks(($::bigint[])[:1], '{1}')",
              "observe($, '{1,1}', '{COMPLETED,COMPLETED}')",
              "enqueue('/shop', $, 'own1', '', 't')",
              "cancel('/shop', $)")) {
        String query = "select " + call.replace("$", tasks);
        rows.put(call, sql.rowsRead(query, "^(kind|source_grant|application_login)"));
      }
      sql.run("reset session authorization");
    }
    return rows;
  }

  @Test
  @Tag("long")
  void anUpgradeKeepsKeysAndTheKindsThatALoginUses() throws Exception {
    db = TestLedger.createEmpty();
    try {
      ReleasedLedger.FORMAT_3.restore(db.config());
      run("select setup_application('owning_shop', null, 'shop')");
      declare("shop", "booking.close", "booking.send");
      declare("shop", "booking.shared", "booking.shared");
      long regrouped = submit("booking.shared");
      declare("shop", "booking.shared", "g");
      run("select set_key_mode('report', 'REPLACE', 'a, b', '1 h')");
      long unkeyed = submit("report");
      run("select set_key_mode('report', 'NONE')");
      setUp();
      declare("booking", "booking.send");
      as("booking", "select declare_kind('/booking', 'booking.send', 'other')");
      run("select setup_application('owning_granted', null, 'booking')");
      run("select grant_kind('owning_granted', 'booking.*')");
      as(
          "booking",
          """
          select report_process(gen_random_uuid(), 'dispatcher', 'h', 1, 'v', 'RUNNING', 0, '{shop}',
            '{booking.shared}', '{local}', '{}', '{}', '{}', '{}')""");
      String key = keyOf("booking.close");

      Migrator.migrate(db.config());

      assertThat(kindsOf("shop")).containsExactly("booking.close", "booking.shared");
      assertThat(kindsOf("booking")).containsExactly("booking.send", "booking.shared");
      assertThat(kindsOf("granted")).hasSize(3);
      run("select revoke_kind('owning_granted', 'booking.*')");
      as("booking", "select enqueue('/booking', '1', 'booking.close', '', 't')");
      assertThat(found("null")).contains(regrouped, unkeyed);
      assertThat(declare("shop", "booking.close", "booking.send")).isEqualTo("UNCHANGED");
      declare("shop", "booking.remind", "booking.send");
      declare("booking", "booking.send", "booking.send");
      assertThat(key)
          .isEqualTo(keyOf("booking.close"))
          .isEqualTo(keyOf("booking.remind"))
          .isNotEqualTo(keyOf("booking.send"));

      run("select reset_kind('booking.close')");
      declare("booking", "booking.close");
      assertThat(kindsOf("shop")).containsExactly("booking.remind", "booking.shared");
    } finally {
      db.drop();
    }
  }

  private String declare(String application, String kind) {
    return as(
            application,
            "select result from declare_kind('/%1$s', '%2$s', '%1$s')".formatted(application, kind))
        .getFirst();
  }

  private String declare(String application, String kind, String group) {
    return as(
            application,
            """
        select result
        from declare_kind('/%1$s', '%2$s', '%1$s', p_key_mode => 'ORDERED', p_key_group => '%3$s')"""
                .formatted(application, kind, group))
        .getFirst();
  }

  private List<String> kindsOf(String application) {
    return as(application, "select unnest(granted_kinds(null)) order by 1");
  }

  /** Admits a request with the subject "key", and returns its task. */
  private long submit(String kind) {
    run("select submit('/s', gen_random_uuid()::text, 't', '%s', '{}', 'key')".formatted(kind));
    return db.number("select max(id) from escapement.task where kind = '" + kind + "'");
  }

  private String keyOf(String kind) {
    return run("select key_hash from task where id = " + submit(kind)).getFirst();
  }

  private List<Long> found(String kind) {
    return run(
            "select unnest(tasks) from find_tasks('outstanding', %s, p_key => 'key')"
                .formatted(kind))
        .stream()
        .map(Long::valueOf)
        .toList();
  }

  private String answerOrError(String application, String sql) {
    try {
      return (application == null ? run(sql) : as(application, sql)).toString();
    } catch (IllegalStateException e) {
      return e.getMessage();
    }
  }

  private List<String> run(String sql) {
    try (OwnerSession session = new OwnerSession(db)) {
      return session.run(sql);
    }
  }

  private List<String> as(String application, String sql) {
    return run(
        "select set_config('session_authorization', 'owning_%s', true); %s"
            .formatted(application, sql));
  }

  private Connection begin(String application) throws SQLException {
    Connection connection = LoginSession.connect(db, "owning_" + application);
    column(connection, "set search_path = escapement");
    connection.setAutoCommit(false);
    return connection;
  }
}
