package io.escapement.ledger.dispatch;

import java.util.List;

/**
 * What {@link DiscoveryCalls#reclaim} has done.
 *
 * @param waiting the tasks that wait again
 * @param more whether there may be more to reclaim now
 */
public record Reclaimed(List<Horizon.Entry> waiting, boolean more) {}
