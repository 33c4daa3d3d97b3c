package io.escapement.ledger;

import java.util.UUID;

/**
 * The settings of the whole ledger.
 *
 * @param ledgerId identifies this ledger in idempotency keys and event sources
 * @param maxPayloadBytes the largest value that is accepted
 * @param publishes whether a Kafka channel is defined
 */
public record LedgerSettings(UUID ledgerId, int maxPayloadBytes, boolean publishes) {}
