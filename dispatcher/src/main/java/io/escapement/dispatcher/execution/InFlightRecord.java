package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.kafka.RecordAttempt;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;

/** A task in flight, as its Kafka channel sees it. */
record InFlightRecord(
    InFlightTask task, Completer completer, Counters counters, LongSupplier nanoClock)
    implements RecordAttempt {
  /** Consumers have the record already, so its result can wait to share a commit with others. */
  private static final Duration RESULT_DELAY = Duration.ofMillis(25);

  @Override
  public ClaimedTask claimed() {
    return task.claimed();
  }

  @Override
  public long claimedNanos() {
    return task.claimedNanos();
  }

  @Override
  public boolean isStopped() {
    return task.isStopped();
  }

  @Override
  public void report(Observation seen, boolean kafkaWorks) {
    if (seen.seen() == Observation.Seen.RELEASED) {
      task.permit().cancel();
    } else {
      long took = nanoClock.getAsLong() - task.arrivedNanos();
      Objects.requireNonNull(task.permit().callPermit()).report(kafkaWorks, took);
      counters.called(claimed().channel(), took);
    }
    task.releasePermit();
    // Skip the report if the lease was lost: a query will find the record, and a late report would
    // only raise a false alarm.
    if (!task.isFinished()) {
      task.endCall();
      completer.add(
          task, seen, seen.seen() == Observation.Seen.ACCEPTED ? RESULT_DELAY : Duration.ZERO);
    }
  }
}
