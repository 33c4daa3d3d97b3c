package io.escapement.dispatcher;

/**
 * The result of a handler's attempt. A null effect counts as a failure.
 *
 * @deprecated Use {@link io.escapement.api.HandlerResult}.
 */
@Deprecated
public sealed interface HandlerResult {

  record Done(byte[] effect) implements HandlerResult {}

  record Failed(String why) implements HandlerResult {}

  record Poisoned(String why) implements HandlerResult {}

  static HandlerResult done(byte[] effect) {
    return new Done(effect);
  }

  static HandlerResult failed(String why) {
    return new Failed(why);
  }

  static HandlerResult poisoned(String why) {
    return new Poisoned(why);
  }
}
