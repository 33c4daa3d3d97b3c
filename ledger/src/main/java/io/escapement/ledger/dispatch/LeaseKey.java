package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a lease.
 *
 * @param claimedAt distinguishes leases with the same task and attempt, which can occur after a
 *     failover has lost commits; null matches any
 */
public record LeaseKey(long task, int attempt, @Nullable Instant claimedAt) {

  /** The first two arguments of a function that takes tasks and attempts. */
  static final String SQL = "escapement.known_claims(?, ?, ?::timestamptz[]), ?";

  public LeaseKey(long task, int attempt) {
    this(task, attempt, null);
  }

  /** The arguments of {@link #SQL}. */
  static List<Object> arguments(List<LeaseKey> leases) {
    Object attempts = Sql.array("int4", leases.stream().map(LeaseKey::attempt).toList());
    return List.of(
        Sql.array("int8", leases.stream().map(LeaseKey::task).toList()),
        attempts,
        Sql.array("text", leases.stream().<@Nullable String>map(LeaseKey::time).toList()),
        attempts);
  }

  private @Nullable String time() {
    return claimedAt == null ? null : claimedAt.toString();
  }
}
