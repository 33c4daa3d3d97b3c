package io.escapement.spring;

/** What a provider promises. It decides what follows a call whose outcome is unknown. */
public enum ChannelContract {
  /** A repeated {@link io.escapement.api.Task#idempotencyKey} has no second effect: call again. */
  IDEMPOTENT,
  /** An {@link OnQuery} method finds accepted calls: call again only if it finds none. */
  QUERYABLE,
  /** No promise: the task is parked until an operator resolves it. */
  OPAQUE
}
