package io.escapement.demo.handlers;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;

/** Returns the event's data as the effect. */
public final class InvoiceHandler implements EffectHandler {

  public static final String KIND = "demo.invoice.issue";

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public HandlerResult handle(Task task) {
    return HandlerResult.done(task.data());
  }
}
