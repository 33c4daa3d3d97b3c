package io.escapement.bench;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;

/** Sleeps one millisecond per byte of the payload, so that a backlog lasts long enough. */
public final class SlowBenchHandler implements EffectHandler {

  static final String KIND = "bench.slow";

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public HandlerResult handle(Task task) throws InterruptedException {
    Thread.sleep(task.data().length);
    return HandlerResult.done(BenchHandler.EFFECT);
  }
}
