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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The publisher's steps on one thread, with a fault at a chosen point. */
abstract class PublisherFixture {
  private static final AtomicInteger NEXT = new AtomicInteger();
  private static final String PROCESS = "1@host/0123456789abcdef";

  @RegisterExtension final TestLedger db = TestLedger.reused();
  private final DispatchLedger ledger = db.dispatcher();
  final TopicNames own = new TopicNames("protocol" + NEXT.incrementAndGet());
  final UserTopics topics = new UserTopics(db, own, kafka().get("bootstrap.servers"));
  final String topic = topics.create("a", 1, Map.of());
  final KafkaClients clients = new KafkaClients(kafka());
  final TestClock clock = TestClock.manual();
  final TargetTopics targets = new TargetTopics(clients, own, clock);
  private final CommitLog log = new CommitLog(clients, own, System::nanoTime);
  final PublishProblems problems = new PublishProblems(own, clock);
  final MarkerRepair markers = new MarkerRepair(clients, targets, log, problems, own, clock);
  final RecordOrder order = new RecordOrder(ledger.records(), (queue, due) -> {}, clock);
  final List<String> ids = RecordAddress.transactionalIds(own, PROCESS);
  final List<TransactionalSender> senders =
      ids.stream()
          .map(
              id ->
                  new TransactionalSender(
                      bytes -> producer(id, bytes), targets, clients.timeout(), this::nanos))
          .toList();
  final RefusedTopics refused =
      new RefusedTopics(
          ledger.records(), PROCESS, Set.of("kafka"), targets, problems, own.published(), clock);
  final RecordPublisher publisher =
      new RecordPublisher(
          senders, targets, log, markers, refused, order, problems, ledger.attempts(), own);
  final RecordQueries queries = new RecordQueries(this::fence, log, own, problems);
  final Queue<Runnable> afterOpen = new ArrayDeque<>();
  final Queue<Runnable> beforeBegin = new ArrayDeque<>();
  final Queue<Runnable> beforeCommit = new ArrayDeque<>();
  final Queue<Runnable> afterCommit = new ArrayDeque<>();
  final List<String> committers = new ArrayList<>();

  /** A broker with auto.create.topics.enable creates the topics that a producer asks for. */
  final Set<Object> askedFor = new HashSet<>();

  /** A topic that takes no writes, and the producers whose transactions have it. */
  String silent;

  final Set<String> blocked = new HashSet<>();
  Producer<byte[], byte[]> lastOpened;
  private long skippedNanos;
  String claimant = PROCESS;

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

  /** Is called before a subclass's fields are set. */
  Map<String, String> kafka() {
    return UserTopics.KAFKA;
  }

  @AfterEach
  void close() {
    senders.forEach(TransactionalSender::close);
    clients.close();
    topics.close();
    assertThat(db.operator().audit()).isEmpty();
  }

  /** Kafka begins to abort a blocked transaction, but never answers. */
  private void fence(List<String> producers) {
    clients.fence(producers);
    if (producers.stream().anyMatch(blocked::contains)) {
      throw new TimeoutException("no answer");
    }
  }

  private long nanos() {
    return System.nanoTime() + skippedNanos;
  }

  void loseLeases() {
    db.expireLeases();
    db.execute("select escapement.reclaim('default', array(select generate_series(0, 255)), 10)");
  }

  List<RecordAttempt> afterLostLease(String id) {
    loseLeases();
    return claim(id);
  }

  List<RecordAttempt> claim(String... ids) {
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

  /** Lets the records of a topic go that was refused and works again. */
  void probeNow() {
    db.execute("update escapement.refused_topic set probe_at = now()");
    refused.probe();
  }

  long task(String id) {
    return db.number("select first_task from escapement.intent where event_id = '" + id + "'");
  }

  List<String> outcomes(String id) {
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
              if (call.equals("partitionsFor") || call.equals("send")) {
                askedFor.add(
                    arguments[0] instanceof ProducerRecord<?, ?> one ? one.topic() : arguments[0]);
              }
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
                skippedNanos += clients.timeout().toNanos();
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
                } else if (call.equals("initTransactions") && !afterOpen.isEmpty()) {
                  afterOpen.remove().run();
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
