package io.escapement.dispatcher.kafka;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation;
import org.jspecify.annotations.Nullable;

/** A claimed task of a Kafka channel. Its lease is renewed until it is reported. */
public interface RecordAttempt {
  ClaimedTask claimed();

  /** The monotonic clock before the claim was sent. */
  long claimedNanos();

  /** Whether it was cancelled or has lost its lease. */
  boolean isStopped();

  /** Ends the attempt. {@code kafkaWorks} is for the channel's circuit breaker. */
  void report(Observation seen, boolean kafkaWorks);

  default void report(Observation.Seen seen, @Nullable String detail) {
    report(Observation.of(claimed().task(), claimed().attempt(), seen, detail), true);
  }
}
