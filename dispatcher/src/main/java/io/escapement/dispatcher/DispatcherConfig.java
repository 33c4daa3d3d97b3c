package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.Discovery;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.dispatcher.limits.LaneLimit;
import io.escapement.dispatcher.limits.LaneLimits;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of a dispatcher.
 *
 * @param ledger its pool needs a connection for each of {@code threads}, one for each queue, and
 *     two more
 * @param kafka client properties; at least {@code bootstrap.servers}
 * @param queues the queues to serve; each has its own dispatch topic
 * @param concurrency the most tasks in flight, divided evenly among the queues
 * @param threads how many handlers run at once
 * @param knownLimit the most timers kept in memory; the others are loaded when there is room
 * @param horizon how far ahead timers are kept
 * @param sweep how often the ledger is searched for due tasks without a timer and ended leases
 * @param claimBatch the most tasks in one claim
 * @param completionBatch the most tasks in one completing transaction
 * @param drainLimit how long a stop waits for running handlers and calls
 * @param limits limits of this process for kinds and channels; external channels without one share
 *     256 calls evenly, at most half of {@code concurrency}
 * @param outages when a failing external channel is not called for a while
 */
public record DispatcherConfig(
    LedgerConfig ledger,
    Map<String, String> kafka,
    TopicNames topics,
    List<String> queues,
    int concurrency,
    int threads,
    int knownLimit,
    Duration horizon,
    Duration sweep,
    int claimBatch,
    int completionBatch,
    Duration drainLimit,
    Discovery discovery,
    LaneLimits limits,
    Outages outages) {

  private static final Duration SHORTEST_SWEEP = Duration.ofMillis(50);

  /** Each call may need a connection of its own. */
  private static final int MAX_CALLS = 256;

  public DispatcherConfig {
    kafka = Map.copyOf(kafka);
    queues = List.copyOf(queues);
    require(!queues.isEmpty(), "dispatcher.queues is empty; name at least one queue");
    require(
        concurrency >= 1,
        "dispatcher.concurrency is %s; it must be at least 1".formatted(concurrency));
    require(
        threads >= 1 && threads <= concurrency,
        "dispatcher.threads is %s; it must be from 1 to dispatcher.concurrency, which is %s"
            .formatted(threads, concurrency));
    require(
        knownLimit >= concurrency,
        "dispatcher.known-limit is %s; it must be at least dispatcher.concurrency, which is %s"
            .formatted(knownLimit, concurrency));
    int connections = connections(threads, queues.size());
    require(
        ledger.poolSize() >= connections,
        "ledger.pool is %s; it must be at least %s: dispatcher.threads, the queues and two more"
            .formatted(ledger.poolSize(), connections));
    require(
        sweep.compareTo(SHORTEST_SWEEP) >= 0,
        "dispatcher.sweep is %s; it must be at least %s".formatted(sweep, SHORTEST_SWEEP));
    require(
        horizon.compareTo(sweep.multipliedBy(2)) >= 0,
        "dispatcher.horizon is %s; it must be at least twice dispatcher.sweep, which is %s"
            .formatted(horizon, sweep));
    require(
        horizon.compareTo(Duration.ofHours(1)) <= 0,
        "dispatcher.horizon is %s; it must be at most an hour".formatted(horizon));
    requireBatch("claim-batch", claimBatch);
    requireBatch("completion-batch", completionBatch);
    require(!drainLimit.isNegative(), "dispatcher.drain-limit is negative; it must be 0 or more");
  }

  /** Kafka's properties may be passwords, so it shows only their names. */
  @Override
  public String toString() {
    return "DispatcherConfig[ledger=%s, kafka=%s, topics=%s, queues=%s]"
        .formatted(ledger, kafka.keySet(), topics, queues);
  }

  private static int connections(int threads, int queues) {
    return threads + queues + 2;
  }

  int connectionsFor(int queueCount) {
    return connections(threads, queueCount);
  }

  TaskFinder.Settings finderSettings() {
    return new TaskFinder.Settings(discovery, knownLimit, horizon, sweep, claimBatch);
  }

  /** External channels without a configured limit share half of a queue's concurrency. */
  LaneLimit callLimit(String channel, int externalChannels, int queueCount) {
    return limitOr(channel, Math.min(MAX_CALLS, concurrency / queueCount / 2) / externalChannels);
  }

  /** So do Kafka channels, among themselves. */
  LaneLimit kafkaLimit(String channel, int kafkaChannels, int queueCount) {
    return limitOr(channel, concurrency / queueCount / 2 / kafkaChannels);
  }

  private LaneLimit limitOr(String channel, int share) {
    return limits.channels().getOrDefault(channel, LaneLimit.ofConcurrency(Math.max(1, share)));
  }

  private static void requireBatch(String name, int size) {
    require(
        size >= 1 && size <= 5_000,
        "dispatcher.%s is %s; it must be from 1 to 5000".formatted(name, size));
  }

  private static void require(boolean valid, String message) {
    if (!valid) {
      throw new DispatcherException(message);
    }
  }
}
