package io.escapement.client;

/**
 * What a cancellation or a rescheduling did to one task.
 *
 * @param result as the ledger's function answers, for example CANCELLED_UNSTARTED or RUNNING
 */
public record TaskResult(long taskId, String result) {}
