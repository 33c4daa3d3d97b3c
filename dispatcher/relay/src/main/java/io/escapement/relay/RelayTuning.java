package io.escapement.relay;

import java.time.Duration;

/**
 * Limits and intervals of a relay.
 *
 * @param pollInterval pause between reads of an idle stream; a longer one saves CPU and adds
 *     latency
 * @param queueRecords maximum of records read ahead; a transaction with one row has three
 * @param queueBytes maximum of bytes read ahead
 * @param transactionEvents a Kafka transaction is committed when it has this many events; the rows
 *     of a database transaction stay together
 * @param transactionTimeout after which Kafka aborts the transaction of a relay that is gone.
 *     Consumers of committed records wait at most this long if no other relay takes over
 * @param firstTimeout the same for a new slot's first transaction, which has the whole table; at
 *     most the broker's {@code transaction.max.timeout.ms}
 * @param answerTimeout how long Kafka may take to answer before the term ends
 * @param watchInterval how often a standby tries to lead and the leader checks its slot
 * @param silenceLimit a leader that sends PostgreSQL no statement for this long loses its
 *     leadership
 * @param heartbeatBytes log of other tables after which a heartbeat moves the slot
 * @param pruneGrace how long relayed rows stay in the table, from where they can be sent again if
 *     Kafka or the slot is lost
 * @param pruneRows maximum of rows deleted in one statement
 * @param minBackoff pause after a failure; doubles with each further one
 * @param maxBackoff longest pause after a failure
 * @param closeTimeout how long closing waits for the stream to stop
 */
public record RelayTuning(
    Duration pollInterval,
    int queueRecords,
    long queueBytes,
    int transactionEvents,
    Duration transactionTimeout,
    Duration firstTimeout,
    Duration answerTimeout,
    Duration watchInterval,
    Duration silenceLimit,
    long heartbeatBytes,
    Duration pruneGrace,
    int pruneRows,
    Duration minBackoff,
    Duration maxBackoff,
    Duration closeTimeout) {

  public static final RelayTuning DEFAULT =
      new RelayTuning(
          Duration.ofMillis(20),
          8_192,
          64L << 20,
          20_000,
          Duration.ofSeconds(60),
          Duration.ofMinutes(15),
          Duration.ofSeconds(15),
          Duration.ofMillis(500),
          Duration.ofSeconds(4),
          1L << 20,
          Duration.ofMinutes(1),
          5_000,
          Duration.ofMillis(250),
          Duration.ofSeconds(10),
          Duration.ofSeconds(10));

  public RelayTuning {
    atLeast("poll-interval", pollInterval, Duration.ofMillis(1));
    atLeast("queue-records", queueRecords, 3);
    atLeast("queue-bytes", queueBytes, 1L << 20);
    atLeast("transaction-events", transactionEvents, 1);
    atLeast("transaction-timeout", transactionTimeout, Duration.ofSeconds(5));
    atLeast("first-timeout", firstTimeout, transactionTimeout);
    atLeast("answer-timeout", answerTimeout, Duration.ofSeconds(1));
    atLeast("watch-interval", watchInterval, Duration.ofMillis(10));
    // A slow leader must not lose its leadership.
    atLeast("silence-limit", silenceLimit, watchInterval.multipliedBy(4));
    atLeast("heartbeat-bytes", heartbeatBytes, 1_024L);
    atLeast("prune-grace", pruneGrace, Duration.ZERO);
    atLeast("prune-rows", pruneRows, 1);
    atLeast("min-backoff", minBackoff, Duration.ofMillis(1));
    atLeast("max-backoff", maxBackoff, minBackoff);
    atLeast("close-timeout", closeTimeout, Duration.ofSeconds(1));
  }

  public RelayTuning withPollInterval(Duration interval) {
    return new RelayTuning(
        interval,
        queueRecords,
        queueBytes,
        transactionEvents,
        transactionTimeout,
        firstTimeout,
        answerTimeout,
        watchInterval,
        silenceLimit,
        heartbeatBytes,
        pruneGrace,
        pruneRows,
        minBackoff,
        maxBackoff,
        closeTimeout);
  }

  private static <T extends Comparable<T>> void atLeast(String name, T value, T least) {
    if (value.compareTo(least) < 0) {
      throw new IllegalArgumentException(
          "relay." + name + " is " + value + "; it must be at least " + least);
    }
  }
}
