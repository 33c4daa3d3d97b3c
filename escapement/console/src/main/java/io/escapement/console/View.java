package io.escapement.console;

import io.escapement.ledger.operations.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the ledger at one time.
 *
 * @param parkedCalls how many a person must settle
 * @param hour figures of the last hour, oldest first
 * @param logPerSecond bytes that the server writes to its log
 * @param failure why it is not newer; null if it is new
 */
public record View(
    Status status,
    List<Rows.Work> work,
    List<Rows.Pause> paused,
    List<Rows.Slot> slots,
    long parkedCalls,
    List<Rows.Sample> hour,
    double logPerSecond,
    @Nullable String failure) {

  private static final Duration OLD = Duration.ofMinutes(2);

  /** Why the data is stale; null if it is current. */
  public @Nullable String problem() {
    boolean old = status.readAt().isBefore(Instant.now().minus(OLD));
    return failure == null && old ? "the database does not answer" : failure;
  }
}
