package io.escapement.ledger.dispatch;

import java.time.Instant;

/**
 * A route with due tasks that a worker can't run.
 *
 * @param dueSince the due time of the oldest
 */
public record UnservedRoute(Route route, Instant dueSince) {}
