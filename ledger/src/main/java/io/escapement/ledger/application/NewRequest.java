package io.escapement.ledger.application;

import org.jspecify.annotations.Nullable;

/**
 * What an application schedules.
 *
 * @param due an offset counts from now
 * @param expires an offset counts from the due time
 */
public record NewRequest(
    RequestKey key,
    String json,
    String tenant,
    @Nullable String subject,
    LedgerTime due,
    LedgerTime expires,
    @Nullable String traceparent,
    @Nullable String baggage) {}
