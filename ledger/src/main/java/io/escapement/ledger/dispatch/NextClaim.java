package io.escapement.ledger.dispatch;

import io.escapement.ledger.Prelude;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Asks the ledger to choose and lease due tasks.
 *
 * @param cursor the last claim's {@link Progress#cursor}; null at first
 * @param search whether to search for lanes that neither the cursor nor a hint names
 * @param hinted tasks whose lanes are read. For one that does not exist, the answer is {@link
 *     ClaimAnswer.NotVisible}
 * @param tenants tenants whose lanes are read, each from a due time on
 * @param ended tenants whose tasks have ended, so that their limits may have room
 * @param requestsFrom unless it is 0, the claim first admits a few requests that this transaction
 *     or a later one has enqueued, and reads the lanes of their tasks
 * @param admission of records, to run first. If that fails, the claim is made without it
 */
public record NextClaim(
    String queue,
    WorkFilter work,
    ClaimRoom room,
    @Nullable String cursor,
    boolean search,
    Collection<Long> hinted,
    Map<String, Instant> tenants,
    Collection<String> ended,
    long requestsFrom,
    @Nullable Prelude admission) {

  /** A claim that admits nothing. */
  public NextClaim(
      String queue,
      WorkFilter work,
      ClaimRoom room,
      @Nullable String cursor,
      boolean search,
      Collection<Long> hinted,
      Map<String, Instant> tenants,
      Collection<String> ended) {
    this(queue, work, room, cursor, search, hinted, tenants, ended, 0, null);
  }

  /** What the ledger has done. */
  public record Result(List<ClaimAnswer> answers, List<Backlog> backlog, Progress progress) {}

  /**
   * A lane that may have more due tasks.
   *
   * @param tenant null for any number of the route's lanes
   * @param limit the limit for which it waits, if any
   * @param delay when to ask again
   */
  public record Backlog(
      @Nullable String tenant,
      Route route,
      ClaimAnswer.Limited.@Nullable Scope limit,
      Duration delay) {}

  /**
   * How far the claim has got.
   *
   * @param cursor opaque, for the next claim
   * @param readUntil the database's time, until which lanes were read
   * @param searchAgain when to continue a search that is not complete
   */
  public record Progress(String cursor, Instant readUntil, @Nullable Duration searchAgain) {}
}
