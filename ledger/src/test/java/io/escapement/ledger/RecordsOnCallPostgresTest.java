package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.dispatch.RecordCalls;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records that Kafka does not take, and how an operator finds and changes records. */
class RecordsOnCallPostgresTest {
  private static final String MISSING =
      "can't publish to gone: the topic does not exist; to fix it: create the topic";
  private static final Attribution BY = new Attribution("test", "test");

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  private final RecordCalls records = db.dispatcher().records();

  @BeforeEach
  void defineChannel() {
    sql.run("select define_kafka_channel('kafka', '{orders, order*, gone}')");
  }

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit()")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theRecordsOfARefusedTopicUseNoAttemptsAndLetOthersPass(boolean ofEarlierRelease) {
    publish("select publish('/t', 'g' || n, 'gone', 'v', 'k') from generate_series(1, 300) n");
    publish("select publish('/t', 'ok', 'orders', 'v')");
    sql.run("update task set record_topic = null where " + ofEarlierRelease);
    records.refuseTopic("kafka", "gone", MISSING, "me");

    assertThat(claim()).containsExactly("ok");
    assertThat(sql.number("select sum(attempt) from task")).isOne();
    assertThat(
            sql.run(
                "select subject || ': ' || detail || '; ' || next_step from problems() where problem = 'NOT_PUBLISHED'"))
        .singleElement()
        .asString()
        .startsWith(
            "gone: can't publish to gone: the topic does not exist; waiting records: 300, the oldest is due since")
        .endsWith("create the topic");
    assertThat(sql.number("select due from backlog_by_kind")).isEqualTo(300);
    assertThat(sql.run("select value > 0 from figures() where metric = 'oldest.due.seconds'"))
        .containsExactly("t");
    assertThat(sql.run("select key || ' ' || event_id || ' ' || reason from blocked_keys"))
        .containsExactly("k g1 DEFERRED");
    assertThat(sql.run("select detail from history('/t', 'g7')").getLast())
        .contains("the topic does not exist");
  }

  @Test
  void aTopicThatSeemsToWorkGetsOneRecordAndThenTheOthersInOrder() {
    publish("select publish('/t', 'g' || n, 'gone', 'v') from generate_series(1, 4) n");
    records.refuseTopic("kafka", "gone", MISSING, "me");
    claim();
    sql.run("select cancel('/t', 'g3')");
    long firstWait = records.refusedTopics(List.of("kafka")).getFirst().waitMicros();

    resumeNow();
    assertThat(claim()).containsExactly("g1");
    records.refuseTopic("kafka", "gone", MISSING, "me");
    assertThat(sql.run("select relapses from refused_topic")).containsExactly("1");
    assertThat(firstWait).isLessThanOrEqualTo(2_000_000);

    resumeNow();
    resumeNow();
    assertThat(claim()).containsExactly("g2", "g4");
    sql.run("select observe(array[id], '{1}', '{ACCEPTED}') from task where state = 'CLAIMED'");
    assertThat(
            sql.run(
                "select a.due_at = t.record_waits_since from attempt a join task t on t.id = a.task_id"))
        .as("the wait counts as lateness")
        .containsOnly("t");
    sql.run("update refused_topic set (opened_at, refused_at) = ('2001-01-01', '2001-01-01')");
    assertThat(records.refusedTopics(List.of("kafka"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDispatcherWithoutARightStopsNoTopicThatWorksForAnother(boolean otherRuns) {
    records.refuseTopic("kafka", "gone", MISSING, "denied");
    resumeNow();
    sql.run("update refused_topic set probe_at = now() - interval '1 min' where " + !otherRuns);

    records.refuseTopic("kafka", "gone", MISSING, "denied");

    publish("select publish('/t', 'g', 'gone', 'v')");
    assertThat(claim()).hasSize(otherRuns ? 1 : 0);
  }

  @Test
  void aRecordThatHasExpiredIsAProblemToo() {
    publish(
        "select enqueue('/t', 'e', 'kafka', '{\"topic\": \"orders\"}', 'default', p_expires => now() + '1 hour')");
    sql.run("update task set expires_at = now()");
    sql.run("select reclaim('default', array(select generate_series(0, 255)), 10)");

    assertThat(sql.run("select detail from problems() where problem = 'NOT_PUBLISHED'"))
        .singleElement()
        .asString()
        .contains("TTL_EXPIRED; failed records: 1");
  }

  @Test
  void aKeyWithoutATopicSelectsNoRecordUnlessThatIsAskedFor() {
    publish("select publish('/t', '1', 'orders', 'v', '9')");

    assertThat(sql.run("select unnest(tasks) from find_tasks(p_key => '9')")).isEmpty();
    assertThat(sql.run("select unnest(tasks) from find_tasks(p_key => '9', p_target_keys => true)"))
        .hasSize(1);
  }

  @Test
  void aTopicIsNotForgottenWhileAClaimDefersItsRecord() {
    publish("select publish('/t', 'g', 'gone', 'v')");
    records.refuseTopic("kafka", "gone", MISSING, "me");
    sql.run("update refused_topic set refused_at = now() - interval '2 min'");
    try (OwnerSession claiming = new OwnerSession(db)) {
      claiming.run("begin; select from claim_next('me', 'default', 10)");
      assertThat(records.refusedTopics(List.of("kafka"))).hasSize(1);
      claiming.run("commit");
    }
    assertThat(records.refusedTopics(List.of("kafka"))).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"RETRY", "CANCEL"})
  void aFailedRecordIsAProblemAndIsKeptUntilSomebodyActs(TaskChange change) {
    publish("select publish('/t', 'large', 'orders', 'v', 'k')");
    claim();
    sql.run("select observe(array[id], '{1}', '{REJECTED}', '{too large}') from task");
    sql.run(
        "update intent set accepted_at = '2001-01-01', issued_at = '2001-01-01', last_issued_at = '2001-01-01'");
    sql.run("update attempt set finished_at = '2001-01-01'");
    assertThat(sql.number("select tasks from forget(10)")).isZero();
    String problem =
        "select subject || ': ' || detail from problems() where problem = 'NOT_PUBLISHED'";
    assertThat(sql.run(problem))
        .singleElement()
        .asString()
        .startsWith("orders: too large; failed records: 1");

    assertThat(db.operator().change(change, find(TaskSet.FAILED, "orders", "k"), BY))
        .extracting(TaskChange.Answer::result)
        .containsExactly(
            change == TaskChange.RETRY
                ? TaskChange.Result.RECORD_COPIED
                : TaskChange.Result.DISMISSED);

    assertThat(sql.run(problem)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "orders, 9, done quarantined running timer",
    "order*, 9, done other-topic quarantined running timer",
    ", 9, done other-topic quarantined running subject timer",
    "orders, , binary done other-key quarantined running subject timer",
    "orders, base64:AP8=, binary",
    "gone, , ''"
  })
  void recordsAreFoundByTopicAndKeyInEveryState(String topic, String key, String ids) {
    publish(
        "select publish('/t', id, 'orders', 'v', '9', p_tenant => id) from unnest('{done, running}'::text[]) id");
    claim();
    sql.run("select observe(array[id], '{1}', '{ACCEPTED}') from task where tenant = 'done'");
    publish(
        """
        select publish('/t', 'timer', 'orders', 'v', '9', now() + '1 day'), publish('/t', 'quarantined', 'orders', 'v', '9'),
          publish('/t', 'other-topic', 'orders2', 'v', '9'), publish('/t', 'other-key', 'orders', 'v', '8'),
          publish('/t', 'binary', 'orders', 'v', p_key_bytes => '\\x00ff'), enqueue('/t', 'task', 'work', '{}', 'default'),
          enqueue('/t', 'subject', 'kafka', '{"topic": "orders"}', 'default', p_subject => '9')""");
    sql.run("select quarantine(task) from requests where event_id = 'quarantined'");

    List<TaskSummary> found = find(TaskSet.ALL, topic, key);

    assertThat(String.join(" ", found.stream().map(TaskSummary::id).sorted().toList()))
        .isEqualTo(ids);
    assertThat(found)
        .filteredOn(one -> one.id().equals("binary"))
        .allMatch(one -> (one.topic() + one.targetKey()).equals("ordersbase64:AP8="));
  }

  @Test
  void aCancellationByTopicAndKeyIncludesUndecidedRecords() {
    sql.run(
        "select publish('/t', '1', 'orders', 'v', '9'), publish('/t', '2', 'orders', 'v', '8'), enqueue('/t', '3', 'work', 'x', 'default')");

    assertThat(db.operator().cancelUndecided(filter(TaskSet.OUTSTANDING, "orders", "9"), BY))
        .isOne();

    assertThat(sql.run("select event_id from enqueued where cancelled")).containsExactly("1");
  }

  @Test
  void aRecordThatWaitsForAnEarlierOneBlocksItsKey() {
    publish("select publish('/t', n::text, 'orders', 'v', 'k') from generate_series(1, 2) n");
    claim();
    sql.run("select observe(array_agg(id order by id), '{1, 1}', '{REFUSED, RELEASED}') from task");

    assertThat(sql.run("select key || ' ' || event_id from blocked_keys")).containsExactly("k 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void recordsThatAreMovedTogetherKeepTheirOrder(boolean toNow) {
    publish(
        "select publish('/t', n::text, 'orders', 'v', 'k', now() + n * interval '1 hour') from generate_series(5, 1, -1) n");

    if (toNow) {
      db.operator().change(TaskChange.RUN_NOW, find(TaskSet.WAITING, "orders", null), BY);
    } else {
      sql.run(
          "select reschedule_request('/t', n::text, now() + '1 min') from generate_series(1, 5) n");
    }

    assertThat(sql.run("select event_id from task join intent using (id) order by record_due, id"))
        .containsExactly("1", "2", "3", "4", "5");
  }

  private void resumeNow() {
    sql.run("update refused_topic set probe_at = now()");
    records.resumeTopic("kafka", "gone", "me");
  }

  private void publish(String call) {
    sql.run(call);
    await()
        .until(
            () -> {
              db.ingest().decideEnqueued(null, false, 1_000);
              return sql.number("select count(*) from enqueued") == 0;
            });
  }

  private List<String> claim() {
    return sql.run("select event_id from claim_next(random()::text, 'default', 10)");
  }

  private static TaskFilter filter(TaskSet state, String topic, String key) {
    return new TaskFilter(state, null, null, null, null, key, null, null, topic);
  }

  /** In pages of one task. */
  private List<TaskSummary> find(TaskSet state, String topic, String key) {
    List<TaskSummary> found = new ArrayList<>();
    String after = null;
    do {
      var page = db.reader().tasks().page(filter(state, topic, key).withTargetKeys(), after, 1);
      found.addAll(page.tasks());
      after = page.next();
    } while (after != null);
    return found;
  }
}
