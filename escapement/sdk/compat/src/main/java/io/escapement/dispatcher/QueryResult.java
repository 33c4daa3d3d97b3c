package io.escapement.dispatcher;

import org.jspecify.annotations.Nullable;

/**
 * Whether an earlier call was accepted.
 *
 * @deprecated Use {@link io.escapement.api.QueryResult}.
 */
@Deprecated
public sealed interface QueryResult {

  record Found(@Nullable String messageId) implements QueryResult {}

  record NotFound() implements QueryResult {}

  record Failed(String why) implements QueryResult {}
}
