package io.escapement.bench.sql;

import java.time.Instant;

/**
 * An attempt that has ended, with the database's times.
 *
 * @param key the request's subject, or ""
 * @param worker the dispatcher that claimed the task
 */
public record TimedAttempt(
    String eventId,
    String key,
    String worker,
    Instant claimedAt,
    Instant finishedAt,
    boolean completed) {}
