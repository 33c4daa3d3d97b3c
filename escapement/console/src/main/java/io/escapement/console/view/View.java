package io.escapement.console.view;

import io.escapement.ledger.TaskState;
import io.escapement.ledger.operations.Status;
import io.escapement.ledger.search.TaskSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the ledger at one time.
 *
 * @param parkedCalls how many a person must resolve
 * @param retrying how many tasks wait for another attempt
 * @param logPerSecond bytes that the server writes to its log
 * @param failure why it is not newer; null if it is new
 */
public record View(
    Status status,
    List<Rows.Work> work,
    List<Rows.Slot> slots,
    List<Rows.KindChannels> kinds,
    long parkedCalls,
    long retrying,
    double logPerSecond,
    @Nullable String failure) {

  private static final Duration OLD = Duration.ofMinutes(2);

  public View failed(String reason) {
    return new View(status, work, slots, kinds, parkedCalls, retrying, logPerSecond, reason);
  }

  /** Why the data is stale; null if it is current. */
  public @Nullable String problem() {
    boolean old = status.readAt().isBefore(Instant.now().minus(OLD));
    return failure == null && old ? "the database does not answer" : failure;
  }

  /** The number of tasks in a list; null if it is not counted. */
  public @Nullable Long count(TaskSet set) {
    long waiting = in(TaskState.SCHEDULED) + in(TaskState.UNKNOWN);
    return switch (set) {
      // The three numbers are read one after the other.
      case SCHEDULED -> Math.max(0, waiting - retrying - parkedCalls);
      case RUNNING -> in(TaskState.CLAIMED);
      case RETRYING -> retrying;
      case PARKED -> parkedCalls;
      case QUARANTINED -> in(TaskState.QUARANTINED);
      case FAILED -> in(TaskState.FAILED);
      default -> null;
    };
  }

  private long in(TaskState state) {
    return status.counts().in(state);
  }
}
