package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.Texts;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The recent reasons why records were not published, for {@code status}. Thread-safe. */
final class PublishProblems {
  /** Why a topic, or Kafka as a whole, does not take a record. */
  record PublishProblem(String target, String cause, String fix) {
    /** The ledger's problems() reads this form. */
    String line() {
      return "can't publish to " + target + ": " + cause + "; to fix it: " + fix;
    }
  }

  private record Topic(String name, boolean ofOneRecord) {}

  private record Noted(String line, long nanos) {}

  private static final Logger LOG = LoggerFactory.getLogger(PublishProblems.class);
  private static final String KAFKA = "Kafka";
  private static final int MAX_PROBLEMS = 20;

  /** Twice the longest backoff by default, so a lasting problem stays. */
  private static final Duration SHOWN_FOR = Duration.ofMinutes(10);

  private final SequencedMap<Topic, Noted> recent = new LinkedHashMap<>();
  private final Map<String, Long> rejections = new HashMap<>();
  private List<String> blocked = List.of();
  private final TopicNames topics;
  private final LongSupplier nanoClock;

  PublishProblems(TopicNames topics, LongSupplier nanoClock) {
    this.topics = topics;
    this.nanoClock = nanoClock;
  }

  /** A failure that concerns no single target topic. */
  PublishProblem of(Throwable failure) {
    Throwable cause = KafkaErrors.unwrap(failure);
    String fix =
        KafkaErrors.isDenial(cause)
            ? "grant the dispatcher Write on the transactional ids %s-publisher-*, and Read, Write and DescribeConfigs on the topic %s"
                .formatted(topics.prefix(), topics.published())
            : "find the cause: escapement doctor --part dispatch";
    return new PublishProblem(KAFKA, Texts.oneLine(cause), fix);
  }

  PublishProblem ofFence(long task, Throwable failure) {
    PublishProblem general = of(failure);
    return new PublishProblem(
        KAFKA,
        "task %d is in doubt, and its producers can't be fenced: %s"
            .formatted(task, general.cause()),
        "restore any partition that is down, or " + general.fix());
  }

  /** Returns the problem's line. */
  synchronized String note(PublishProblem problem, boolean ofOneRecord) {
    String line = problem.line();
    Topic topic = new Topic(problem.target(), ofOneRecord);
    if (recent.putLast(topic, new Noted(line, nanoClock.getAsLong())) == null) {
      if (recent.size() > MAX_PROBLEMS) {
        recent.pollFirstEntry();
      } else {
        LOG.warn("{}", line);
      }
    }
    return line;
  }

  /** The ledger reports failed records, so this only logs the first of a topic in a while. */
  synchronized void rejected(String topic, long task, String why) {
    long now = nanoClock.getAsLong();
    rejections.values().removeIf(at -> now - at > SHOWN_FOR.toNanos());
    if (rejections.size() < MAX_PROBLEMS && rejections.putIfAbsent(topic, now) == null) {
      LOG.warn("can't publish to {}: task {} has failed: {}", topic, task, why);
    }
  }

  /** A record has reached this topic, or a probe has found it working. */
  synchronized void published(String topic) {
    if (!recent.isEmpty()) {
      List.of(topic, topics.published(), KAFKA)
          .forEach(name -> recent.remove(new Topic(name, false)));
    }
  }

  /** Replaces the lines about partitions whose readers are blocked. */
  synchronized void blocked(List<String> lines) {
    List<String> shown = lines.stream().sorted().limit(MAX_PROBLEMS).toList();
    shown.stream().filter(line -> !blocked.contains(line)).forEach(line -> LOG.warn("{}", line));
    blocked = shown;
  }

  synchronized List<String> lines() {
    recent.values().removeIf(one -> nanoClock.getAsLong() - one.nanos() > SHOWN_FOR.toNanos());
    return Stream.concat(blocked.stream(), recent.values().stream().map(Noted::line)).toList();
  }
}
