package io.escapement.ledger;

/** What a channel promises about its calls. */
public enum Contract {
  /** Handlers write the effect to this database, in the completing transaction. */
  TRANSACTIONAL,
  /** A call with a repeated key has no second effect, as long as the provider remembers the key. */
  IDEMPOTENT,
  /** A query finds accepted calls, at the latest after the settle time. */
  QUERYABLE,
  /** No promise: a call can neither be repeated safely nor queried. */
  OPAQUE
}
