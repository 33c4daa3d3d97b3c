package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The publisher's steps on one thread, with a fault at a chosen point. */
@Tag("long")
class PublishProtocolKafkaTest {
  private static final AtomicInteger NEXT = new AtomicInteger();
  private static final String PROCESS = "1@host/0123456789abcdef";

  @RegisterExtension final TestLedger db = TestLedger.reused();
  private final DispatchLedger ledger = db.dispatcher();
  private final TopicNames own = new TopicNames("protocol" + NEXT.incrementAndGet());
  private final UserTopics topics = new UserTopics(db, own);
  private final String topic = topics.create("a", 1, Map.of());
  private final KafkaClients clients = new KafkaClients(UserTopics.KAFKA);
  private final TestClock clock = TestClock.manual();
  private final TargetTopics targets = new TargetTopics(clients, own, clock);
  private final CommitLog log = new CommitLog(clients, own, System::nanoTime);
  private final PublishProblems problems = new PublishProblems(own, clock);
  private final RecordOrder order = new RecordOrder(ledger.records(), (queue, due) -> {}, clock);
  private final List<String> ids = RecordAddress.transactionalIds(own, PROCESS);
  private final List<TransactionalSender> senders =
      ids.stream()
          .map(id -> new TransactionalSender(bytes -> producer(id, bytes), targets, this::nanos))
          .toList();
  private final RecordPublisher publisher =
      new RecordPublisher(senders, targets, log, order, problems, ledger.attempts(), own);
  private final RecordQueries queries = new RecordQueries(this::fence, log, own, problems);
  private final Queue<Runnable> beforeBegin = new ArrayDeque<>();
  private final Queue<Runnable> beforeCommit = new ArrayDeque<>();
  private final Queue<Runnable> afterCommit = new ArrayDeque<>();
  private final List<String> committers = new ArrayList<>();

  /** A topic that takes no writes, and the producers whose transactions have it. */
  private String silent;

  private final Set<String> blocked = new HashSet<>();
  private Producer<byte[], byte[]> lastOpened;
  private long skippedNanos;
  private String claimant = PROCESS;

  private record Attempt(
      ClaimedTask claimed, long claimedNanos, boolean isStopped, DispatchLedger ledger)
      implements RecordAttempt {
    @Override
    public void report(Observation seen, boolean kafkaWorks) {
      // A dispatcher stores it on another thread, which a shutdown does not interrupt.
      Thread.interrupted();
      ledger.attempts().observe(List.of(seen));
    }
  }

  @AfterEach
  void close() {
    senders.forEach(TransactionalSender::close);
    clients.close();
    topics.close();
    assertThat(db.operator().audit()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCommitWithoutAnAnswerIsLookedUp(boolean committed) {
    topics.submit(topic, "k", "1", 0);
    (committed ? afterCommit : beforeCommit).add(PublishProtocolKafkaTest::loseAnswer);
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void theCommitOfTheLastTryIsLookedUpToo() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.addAll(Collections.nCopies(2, PublishProtocolKafkaTest::loseAnswer));
    afterCommit.add(PublishProtocolKafkaTest::loseAnswer);
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void aCommitThatAShutdownInterruptsIsLeftToAQuery() {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(
        () -> {
          throw new InterruptException("shutdown");
        });
    publisher.publish(claim("1"));
    queries.answer(claim("1"));
    assertThat(outcomes("1")).containsExactly("IO_ERROR", "QUERY_FOUND");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void aRecordIsNotInDoubtBeforeItsCommitIsAskedFor() {
    topics.submit(topic, "k", "1", 0);
    beforeBegin.add(
        () -> {
          blocked.addAll(ids.subList(0, 2));
          loseAnswer();
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
  }

  @Test
  void aQueryFencesTheSparesToo() {
    topics.submit(topic, "k", "1", 0);
    blocked.addAll(ids.subList(0, 2));
    beforeCommit.add(
        () -> {
          blocked.clear();
          queries.answer(afterLostLease("1"));
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_NOT_FOUND");
    assertThat(topics.values(topic)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "before its producer, 0",
    "before its transaction, 0",
    "before its commit, 0",
    "before its commit, 1"
  })
  void aProcessThatWakesUpAfterTheQueryPublishesNothing(String frozen, int earlierTurns) {
    IntStream.range(0, earlierTurns).forEach(turn -> publisher.publish(List.of()));
    topics.submit(topic, "k", "1", 0);
    if (!frozen.equals("before its producer")) {
      senders.subList(0, 2).forEach(TransactionalSender::open);
    }
    List<RecordAttempt> stale = claim("1");
    Runnable takeOver = () -> queries.answer(afterLostLease("1"));
    if (frozen.equals("before its commit")) {
      beforeCommit.add(takeOver);
    } else {
      takeOver.run();
    }
    publisher.publish(stale);
    assertThat(topics.values(topic)).isEmpty();
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_NOT_FOUND", "ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void negativeControlAQueryWithoutTheFenceDoublesTheRecord() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.add(
        () -> afterLostLease("1").getFirst().report(Observation.Seen.QUERY_NOT_FOUND, null));
    publisher.publish(claim("1"));
    publisher.publish(claim("1"));
    assertThat(topics.values(topic)).containsExactly("1", "1");
  }

  @Test
  void anEntryThatRetentionMayHaveDeletedIsNotTakenAsMissing() throws Exception {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(this::loseLeases);
    publisher.publish(claim("1"));
    topics.read(own.published());
    topics
        .admin
        .deleteRecords(
            Map.of(new TopicPartition(own.published(), 0), RecordsToDelete.beforeOffset(-1)))
        .all()
        .get();
    db.execute(
        "update escapement.attempt set claimed_at = claimed_at - interval '8 days', due_at = due_at - interval '8 days'");
    queries.answer(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_FAILED");
    assertThat(problems.lines()).singleElement().asString().contains("retention");
  }

  @Test
  void aRecordThatIsClaimedOutOfTurnWaitsUntilItsPredecessorIsPublished() throws Exception {
    topics.submit(topic, "k", "in an hour", -3600);
    topics.submit(topic, "k", "3", 1000);
    topics.submit(topic, "k", "2", 2000);
    topics.submit(topic, "k", "1", 3000);
    topics.submit(topic, "other", "other", 0);
    List<RecordAttempt> first = claim("1");
    publisher.publish(claim("3", "2", "other"));
    assertThat(topics.values(topic)).containsExactly("other");
    db.execute("update escapement.task set due_at = now() + '1 hour' where state = 'SCHEDULED'");
    assertThat(dueAfterCheck()).isEmpty();

    publisher.publish(first);
    assertThat(dueAfterCheck()).containsExactly("2", "3");
    publisher.publish(claim("3", "2"));
    assertThat(topics.values(topic)).containsExactly("other", "1", "2", "3");
  }

  @Test
  void aTopicThatIsDeletedWhileItSeemsToWorkHoldsUpNoOther() throws Exception {
    String deleted = topics.create("deleted", 1, Map.of());
    topics.submit(deleted, null, "1", 0);
    publisher.publish(claim("1"));
    topics.admin.deleteTopics(List.of(deleted)).all().get();
    await().until(() -> !topics.admin.listTopics().names().get().contains(deleted));
    topics.submit(deleted, null, "2", 0);
    topics.submit(topic, null, "3", 0);
    publisher.publish(claim("2", "3"));
    assertThat(outcomes("2")).containsExactly("REFUSED");
    assertThat(topics.values(topic)).containsExactly("3");

    topics.create("deleted", 1, Map.of());
    clock.advance(Duration.ofMinutes(1));
    publisher.publish(claim("2"));
    assertThat(topics.values(deleted)).containsExactly("2");
    assertThat(problems.lines()).isEmpty();
  }

  @Test
  void aTopicThatStopsAnsweringBlocksBothProducersAndNoOtherTopic() {
    silent = topics.create("silent", 1, Map.of());
    topics.submit(silent, null, "silent", 0);
    List.of("1", "2", "3").forEach(id -> topics.submit(topic, null, id, 0));
    publisher.publish(claim("1"));
    // That transaction has committed, but lacks a marker.
    blocked.addAll(committers);
    committers.clear();
    publisher.publish(claim("silent", "2"));
    publisher.publish(claim("3"));
    assertThat(outcomes("3")).containsExactly("ACCEPTED");
    assertThat(outcomes("2")).containsExactly("ACCEPTED");
    assertThat(Set.copyOf(committers)).as("two others take turns").hasSize(2);
    assertThat(problems.lines()).singleElement().asString().contains(silent, "does not answer");
    clients.fence(ids);
    assertThat(topics.values(topic)).containsExactly("1", "2", "3");

    // Without the right to see min.insync.replicas:
    for (String name : List.of(topic, silent)) {
      targets.add(described(name, true, 3, 2), Map.of());
    }
    assertThat(targets.refusal(topic)).isNull();
    assertThat(targets.refusal(silent)).as("it would block the spares").isNotNull();
    targets.add(described(silent, true, 3, 3), Map.of());
    targets.add(described(silent, true, 3, 2), Map.of());
    assertThat(targets.refusal(silent)).as("after its recovery").isNull();
  }

  @ParameterizedTest
  @CsvSource({"true, QUERY_FOUND", "false, QUERY_FAILED"})
  void withoutAFenceOnlyACommitIsCertain(boolean committed, String answer) {
    topics.submit(topic, "k", "1", 0);
    (committed ? afterCommit : beforeCommit)
        .add(
            () -> {
              lastOpened.flush();
              blocked.addAll(committers);
              loseAnswer();
            });
    publisher.publish(claim("1"));
    topics.submit(topic, null, "2", 0);
    claimant = "2@host/fedcba9876543210";
    claim("2");
    loseLeases();
    queries.answer(claim("1", "2"));
    assertThat(outcomes("1")).containsExactly("IO_ERROR", answer);
    assertThat(outcomes("2")).as("of another process").endsWith("QUERY_NOT_FOUND");
    problems.published(topic);
    assertThat(problems.lines())
        .hasSize(committed ? 0 : 1)
        .allMatch(line -> line.contains("task " + task("1")));
  }

  @Test
  void aCommitWhoseRecordsAreStoredIsNotGivenUpForATopicThatHasFailedSince() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.add(
        () -> {
          lastOpened.flush();
          targets.deny(topic);
          throw new TimeoutException("no answer yet");
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
  }

  @ParameterizedTest
  @CsvSource({"true, 3, 2, false", "true, 3, 1, true", "true, 1, 1, false", "false, 3, 2, true"})
  void aTopicWithoutALeaderOrEnoughReplicasIsLeftOut(
      boolean led, int replicas, int inSync, boolean refused) {
    targets.add(described(topic, led, replicas, inSync), Map.of("min.insync.replicas", "2"));
    assertThat(targets.refusal(topic) != null).isEqualTo(refused);
  }

  @Test
  void aRecordInDoubtIsLookedUpEvenIfItHasExpired() {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(this::loseLeases);
    publisher.publish(claim("1"));
    db.execute("update escapement.task set expires_at = now() - interval '1 second'");
    queries.answer(afterLostLease("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_FOUND");
  }

  @Test
  void aParkedRecordLosesItsPlace() throws Exception {
    topics.submit(topic, "k", "1", 2);
    topics.submit(topic, "k", "2", 1);
    claim("1");
    publisher.publish(claim("2"));
    db.execute("update escapement.task set tries_left = 0 where state = 'CLAIMED'");
    loseLeases();
    assertThat(dueAfterCheck()).containsExactly("2");
    publisher.publish(claim("2"));
    assertThat(topics.values(topic)).containsExactly("2");
  }

  /** Kafka begins to abort a blocked transaction, but never answers. */
  private void fence(List<String> producers) {
    clients.fence(producers);
    if (producers.stream().anyMatch(blocked::contains)) {
      throw new TimeoutException("no answer");
    }
  }

  private static TopicDescription described(String name, boolean led, int replicas, int inSync) {
    Node node = new Node(1, "127.0.0.1", 1);
    TopicPartitionInfo partition =
        new TopicPartitionInfo(
            0,
            led ? node : null,
            Collections.nCopies(replicas, node),
            Collections.nCopies(inSync, node));
    return new TopicDescription(name, false, List.of(partition));
  }

  private long nanos() {
    return System.nanoTime() + skippedNanos;
  }

  private List<String> dueAfterCheck() throws InterruptedException {
    clock.advance(Duration.ofMinutes(1));
    order.runOnce();
    return db.column(
        "select event_id from escapement.requests where due_at <= now() and state = 'SCHEDULED'"
            + " order by due_at");
  }

  private static void loseAnswer() {
    throw new KafkaException("no answer");
  }

  private void loseLeases() {
    db.expireLeases();
    db.execute("select escapement.reclaim('default', array(select generate_series(0, 255)), 10)");
  }

  private List<RecordAttempt> afterLostLease(String id) {
    loseLeases();
    return claim(id);
  }

  private List<RecordAttempt> claim(String... ids) {
    List<RecordAttempt> attempts = new ArrayList<>();
    for (String id : ids) {
      List<Long> task = List.of(task(id));
      long sent = nanos();
      String owner = claimant + "/default/" + sent;
      ClaimAnswer answer =
          await()
              .until(
                  () -> ledger.claims().claim(owner, WorkFilter.ANY, task, 0).getFirst(),
                  one -> !(one instanceof ClaimAnswer.NotDue));
      attempts.add(new Attempt(((ClaimAnswer.Claimed) answer).lease(), sent, false, ledger));
    }
    return attempts;
  }

  private long task(String id) {
    return db.number("select first_task from escapement.intent where event_id = '" + id + "'");
  }

  private List<String> outcomes(String id) {
    return db.column(
        "select outcome from escapement.attempt where task_id = " + task(id) + " order by number");
  }

  @SuppressWarnings("unchecked")
  private Producer<byte[], byte[]> producer(String id, int batchBytes) {
    Producer<byte[], byte[]> real = clients.producer(id, batchBytes);
    lastOpened = real;
    List<Callback> unanswered = new ArrayList<>();
    AtomicBoolean committing = new AtomicBoolean();
    return (Producer<byte[], byte[]>)
        java.lang.reflect.Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Producer.class},
            (proxy, method, arguments) -> {
              String call = method.getName();
              boolean commits = call.equals("commitTransaction");
              if (call.equals("send")
                  && ((ProducerRecord<?, ?>) arguments[0]).topic().equals(silent)) {
                blocked.add(id);
                unanswered.add((Callback) arguments[1]);
                return new CompletableFuture<>();
              } else if (call.equals("beginTransaction") && !beforeBegin.isEmpty()) {
                beforeBegin.remove().run();
              } else if (call.equals("close")) {
                unanswered.forEach(one -> one.onCompletion(null, new KafkaException("closed")));
              } else if (blocked.contains(id) && (commits || call.equals("initTransactions"))) {
                if (commits) {
                  real.flush();
                }
                skippedNanos += KafkaClients.TIMEOUT.toNanos();
                throw new TimeoutException("no answer");
              } else if (commits) {
                committers.add(id);
              }
              // A commit that times out is called again.
              if (commits && !committing.getAndSet(true) && !beforeCommit.isEmpty()) {
                beforeCommit.remove().run();
              }
              try {
                Object result = method.invoke(real, arguments);
                committing.set(false);
                if (commits && !afterCommit.isEmpty()) {
                  afterCommit.remove().run();
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
