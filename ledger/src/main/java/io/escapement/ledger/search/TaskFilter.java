package io.escapement.ledger.search;

import org.jspecify.annotations.Nullable;

/**
 * Which tasks to list. Null matches any value.
 *
 * @param idPrefix the beginning of the request's id
 * @param key the subject of a request whose kind has a key mode, or a record's target key or id.
 *     With a topic, only the target key
 * @param failure the id of a row of {@code failures()}; one of the task's attempts failed that way
 * @param topic the target topic of records, or a prefix followed by {@code *}
 */
public record TaskFilter(
    TaskSet state,
    @Nullable String kind,
    @Nullable String tenant,
    @Nullable String source,
    @Nullable String idPrefix,
    @Nullable String key,
    @Nullable String channel,
    @Nullable String failure,
    @Nullable String topic) {

  public static TaskFilter of(TaskSet state) {
    return new TaskFilter(state, null, null, null, null, null, null, null, null);
  }

  public TaskFilter in(TaskSet other) {
    return new TaskFilter(other, kind, tenant, source, idPrefix, key, channel, failure, topic);
  }
}
