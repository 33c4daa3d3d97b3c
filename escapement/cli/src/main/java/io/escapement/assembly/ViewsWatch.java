package io.escapement.assembly;

import io.escapement.relay.recovery.StreamsRecovery;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the views from waiting for ever behind one of their own hanging transactions. */
final class ViewsWatch implements AutoCloseable {

  /** For Kafka's answers, and before a blocked partition is reported. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(ViewsWatch.class);
  private static final long INTERVAL_SECONDS = 5;

  private final StreamsRecovery recovery;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("escapement-views-watch").factory());
  private volatile List<String> troubles = List.of();

  ViewsWatch(StreamsRecovery recovery) {
    this.recovery = recovery;
    var unused =
        thread.scheduleWithFixedDelay(this::runOnce, 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private void runOnce() {
    try {
      List<String> found = recovery.runOnce(System.nanoTime());
      found.stream().filter(one -> !troubles.contains(one)).forEach(one -> LOG.error("{}", one));
      troubles = found;
    } catch (RuntimeException e) {
      LOG.warn("could not look for open transactions: {}", e.toString());
    }
  }

  /** Blocked partitions that need a person. */
  List<String> troubles() {
    return troubles;
  }

  @Override
  public void close() {
    thread.shutdownNow();
    recovery.close();
  }
}
