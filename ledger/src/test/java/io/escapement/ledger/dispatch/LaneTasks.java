package io.escapement.ledger.dispatch;

import java.util.List;

/**
 * The next due tasks of one lane.
 *
 * @param more whether further ones were left out
 * @param nextAfter as in {@link ReleasedCalls.Page}
 */
public record LaneTasks(List<Horizon.Entry> entries, boolean more, String nextAfter) {}
