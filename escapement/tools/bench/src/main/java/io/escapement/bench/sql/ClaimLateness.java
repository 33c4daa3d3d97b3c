package io.escapement.bench.sql;

/**
 * The time from due time to first claim.
 *
 * @param tasks number of measured tasks
 * @param minMillis of all tasks in the ledger; negative: one was claimed too early
 */
public record ClaimLateness(
    long tasks, double minMillis, double p50Millis, double p99Millis, double maxMillis) {}
