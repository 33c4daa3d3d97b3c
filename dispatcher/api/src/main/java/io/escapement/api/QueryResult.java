package io.escapement.api;

import org.jspecify.annotations.Nullable;

/** The answer to the question whether an earlier call of a task was accepted. */
public sealed interface QueryResult {

  /**
   * An earlier call was accepted.
   *
   * @param messageId the provider's id of the message; null if it gave none
   */
  record Found(@Nullable String messageId) implements QueryResult {}

  /** No earlier call was accepted. The call is made again. */
  record NotFound() implements QueryResult {}

  /** There was no answer, or an unclear one. The query is retried. */
  record Failed(String why) implements QueryResult {}
}
