package io.escapement.ledger.application;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A request and its task, whether ingest has decided it or not.
 *
 * @param state NEW for a request that the call has added; see {@code find_task} for the others
 * @param dueAt null unless it waits
 * @param data null for a new request, and for one of another kind than the caller's
 * @param failure the detail of the last failed attempt
 */
public record StoredRequest(
    String state,
    @Nullable Instant dueAt,
    String tenant,
    String kind,
    @Nullable String subject,
    byte @Nullable [] data,
    int attempts,
    @Nullable String failure) {}
