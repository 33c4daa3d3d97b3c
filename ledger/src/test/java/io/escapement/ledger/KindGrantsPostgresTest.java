package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Two applications share a ledger. {@code shop} is restricted; {@code open}, the control, is not.
 */
class KindGrantsPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();

  private static final String SHOP = "kinds_shop";
  private static final String OPEN = "kinds_open";
  private static final String SLOTS = "array(select generate_series(0, 255))";

  @BeforeEach
  void define() {
    db.execute(
        """
        do $$ begin
          create role kinds_group;
          create role kinds_shop login password 'kinds_shop'
            in role escapement_app, escapement_dispatcher;
          create role kinds_open login password 'kinds_open'
            in role escapement_app, escapement_dispatcher, kinds_group;
        exception when duplicate_object then null;
        end $$;
        set search_path = escapement;
        select define_channel(c, 'IDEMPOTENT', '1 s') from unnest('{hotel,bank,mail}'::text[]) c;
        select define_kind(k, p_channels => array[c], p_lease => '5 min')
        from (values ('shop.close', 'local'), ('shop.tell', 'hotel'), ('shop.mail', 'mail'),
                     ('hr.pay', 'local'), ('hr.wire', 'bank'), ('hr.mail', 'mail')) v(k, c);
        select grant_source('escapement_app', '/');
        select grant_kind('kinds_shop', 'shop.*');
        """);
  }

  @Test
  void aRestrictedLoginEnqueuesChangesAndReadsOnlyItsKinds() throws SQLException {
    submit("hr.pay");
    as(OPEN, "select enqueue('/s', 'undecided', 'hr.pay', '{}', 'acme')");
    List<String> calls = new ArrayList<>();
    calls.add("select enqueue('/s', '1', 'hr.pay', '{}', 'acme')");
    calls.add("select enqueue_all('/s', '{2,3}', 'hr.pay', '{a,b}', 'acme')");
    for (String id : List.of("hr.pay", "undecided")) {
      calls.add("select history('/s', '%s')".formatted(id));
      calls.add("select reschedule_request('/s', '%s', now() + '1 day')".formatted(id));
      calls.add("select cancel('/s', '%s')".formatted(id));
    }
    for (String call : calls) {
      assertThatThrownBy(() -> as(SHOP, call), call)
          .hasMessageContaining("kinds_shop may not")
          .hasMessageContaining("hr.pay; an operator can allow it: select escapement.grant_kind(");
      assertThat(as(OPEN, call)).as(call).isNotEmpty();
    }

    as(SHOP, "select enqueue('/s', 'own', 'shop.close', '{}', 'acme')");
    assertThat(as(SHOP, "select event from history('/s', 'own')")).containsExactly("ENQUEUED");
    assertThat(as(SHOP, "select result from reschedule_request('/s', 'own', now())"))
        .containsExactly("RESCHEDULED");
    assertThat(as(SHOP, "select result from cancel('/s', 'own')"))
        .containsExactly("CANCELLED_UNSTARTED");

    db.execute(
        "insert into escapement.refusal (enqueued, kind, source, event_id, decision, reason)"
            + " values (true, 'hr.pay', '/s', 'refused', 'invalid', 'why')");
    assertThat(as(SHOP, "select history('/s', 'refused')")).isEmpty();
    assertThat(as(OPEN, "select history('/s', 'refused')")).hasSize(1);
  }

  @Test
  void aRestrictedLoginClaimsOnlyItsKindsOnAnyChannel() throws SQLException {
    String tasks = submit("shop.close", "shop.mail", "hr.pay", "hr.mail");
    assertThat(
            as(
                SHOP,
                "select concat_ws(' ', answer, (leased).kind, (leased).tenant, (refused).kind, (refused).tenant) from claim_tasks('shop', %s)"
                    .formatted(tasks)))
        .containsExactlyInAnyOrder("CLAIMED shop.close acme", "CLAIMED shop.mail acme");
    String due = "select kind from claim_next('due', 'default', 10, '{hr.pay}', '{local,mail}')";
    assertThat(as(SHOP, due)).isEmpty();
    assertThat(as(OPEN, due)).containsExactlyInAnyOrder("hr.pay", "hr.mail");
  }

  @Test
  void theReleasedClaimRefusesOtherKindsAndSaysNothingAboutThem() throws SQLException {
    String tasks = submit("shop.close", "hr.pay");
    assertThat(
            as(
                SHOP,
                "select concat_ws(' ', answer, kind, tenant) from claim('shop', null, %s)"
                    .formatted(tasks)))
        .containsExactlyInAnyOrder("CLAIMED shop.close acme", "NOT_CLAIMABLE");
  }

  @Test
  void theAttemptsOfOtherKindsDoNotExistForARestrictedLogin() throws SQLException {
    String tasks = submit("hr.pay", "shop.close");
    as(OPEN, "select claim_tasks('hr', %s)".formatted(tasks));
    String foreign = "(%s)[1]".formatted(tasks);

    for (String call :
        List.of(
            "internal_repeat_claim('hr', internal_tasks_of_claim('hr', 'default', 0))",
            "claimed_by('hr')",
            "claimed_by('hr', %s)".formatted(tasks))) {
      assertThat(as(SHOP, "select kind from " + call)).containsExactly("shop.close");
      assertThat(as(OPEN, "select kind from " + call)).hasSize(2);
    }
    String renew = "select answer from renew(%s, '{1,1}')".formatted(tasks);
    assertThat(as(SHOP, renew)).containsExactly("LOST", "RENEWED");
    assertThat(as(OPEN, renew)).containsExactly("RENEWED", "RENEWED");
    String fence = "select fence(%s, 1)".formatted(foreign);
    assertThat(as(SHOP, fence)).containsExactly("LOST");
    assertThat(as(OPEN, fence)).containsExactly("HELD");
    String observe =
        "select concat_ws(' ', answer, state) from observe(%s, '{1,1}', '{COMPLETED,COMPLETED}')"
            .formatted(tasks);
    assertThat(as(SHOP, observe)).containsExactly("NO_SUCH_ATTEMPT", "APPLIED DONE");
    assertThat(as(OPEN, observe)).containsExactly("APPLIED DONE", "REPEATED DONE");
    String outcome = "select outcome(%s, 1)".formatted(foreign);
    assertThat(as(SHOP, outcome)).containsExactly("null");
    assertThat(as(OPEN, outcome)).containsExactly("COMPLETED");
  }

  @Test
  void aRestrictedLoginEndsAllExpiredLeasesAndLearnsOnlyOfItsOwn() throws SQLException {
    String tasks = submit("shop.close", "hr.pay");
    as(OPEN, "select claim_tasks('hr', %s)".formatted(tasks));
    db.expireLeases();
    assertThat(as(SHOP, "select task_id from reclaim('default', %s, 10) offset 1".formatted(SLOTS)))
        .isEqualTo(db.column("select id from escapement.task where kind = 'shop.close'"));
    assertThat(db.column("select state from escapement.task")).containsOnly("SCHEDULED");
  }

  @Test
  void aRestrictedLoginSuspendsOnlyAChannelThatNoOtherKindUses() throws SQLException {
    for (String channel : List.of("bank", "mail")) {
      String suspend = "select suspend('%s', 'test')".formatted(channel);
      assertThatThrownBy(() -> as(SHOP, suspend)).hasMessageContaining("kinds_shop may not claim");
      assertThat(as(OPEN, suspend)).containsExactly("PAUSED");
    }
    assertThat(as(SHOP, "select suspend('hotel', 'test')")).containsExactly("PAUSED");
  }

  @Test
  void aRestrictedLoginReportsOnlyItsOwnDispatchersAndWhatTheyMayRun() throws SQLException {
    String report =
        "select report_process(md5('%s')::uuid, '%s', 'host', 1, 'v', '%s', 0, '{default}',"
            + " '{shop.close,hr.pay}', '{local,hotel,bank}', '{}', '{}', '{}', '{}')";
    String processes = "select concat_ws(' ', state, kinds, channels) from escapement.process";
    as(OPEN, report.formatted("hr", "dispatcher", "RUNNING"));
    db.execute("update escapement.process set seen_at = now() - interval '1 minute'");
    as(SHOP, report.formatted("hr", "dispatcher", "STOPPED"));
    as(SHOP, report.formatted("hr", "dispatcher", "WAITING"));
    as(SHOP, report.formatted("shop", "dispatcher", "DEGRADED"));
    assertThatThrownBy(() -> as(SHOP, report.formatted("other", "relay", "LEADER")))
        .hasMessageContaining("only dispatchers");
    assertThat(db.column(processes))
        .containsExactlyInAnyOrder(
            "RUNNING {shop.close,hr.pay} {local,hotel,bank}",
            "DEGRADED {shop.close} {local,hotel}");
  }

  @Test
  void rightsAreSeparateAndRevokingTheLastGrantOpensNothing() throws SQLException {
    String granted = "select granted_kinds('{shop.close,hr.pay,hr.payroll}')";
    String enqueue = "select enqueue('/s', '1', 'hr.pay', '{}', 'acme')";
    db.execute("select escapement.grant_kind('kinds_shop', 'hr.pay', p_claim => false)");
    as(SHOP, enqueue);
    assertThat(as(SHOP, granted)).containsExactly("{shop.close}");
    db.execute("select escapement.grant_kind('kinds_shop', 'hr.pay', p_enqueue => false)");
    assertThatThrownBy(() -> as(SHOP, enqueue)).hasMessageContaining("may not enqueue");
    assertThat(as(SHOP, "select history('/s', '1')")).hasSize(1);
    assertThat(as(SHOP, granted)).containsExactly("{shop.close,hr.pay}");

    assertThat(
            db.column(
                "select escapement.revoke_kind('kinds_shop', k)"
                    + " from unnest('{hr.pay,shop.*,shop.*}'::text[]) k"))
        .containsExactly("REVOKED", "REVOKED", "NOT_FOUND");
    assertThat(as(SHOP, "select granted_kinds(null)")).containsExactly("{}");
    assertThatThrownBy(() -> as(SHOP, "select history('/s', '1')"))
        .hasMessageContaining("may not read");
    db.execute("select escapement.grant_kind('kinds_shop', '*')");
    assertThat(as(SHOP, granted)).containsExactly("{shop.close,hr.pay,hr.payroll}");

    assertThat(as(OPEN, "select granted_kinds(null)")).containsExactly("null");
    db.execute("select escapement.grant_kind('kinds_group', 'hr.pay')");
    assertThat(as(OPEN, "select granted_kinds(null)")).containsExactly("{hr.pay}");
    assertThat(db.column("select escapement.granted_kinds(null)")).containsExactly("null");

    assertThatThrownBy(() -> db.execute("select escapement.grant_kind('postgres', 'hr.pay')"))
        .hasStackTraceContaining("can't be restricted");
    assertThatThrownBy(() -> db.execute("select escapement.grant_kind('kinds_shop', 'shop.')"))
        .hasStackTraceContaining("there is no kind shop.; define it first, or end a prefix with *");
  }

  /** Admits a request of each kind, with the kind as its id. Returns the tasks as an SQL array. */
  private String submit(String... kinds) {
    List<String> tasks = new ArrayList<>();
    var ingest = db.ingest();
    for (String kind : kinds) {
      db.submit(ingest, Requests.request(kind).namespace("/s").kind(kind).build());
      tasks.addAll(db.column("select id from escapement.task where kind = '" + kind + "'"));
    }
    return "array" + tasks + "::bigint[]";
  }

  private List<String> as(String login, String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(db.config().url(), login, login);
        Statement statement = connection.createStatement()) {
      statement.execute("set search_path = escapement, public");
      List<String> values = new ArrayList<>();
      try (ResultSet rows = statement.executeQuery(query)) {
        while (rows.next()) {
          values.add(String.valueOf(rows.getString(1)));
        }
      }
      return values;
    }
  }
}
