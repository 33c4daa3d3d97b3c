package io.escapement.ledger.search;

import org.jspecify.annotations.Nullable;

/**
 * Which tasks to list. Null matches any value.
 *
 * @param idPrefix the beginning of the request's id
 * @param key the subject of a request whose kind has a key mode; with a topic, a record's target
 *     key
 * @param failure the id of a row of {@code failures()}; one of the task's attempts failed that way
 * @param topic the target topic of records, or a prefix followed by {@code *}
 * @param subject the subject of a request of any kind, but not that of a delayed record
 * @param targetKeys whether a key without a topic also matches the target keys and ids of records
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
    @Nullable String topic,
    @Nullable String subject,
    boolean targetKeys) {

  public TaskFilter(
      TaskSet state,
      @Nullable String kind,
      @Nullable String tenant,
      @Nullable String source,
      @Nullable String idPrefix,
      @Nullable String key,
      @Nullable String channel,
      @Nullable String failure,
      @Nullable String topic) {
    this(state, kind, tenant, source, idPrefix, key, channel, failure, topic, null, false);
  }

  public TaskFilter withSubject(@Nullable String other) {
    return new TaskFilter(
        state, kind, tenant, source, idPrefix, key, channel, failure, topic, other, targetKeys);
  }

  /** For lists. A change must name the topic, because a key may mean something else in each. */
  public TaskFilter withTargetKeys() {
    return new TaskFilter(
        state, kind, tenant, source, idPrefix, key, channel, failure, topic, subject, true);
  }

  public static TaskFilter of(TaskSet state) {
    return new TaskFilter(state, null, null, null, null, null, null, null, null);
  }

  public TaskFilter in(TaskSet other) {
    return new TaskFilter(
        other, kind, tenant, source, idPrefix, key, channel, failure, topic, subject, targetKeys);
  }
}
