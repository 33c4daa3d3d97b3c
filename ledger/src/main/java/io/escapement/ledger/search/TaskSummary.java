package io.escapement.ledger.search;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A row of the view {@code task_summaries}.
 *
 * @param source for a notification, the namespace of its recipient
 * @param key null unless its kind has a key mode
 * @param attempt the number of its latest attempt
 * @param at when it is due, or since when it has its status; null if that is not known
 * @param outcome of its latest finished attempt
 * @param detail the first line of what that attempt reported
 * @param copyId the id under which a failed task was retried
 * @param topic the target topic of a record; null for other tasks
 * @param targetKey the key with which a record is published
 */
public record TaskSummary(
    long task,
    String source,
    String id,
    String tenant,
    String kind,
    String channel,
    String queue,
    @Nullable String key,
    ListedStatus status,
    int attempt,
    @Nullable Instant at,
    Instant acceptedAt,
    boolean cancelRequested,
    @Nullable String outcome,
    @Nullable String detail,
    @Nullable String copyId,
    boolean hasFollowers,
    @Nullable String topic,
    @Nullable String targetKey,
    @Nullable String subject) {}
