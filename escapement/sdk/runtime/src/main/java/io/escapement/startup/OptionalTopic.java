package io.escapement.startup;

import io.escapement.config.Config;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.kafka.Topics;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the dispatch topic of a queue that this process has not chosen, and answers whether it
 * exists. A refusal is no failure, or one instance's wrong queue would take all others down. For
 * one thread.
 */
final class OptionalTopic implements BooleanSupplier {

  private static final Logger LOG = LoggerFactory.getLogger(OptionalTopic.class);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Config config;
  private final String queue;
  private boolean failed;
  private long failedNanos;

  OptionalTopic(Config config, String queue) {
    this.config = config;
    this.queue = queue;
  }

  @Override
  public boolean getAsBoolean() {
    if (failed && System.nanoTime() - failedNanos < RETRY_NANOS) {
      return false;
    }
    try {
      Topics.createDispatch(config, List.of(queue));
      return true;
    } catch (KafkaUnavailableException e) {
      if (!failed) {
        LOG.warn(
            "the tasks of the queue {} are run without Kafka, and may start late: {}",
            queue,
            e.getMessage());
      }
      failed = true;
      failedNanos = System.nanoTime();
      return false;
    }
  }
}
