package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.outbox.OutboxEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The enqueued requests of a key are accepted in their order. An id is the key and a number. */
class EnqueuedKeysPostgresTest {

  private static final String WITHOUT_THE_RULE =
      """
      create or replace function out_of_turn(p_requests enqueued[]) returns bigint[]
      language sql return '{}'::bigint[]""";

  private TestLedger db;
  private OwnerSession sql;

  @BeforeEach
  void defineKinds(TestInfo test) {
    db = TestLedger.reusedUnlessMarked(test);
    sql = new OwnerSession(db);
    sql.run(
        """
        select define_kind('step'), define_kind('other step'), set_tenant('t', 1000000);
        select set_key_mode('step', 'ORDERED'), set_key_mode('other step', 'ORDERED', 'step')""");
  }

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit()")).isEmpty();
    sql.close();
    db.drop();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noRequestPassesAnEarlierOneOfItsKey(boolean withRule) {
    if (!withRule) {
      sql.run(WITHOUT_THE_RULE);
    }
    try (OwnerSession other = new OwnerSession(db)) {
      // Transactions share a batch, and the older one has the later request.
      other.run("begin; select pg_current_xact_id()");
      enqueue(sql, "a", 1, 10);
      other.run("select enqueue('/s', 'a11', 'other step', 'x', 't', p_subject => 'a'); commit");
      decideAll(4);

      enqueue(sql, "b", 1, 3);
      other.run("begin; select from enqueued where event_id = 'b1' for update");
      decideAll(4);
      assertThat(sql.run("select detail from history('/s', 'b3')").toString().contains("behind b1"))
          .isEqualTo(withRule);
      other.run("commit");
      decideAll(4);
    }

    // The batch is halved until c2 is alone.
    sql.run("alter table intent add constraint odd check (event_id <> 'c2')");
    enqueue(sql, "c", 1, 4);
    decideAll(4);
    sql.run("alter table intent drop constraint odd");
    sql.run("update enqueued set retry_at = now() where failure is not null");
    decideAll(4);

    // Only the smaller request has room.
    sql.run("select set_tenant('t', 1000, 100)");
    sql.run("select enqueue('/s', 'older', 'work', repeat('x', 200), 't')");
    sql.run("select enqueue('/s', 'd1', 'step', repeat('x', 200), 't', p_subject => 'd')");
    decideAll(4);
    enqueue(sql, "d", 2, 2);
    decideAll(4);
    sql.run("select set_tenant('t', 1000, 1000)");
    decideAll(4);

    assertThat(sql.run("table undecided")).isEmpty();
    for (String key : List.of("a", "b", "c", "d")) {
      List<Integer> accepted = accepted(key);
      assertThat(accepted.equals(range(accepted.size())))
          .as("%s is in order: %s", key, accepted)
          .isEqualTo(withRule);
    }
  }

  @Test
  void aRequestThatIsCommittedLateStaysBeforeWaitingOnesOfItsKey() {
    sql.run("select set_tenant('t', 0)");
    try (OwnerSession late = new OwnerSession(db)) {
      late.run("begin");
      enqueue(late, "a", 1, 1);
      enqueue(sql, "a", 2, 2);
      decideAll(4);
      late.run("commit");
    }
    sql.run("select set_tenant('t', 10)");
    decideAll(4);
    assertThat(accepted("a")).containsExactly(1, 2);
  }

  @Test
  @NewLedger
  void aBacklogBehindALockedRequestIsNotReadAgainAndThenDrainsInFullBatches() {
    enqueue(sql, "a", 1, 3_000);
    try (OwnerSession application = new OwnerSession(db)) {
      application.run("begin; select cancel('/s', 'a1')");
      decideAll(256);
      sql.run("select set_tenant('t', 0)");
      enqueue(sql, "b", 1, 3);
      sql.run("select enqueue('/s', 'c1', 'work', 'x', 't', p_subject => 'a')");
      assertThat(sql.run("select event_id from enqueued where key_hash is null"))
          .containsExactly("c1");
      decideAll(256);
      sql.run("select set_tenant('t', 10000)");
      assertThat(sql.rowsRead("select decide_enqueued(null, true, 10)", "^enqueued"))
          .isLessThan(100);
      assertThat(accepted("a")).isEmpty();
      assertThat(accepted("b")).containsExactly(1, 2, 3);
      assertThat(accepted("c")).containsExactly(1);
      application.run("commit");
    }
    sql.run("select decide_enqueued(null, false, 1)");
    for (int batch = 0; batch < 2; batch++) {
      // Transactions of other tests on this server would keep dead rows, which count as read.
      sql.run("vacuum (index_cleanup on) enqueued");
      assertThat(sql.rowsRead("select decide_enqueued(null, true, 100)", "^enqueued"))
          .isLessThan(1_500);
    }
    assertThat(accepted("a")).isEqualTo(range(202));
  }

  @Test
  void manyBlockedKeysDoNotHideOneThatHasRoom() {
    sql.run(
        """
        select set_tenant('t', 0, 100);
        select enqueue('/s', 'x' || n, 'step', repeat('x', 200), 't', p_subject => 'x' || n)
        from generate_series(1, 100) n""");
    enqueue(sql, "a", 1, 2);
    decideAll(256);
    sql.run("select set_tenant('t', 10, 100)");
    await()
        .until(
            () -> {
              decideAll(4);
              return accepted("a").equals(range(2));
            });
  }

  @Test
  void theTimeOfAReplacementDoesNotGoBackWithinATransaction() {
    sql.run("select define_kind('latest'); select set_key_mode('latest', 'REPLACE')");
    sql.run("begin; select enqueue('/s', '1', 'latest', 'x', 't', p_subject => 'a')");
    // As if the clock had been a minute ahead until now.
    sql.run(
        """
        update enqueued set enqueued_at = enqueued_at + '1 minute';
        select set_config('escapement.replacement_time',
          (current_setting('escapement.replacement_time')::bigint + 60000000)::text, true);
        select enqueue_all('/s', '{2,3}', 'latest', '{x,x}', 't', p_subjects => '{a,a}'); commit""");
    decideAll(4);
    sql.run("select advance_keys(10)");
    assertThat(sql.run("select event_id from requests where state = 'SCHEDULED'"))
        .containsExactly("3");

    assertThatThrownBy(
            () ->
                sql.run(
                    "select enqueue_all('/s', '{4,5}', 'step', '{x,x}', 't', p_subjects => '{a}')"))
        .hasMessageContaining("p_subjects: 1 subjects for 2 ids");
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void competingProcessesKeepTheOrder(boolean withRule) throws Exception {
    long seed = withRule ? new Random().nextLong() : 1;
    System.out.println("seed " + seed);
    if (!withRule) {
      sql.run(WITHOUT_THE_RULE);
    }
    List<String> keys = List.of("a", "b", "c");
    int perKey = 100;
    // A backlog in two transactions, which are decided in equal shares.
    keys.forEach(key -> enqueue(sql, key, 1, 10));
    keys.forEach(key -> enqueue(sql, key, 11, 20));
    List<Future<?>> running = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (String key : keys) {
        Random random = new Random(seed + key.hashCode());
        running.add(threads.submit(() -> enqueueInPieces(key, 21, perKey, random)));
      }
      for (int process = 0; process < 4; process++) {
        int limit = 4 << process;
        running.add(threads.submit(() -> decideUntil(keys.size() * perKey, limit)));
      }
    }
    for (Future<?> one : running) {
      one.get();
    }
    assertThat(keys.stream().allMatch(key -> accepted(key).equals(range(perKey))))
        .isEqualTo(withRule);
  }

  private void enqueueInPieces(String key, int first, int last, Random random) {
    try (OwnerSession application = new OwnerSession(db)) {
      int next = first;
      while (next <= last) {
        int end = Math.min(last, next + random.nextInt(8));
        enqueue(application, key, next, end);
        next = end + 1;
      }
    }
  }

  /** Keeps its snapshot, as an ingest process does. */
  private void decideUntil(int accepted, int limit) {
    try (OwnerSession ingest = new OwnerSession(db)) {
      String[] since = {"null"};
      await()
          .pollInSameThread()
          .until(
              () -> {
                String call =
                    "select quote_nullable(snapshot) from decide_enqueued(%s, false, %d)"
                        .formatted(since[0], limit);
                since[0] = ingest.run(call).getFirst();
                ingest.run("select decide_enqueued(null, true, " + limit + ")");
                return ingest.number("select count(*) from intent") == accepted;
              });
    }
  }

  private static void enqueue(OwnerSession session, String key, int first, int last) {
    session.run(
        """
        select enqueue_all('/s', array_agg('%1$s' || n order by n), 'step', array_agg('x'::text), 't',
          p_subjects => array_agg('%1$s'::text))
        from generate_series(%2$d, %3$d) n"""
            .formatted(key, first, last));
  }

  private void decideAll(int limit) {
    for (boolean waiting : new boolean[] {false, true}) {
      String call = "select more::int from decide_enqueued(null, %s, %d)".formatted(waiting, limit);
      long more;
      do {
        more = sql.number(call);
      } while (more == 1);
    }
  }

  /** The numbers of a key's requests, in the order of their acceptance. */
  private List<Integer> accepted(String key) {
    List<Integer> numbers = new ArrayList<>();
    for (OutboxEvent event : db.events()) {
      if (event instanceof OutboxEvent.Receipt receipt && receipt.decision() == Decision.ACCEPTED) {
        String id = Objects.requireNonNull(receipt.id());
        if (id.startsWith(key)) {
          numbers.add(Integer.valueOf(id.substring(key.length())));
        }
      }
    }
    return numbers;
  }

  private static List<Integer> range(int last) {
    return IntStream.rangeClosed(1, last).boxed().toList();
  }
}
