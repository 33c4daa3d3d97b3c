package io.escapement.api;

import org.jspecify.annotations.Nullable;

/** The result of a handler's attempt. */
public sealed interface HandlerResult {

  /**
   * The work is done.
   *
   * @param effect stored in the ledger as the task's effect; null is the same as empty
   */
  record Done(byte @Nullable [] effect) implements HandlerResult {}

  /** The attempt failed. The task is retried after the kind's backoff, if it has retries left. */
  record Failed(String why) implements HandlerResult {}

  /** The attempt failed, and every other would fail too: the task is not retried. */
  record Poisoned(String why) implements HandlerResult {}

  static HandlerResult done(byte @Nullable [] effect) {
    return new Done(effect);
  }

  static HandlerResult failed(String why) {
    return new Failed(why);
  }

  static HandlerResult poisoned(String why) {
    return new Poisoned(why);
  }
}
