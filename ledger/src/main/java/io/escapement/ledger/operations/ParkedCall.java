package io.escapement.ledger.operations;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A call that may or may not have been accepted, and that only a person can resolve.
 *
 * @param messageId the provider's id; null if it gave none
 */
public record ParkedCall(
    long task,
    int attempt,
    String source,
    String id,
    String channel,
    @Nullable String outcome,
    @Nullable String detail,
    @Nullable Instant firstSentAt,
    String idempotencyKey,
    @Nullable String messageId) {}
