package io.escapement.bench;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;

/** Does nothing, so that only Escapement itself is measured. */
public class BenchHandler implements EffectHandler {

  static final String KIND = "bench";

  static final byte[] EFFECT = {1};

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public HandlerResult handle(Task task) {
    return HandlerResult.done(EFFECT);
  }
}
