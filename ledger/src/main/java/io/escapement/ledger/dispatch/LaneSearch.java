package io.escapement.ledger.dispatch;

import java.time.Instant;
import java.util.List;

/**
 * The lanes with due tasks that a search has found.
 *
 * @param nextAfter the tenant after which the next search goes on; empty if no lane is left
 * @param readAt the database's clock
 * @param epoch changes when older tasks may have become claimable: with the pauses, and with a
 *     failover, a restore or a restart of the server
 */
public record LaneSearch(List<LaneCursor> lanes, String nextAfter, Instant readAt, String epoch) {}
