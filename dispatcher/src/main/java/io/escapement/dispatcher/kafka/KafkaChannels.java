package io.escapement.dispatcher.kafka;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.RecordCalls;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * The Kafka channels of a dispatcher. It has neither threads nor connections until the ledger has
 * such a channel in one of its queues. Thread-safe.
 */
public final class KafkaChannels implements AutoCloseable {
  private final Set<String> names = ConcurrentHashMap.newKeySet();
  // A claim's records stay together. Their number is bounded by the tasks in flight.
  private final BlockingQueue<List<RecordAttempt>> sends = new LinkedBlockingQueue<>();
  private final BlockingQueue<List<RecordAttempt>> queries = new LinkedBlockingQueue<>();
  private final List<TransactionalSender> senders = new ArrayList<>();
  private final List<Loop> running = new ArrayList<>();
  private final RecordCalls ledger;
  private final KafkaClients clients;
  private final PublishProblems problems;
  private final RecordOrder order;
  private final MarkerRepair markers;
  private final RefusedTopics refused;
  private final RecordPublisher publisher;
  private final RecordQueries answers;
  private boolean closed;

  /**
   * Creates the channels.
   *
   * @param process the name with which the owners of this process's leases begin
   * @param onDue gets a queue and its tasks that are due again
   */
  public KafkaChannels(
      Map<String, String> kafka,
      TopicNames topics,
      DispatchLedger ledger,
      String process,
      BiConsumer<String, List<Horizon.Entry>> onDue,
      LongSupplier nanoClock) {
    this.ledger = ledger.records();
    this.clients = new KafkaClients(kafka);
    this.problems = new PublishProblems(topics, nanoClock);
    this.order = new RecordOrder(ledger.records(), onDue, nanoClock);
    TargetTopics targets = new TargetTopics(clients, topics, nanoClock);
    CommitLog log = new CommitLog(clients, topics, nanoClock);
    for (String id : RecordAddress.transactionalIds(topics, process)) {
      senders.add(
          new TransactionalSender(
              bytes -> clients.producer(id, bytes), targets, clients.timeout(), nanoClock));
    }
    this.markers = new MarkerRepair(clients, targets, log, problems, topics, nanoClock);
    this.refused =
        new RefusedTopics(
            ledger.records(), process, names, targets, problems, topics.published(), nanoClock);
    this.publisher =
        new RecordPublisher(
            senders, targets, log, markers, refused, order, problems, ledger.attempts(), topics);
    this.answers = new RecordQueries(clients::fence, log, topics, problems);
  }

  /** Asks the ledger for the channels of some queues, and returns whether one is new. */
  public boolean discover(Collection<String> queues) {
    return names.addAll(
        ledger.routes().stream()
            .filter(route -> queues.contains(route.queue()))
            .map(RecordCalls.KafkaRoute::channel)
            .toList());
  }

  /** Has no effect the second time. */
  public synchronized void start(Loops loops) {
    if (running.isEmpty() && !closed) {
      running.add(loops.repeat("escapement-publisher", Duration.ZERO, this::publishAndCheck));
      running.add(
          loops.repeat(
              "escapement-record-queries",
              Duration.ZERO,
              () -> answers.answer(withRest(queries.take(), queries))));
      running.add(loops.start("escapement-record-order", order));
    }
  }

  private void publishAndCheck() throws InterruptedException {
    List<RecordAttempt> first =
        sends.poll(
            Math.min(MarkerRepair.CHECK_EVERY.toNanos(), refused.nanosUntilProbe()),
            TimeUnit.NANOSECONDS);
    if (first != null) {
      publisher.publish(withRest(first, sends));
    }
    markers.check();
    refused.probe();
  }

  private static List<RecordAttempt> withRest(
      List<RecordAttempt> first, BlockingQueue<List<RecordAttempt>> queue) {
    List<List<RecordAttempt>> claims = new ArrayList<>(List.of(first));
    queue.drainTo(claims);
    return claims.stream().flatMap(List::stream).toList();
  }

  /** Returns a live view. */
  public Set<String> names() {
    return Collections.unmodifiableSet(names);
  }

  /** Takes the records of one claim. */
  public void submit(List<RecordAttempt> attempts) {
    attempts.stream()
        .collect(Collectors.groupingBy(attempt -> attempt.claimed().action()))
        .forEach(
            (action, same) -> (action == ClaimedTask.Action.QUERY ? queries : sends).add(same));
  }

  /** One line for each topic that has recently not taken a record, and each blocked partition. */
  public List<String> problems() {
    return problems.lines();
  }

  /** Interrupts the running send, and hands back the queued tasks. */
  @Override
  public synchronized void close() {
    closed = true;
    running.forEach(Loop::stopNow);
    running.forEach(Loop::close);
    List<List<RecordAttempt>> waiting = new ArrayList<>();
    sends.drainTo(waiting);
    queries.drainTo(waiting);
    waiting.stream().flatMap(List::stream).forEach(one -> one.report(Seen.RELEASED, null));
    senders.forEach(TransactionalSender::close);
    clients.close();
  }
}
