package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.PublishProblems.PublishProblem;
import io.escapement.event.MalformedEventException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.AttemptCalls;
import io.escapement.ledger.dispatch.Observation.Seen;
import io.escapement.ledger.dispatch.RenewAnswer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes claimed records in Kafka transactions, each with its entry in the {@link CommitLog}.
 * For one thread.
 *
 * <p>A record is sent only by a producer that was opened before its attempt ended in the ledger. A
 * query comes after that end, so its fence stops this producer, however long the process was
 * frozen.
 */
final class RecordPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(RecordPublisher.class);
  private static final int MAX_RECORDS = 2_000;
  private static final long MAX_BYTES = 8L << 20;

  /** A transaction also fails if a topic has changed, or a query has fenced its producer. */
  private static final int TRIES = 3;

  /** The first two take turns. The others are spares. */
  private final List<TransactionalSender> senders;

  private final TargetTopics targets;
  private final CommitLog log;
  private final MarkerRepair markers;
  private final RefusedTopics refused;
  private final RecordOrder order;
  private final PublishProblems problems;
  private final AttemptCalls ledger;
  private final TopicNames own;

  RecordPublisher(
      List<TransactionalSender> senders,
      TargetTopics targets,
      CommitLog log,
      MarkerRepair markers,
      RefusedTopics refused,
      RecordOrder order,
      PublishProblems problems,
      AttemptCalls ledger,
      TopicNames own) {
    this.senders = new ArrayList<>(senders);
    this.targets = targets;
    this.log = log;
    this.markers = markers;
    this.refused = refused;
    this.order = order;
    this.problems = problems;
    this.ledger = ledger;
    this.own = own;
  }

  /** Reports each of the attempts. */
  void publish(List<RecordAttempt> attempts) {
    List<OutgoingRecord> records = read(attempts);
    Deque<List<OutgoingRecord>> batches = batches(records);
    // Alternate two producers: a broker delays a transaction by 20 ms while it is still finishing
    // the same producer's previous one.
    Collections.swap(senders, 0, 1);
    int failures = 0;
    while (!batches.isEmpty()) {
      TransactionalSender sender = senders.getFirst();
      try {
        List<List<OutgoingRecord>> again = publishBatch(sender, open(batches.getFirst()));
        batches.removeFirst();
        again.reversed().forEach(batches::addFirst);
      } catch (RuntimeException | Error e) {
        LOG.debug("a transaction has failed", e);
        if (e instanceof TransactionalSender.BlockedProducerException) {
          // The replacement does not fence the blocked producer, so it must not resend the records
          // that are in doubt.
          fail(inDoubt(records), e);
          replaceBothSenders();
        }
        targets.forgetWorking();
        sender.close();
        if (++failures == TRIES || Thread.currentThread().isInterrupted()) {
          giveUp(sender, records, e);
          return;
        }
      }
    }
  }

  private void giveUp(TransactionalSender sender, List<OutgoingRecord> records, Throwable cause) {
    // Resolve the records here if possible. A later query would have to wait while any producer of
    // this process is blocked.
    if (!inDoubt(records).isEmpty() && !Thread.currentThread().isInterrupted()) {
      try {
        sender.open();
        lookUp(inDoubt(records));
      } catch (RuntimeException | Error e) {
        LOG.debug("records stay in doubt", e);
        sender.close();
      }
    }
    fail(open(records), cause);
  }

  private void fail(List<OutgoingRecord> records, Throwable cause) {
    String why = problems.note(problems.of(cause), false);
    records.forEach(record -> record.fail(why));
  }

  /**
   * Replaces both, because the other producer's last transaction may wait for the same partition.
   */
  private void replaceBothSenders() {
    senders.forEach(TransactionalSender::close);
    Collections.rotate(senders, -2);
  }

  private static List<OutgoingRecord> read(List<RecordAttempt> attempts) {
    List<OutgoingRecord> records = new ArrayList<>();
    for (RecordAttempt attempt : attempts) {
      try {
        records.add(new OutgoingRecord(attempt));
      } catch (MalformedEventException | RuntimeException e) {
        attempt.report(Seen.REJECTED, Texts.oneLine(e));
      }
    }
    records.sort(OutgoingRecord.BY_DUE_TIME);
    return records;
  }

  private Deque<List<OutgoingRecord>> batches(List<OutgoingRecord> records) {
    int maxRecords = Math.min(MAX_RECORDS, log.maxAttempts());
    Deque<List<OutgoingRecord>> batches = new ArrayDeque<>();
    long bytes = 0;
    for (OutgoingRecord record : records) {
      if (batches.isEmpty() || bytes > MAX_BYTES || batches.getLast().size() == maxRecords) {
        batches.add(new ArrayList<>());
        bytes = 0;
      }
      batches.getLast().add(record);
      bytes += record.claimed.value().length;
    }
    return batches;
  }

  private static List<OutgoingRecord> open(List<OutgoingRecord> records) {
    return records.stream().filter(OutgoingRecord::isOpen).toList();
  }

  private static List<OutgoingRecord> inDoubt(List<OutgoingRecord> records) {
    return records.stream().filter(one -> one.isOpen() && one.inDoubt).toList();
  }

  /**
   * Returns the batches to send instead if Kafka has refused one of the records; otherwise none.
   */
  private List<List<OutgoingRecord>> publishBatch(
      TransactionalSender sender, List<OutgoingRecord> batch) {
    Set<String> topics = new HashSet<>(Set.of(own.published()));
    batch.forEach(one -> topics.add(one.record.topic()));
    targets.load(topics);
    Map<String, PublishProblem> held = markers.beforeTransaction(sender, topics);
    long openedNanos = sender.open();
    lookUp(inDoubt(batch));
    requireLeases(
        open(batch).stream().filter(one -> one.attempt.claimedNanos() - openedNanos <= 0).toList());
    List<OutgoingRecord> ready = choose(open(batch), held);
    if (ready.isEmpty()) {
      return List.of();
    }
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    ready.forEach(one -> records.add(one.record));
    records.add(log.entry(ready.stream().map(OutgoingRecord::id).toList()));
    TransactionalSender.BadRecord bad;
    try {
      bad = sender.send(records, mayCommit -> ready.forEach(one -> one.inDoubt = mayCommit));
    } finally {
      markers.afterTransaction(sender, ready.getFirst().id());
    }
    if (bad != null) {
      return isolate(ready, bad);
    }
    ready.forEach(this::published);
    return List.of();
  }

  /**
   * Looks up records whose transaction has failed or whose commit got no answer. The result is
   * final, because opening the new producer has fenced the old one.
   */
  private void lookUp(List<OutgoingRecord> inDoubt) {
    if (inDoubt.isEmpty()) {
      return;
    }
    boolean committed = !log.search(Set.of(inDoubt.getFirst().id())).attempts().isEmpty();
    inDoubt.forEach(committed ? this::published : one -> one.inDoubt = false);
  }

  private void requireLeases(List<OutgoingRecord> records) {
    if (records.isEmpty()) {
      return;
    }
    List<RenewAnswer> answers = ledger.renew(records.stream().map(OutgoingRecord::lease).toList());
    for (int i = 0; i < answers.size(); i++) {
      if (answers.get(i) instanceof RenewAnswer.Lost
          || answers.get(i) instanceof RenewAnswer.CancelRequested) {
        records.get(i).report(Seen.RELEASED, null);
      }
    }
  }

  /** Returns the records that can be sent, and reports the others. */
  private List<OutgoingRecord> choose(
      List<OutgoingRecord> batch, Map<String, PublishProblem> held) {
    PublishProblem ofLog = targets.refusal(own.published());
    List<OutgoingRecord> ready = new ArrayList<>();
    Set<Long> before = new HashSet<>();
    Set<List<String>> reported = new HashSet<>();
    for (OutgoingRecord one : batch) {
      String topic = one.record.topic();
      PublishProblem refusal = ofLog == null ? targets.refusal(topic) : ofLog;
      if (refusal == null) {
        refusal = held.get(topic); // only for this producer
      } else if (!own.owns(topic) && reported.add(List.of(one.claimed.channel(), topic))) {
        refused.report(one.claimed.channel(), topic, refusal);
      }
      if (one.attempt.isStopped()) {
        one.report(Seen.RELEASED, null);
      } else if (own.owns(topic)) {
        reject(one, "the topic belongs to Escapement");
      } else if (!order.takeTurn(one, before)) {
        LOG.debug("task {} waits for an earlier record", one.claimed.task());
      } else if (refusal != null) {
        one.report(Seen.REFUSED, problems.note(refusal, false));
      } else {
        before.add(one.claimed.task());
        String rejection = one.rejection == null ? targets.rejection(one.record) : one.rejection;
        if (rejection == null) {
          ready.add(one);
        } else {
          reject(one, rejection);
        }
      }
    }
    return ready;
  }

  /**
   * Kafka's error may be caused by another record, so only a record that fails alone is rejected.
   */
  private List<List<OutgoingRecord>> isolate(
      List<OutgoingRecord> sent, TransactionalSender.BadRecord bad) {
    int at = bad.index();
    if (at == sent.size()) {
      targets.refuse(
          new PublishProblem(own.published(), bad.why(), "correct the topic's settings"),
          TargetTopics.KEPT_FOR);
      throw new KafkaException(bad.why());
    }
    if (sent.size() == 1) {
      sent.getFirst().rejection = bad.why();
    }
    return List.of(sent.subList(0, at), List.of(sent.get(at)), sent.subList(at + 1, sent.size()));
  }

  private void reject(OutgoingRecord record, String why) {
    String topic = record.record.topic();
    problems.rejected(topic, record.claimed.task(), why);
    record.report(Seen.REJECTED, "can't publish to " + topic + ": " + why);
  }

  private void published(OutgoingRecord record) {
    record.report(Seen.ACCEPTED, null);
    order.published(record);
    problems.published(record.record.topic());
  }
}
