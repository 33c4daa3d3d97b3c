package io.escapement.assembly;

import io.escapement.config.Config;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.KafkaAccess;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Texts;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.relay.recovery.StreamsRecovery;
import io.escapement.views.Views;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects two conditions in which Kafka Streams waits silently and for ever: an unreachable
 * cluster, and a hanging transaction of the views. It aborts such a transaction.
 */
final class ViewsWatch implements Loop.Body, AutoCloseable {

  /** For Kafka's answers, and before a blocked partition is reported. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(ViewsWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Config config;
  private final Views views;
  private final StreamsRecovery recovery;
  private final Loops loops = new Loops(System::nanoTime);

  /** Two, because the recovery blocks while Kafka is away. */
  private final List<Loop> running;

  private @Nullable Cluster cluster;
  private volatile List<String> unusable = List.of();
  private volatile List<String> denials = List.of();
  private volatile List<String> blocked = List.of();

  ViewsWatch(Config config, Views views) {
    this.config = config;
    this.views = views;
    TopicNames topics = config.topics();
    this.recovery =
        new StreamsRecovery(
            config.kafkaClient(),
            TIMEOUT,
            Views.applicationId(topics),
            List.of(topics.pressure(), topics.rates()));
    this.running =
        List.of(
            loops.repeat("escapement-views-recovery", INTERVAL, this::recover),
            loops.start("escapement-views-probe", this));
  }

  ProcessReport report() {
    ProcessReport own = views.report();
    List<String> cause = unusable;
    if (!cause.isEmpty()) {
      return ProcessReport.of(ProcessReport.WAITING, 0, cause);
    }
    List<String> denied = isWaiting(own) ? denials : List.of();
    return ProcessReport.of(
        own.state(),
        own.owned(),
        Stream.of(denied, own.troubles(), blocked, loops.troubles())
            .flatMap(List::stream)
            .toList());
  }

  private static boolean isWaiting(ProcessReport report) {
    return report.state().equals(ProcessReport.WAITING);
  }

  private void recover() {
    List<String> found = recovery.runOnce(System.nanoTime());
    found.stream().filter(one -> !blocked.contains(one)).forEach(one -> LOG.error("{}", one));
    blocked = found;
  }

  /** Probes the cluster. */
  @Override
  public Duration runOnce() {
    try {
      boolean waiting = isWaiting(views.report());
      requireAnswer();
      unusable = List.of();
      // Kafka's own denials don't name the operation.
      denials =
          waiting
              ? KafkaAccess.checkAtStart(config, AffectedPart.VIEWS, List.of()).stream()
                  .map(finding -> finding.subject() + ": " + finding.message())
                  .toList()
              : List.of();
    } catch (RuntimeException e) {
      String cause =
          (Cluster.isOutage(e) ? ProcessReport.KAFKA_AWAY + ": " : "") + Texts.oneLine(e);
      if (unusable.isEmpty() && !Thread.currentThread().isInterrupted()) {
        LOG.warn("the views wait: {}", cause);
      }
      unusable = List.of(cause);
    }
    return INTERVAL;
  }

  /** Asks twice, because the first request may have gone to the one broker that hangs. */
  private void requireAnswer() {
    if (cluster != null) {
      try {
        cluster.brokers();
        return;
      } catch (KafkaUnavailableException e) {
        finish();
      }
    }
    if (!Thread.currentThread().isInterrupted()) {
      cluster = Cluster.connect(config);
    }
  }

  @Override
  public void finish() {
    if (cluster != null) {
      cluster.close();
      cluster = null;
    }
  }

  @Override
  public void close() {
    running.forEach(Loop::stopNow);
    recovery.close();
  }
}
