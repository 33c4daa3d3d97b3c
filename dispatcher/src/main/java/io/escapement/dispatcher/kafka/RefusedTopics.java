package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.PublishProblems.PublishProblem;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.dispatch.RecordCalls;
import io.escapement.ledger.dispatch.RecordCalls.RefusedTopic;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the ledger which target topics Kafka refuses, so that their records wait there, and probes
 * those that any dispatcher has reported. For the publisher's thread.
 */
final class RefusedTopics {
  private static final Logger LOG = LoggerFactory.getLogger(RefusedTopics.class);

  /** Another dispatcher may have reported a topic and then stopped. */
  private static final Duration ASK_EVERY = Duration.ofSeconds(5);

  private static final Duration AFTER_A_RELEASE = Duration.ofMillis(100);
  private static final Duration AFTER_A_REFUSAL = Duration.ofSeconds(2);

  private final RecordCalls ledger;
  private final String process;
  private final Collection<String> channels;
  private final TargetTopics targets;
  private final PublishProblems problems;
  private final String logTopic;
  private final LongSupplier nanoClock;
  private long nextNanos;

  /** {@code channels} is a live view of those that this dispatcher serves. */
  RefusedTopics(
      RecordCalls ledger,
      String process,
      Collection<String> channels,
      TargetTopics targets,
      PublishProblems problems,
      String logTopic,
      LongSupplier nanoClock) {
    this.ledger = ledger;
    this.process = process;
    this.channels = channels;
    this.targets = targets;
    this.problems = problems;
    this.logTopic = logTopic;
    this.nanoClock = nanoClock;
    this.nextNanos = nanoClock.getAsLong();
  }

  /** If the ledger does not answer, the topic's next record reports it again. */
  void report(String channel, String topic, PublishProblem refusal) {
    try {
      ledger.refuseTopic(channel, topic, refusal.line(), process);
      nextNanos = nanoClock.getAsLong();
    } catch (LedgerException | LedgerUnavailableException e) {
      LOG.debug("the refusal of {} was not stored", topic, e);
    }
  }

  long nanosUntilProbe() {
    return Math.max(0, nextNanos - nanoClock.getAsLong());
  }

  /** Probes the topics whose time has come, and releases records of those that work. */
  void probe() {
    if (nanosUntilProbe() > 0) {
      return;
    }
    long waitNanos = ASK_EVERY.toNanos();
    try {
      List<RefusedTopic> refused = ledger.refusedTopics(channels);
      List<RefusedTopic> due = refused.stream().filter(one -> one.waitMicros() == 0).toList();
      if (!due.isEmpty()) {
        waitNanos = (probe(due) ? AFTER_A_RELEASE : AFTER_A_REFUSAL).toNanos();
      } else if (!refused.isEmpty()) {
        waitNanos =
            Math.min(waitNanos, TimeUnit.MICROSECONDS.toNanos(refused.getFirst().waitMicros()));
      }
    } catch (InterruptException e) {
      throw e;
    } catch (LedgerException | LedgerUnavailableException | KafkaException e) {
      // Claims and sends report such an outage.
      LOG.debug("the refused topics were not probed", e);
    }
    nextNanos = nanoClock.getAsLong() + waitNanos;
  }

  /** Returns whether one of them works. */
  private boolean probe(List<RefusedTopic> due) {
    boolean resumed = false;
    Set<String> topics = new HashSet<>(Set.of(logTopic));
    due.forEach(one -> topics.add(one.topic()));
    targets.load(topics);
    PublishProblem ofLog = targets.refusal(logTopic);
    for (RefusedTopic one : due) {
      PublishProblem refusal = ofLog == null ? targets.refusal(one.topic()) : ofLog;
      if (refusal == null) {
        problems.published(one.topic());
        ledger.resumeTopic(one.channel(), one.topic(), process);
        resumed = true;
      } else {
        ledger.refuseTopic(one.channel(), one.topic(), problems.note(refusal, false), process);
      }
    }
    return resumed;
  }
}
