package io.escapement.ledger;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A channel, which executes tasks, and its contract.
 *
 * @param name 1 to 100 letters, digits, dots, underscores and hyphens
 * @param contract can't change later
 * @param timeout the longest duration of a call, 1 ms to 1 h; shorter than the lease of every kind
 *     that uses the channel; null for a transactional channel, which makes no calls
 * @param settle only for a queryable channel: how long after a call a query is sure to find it, 0
 *     to 7 days
 * @param keyRetention only for an idempotent channel: how long after the first call the provider
 *     remembers its key, 1 s to 10 years; null means for ever
 */
public record ChannelDefinition(
    String name,
    Contract contract,
    @Nullable Duration timeout,
    @Nullable Duration settle,
    @Nullable Duration keyRetention) {}
