package io.escapement.demo.handlers;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import java.nio.charset.StandardCharsets;

/** Fails the first attempt of every tenth task, to show a retry. */
public final class ReminderHandler implements EffectHandler {

  public static final String KIND = "demo.reminder.send";

  private static final int FAILS_ONE_IN = 10;

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public HandlerResult handle(Task task) {
    if (task.attempt() == 1 && Math.floorMod(task.eventId().hashCode(), FAILS_ONE_IN) == 0) {
      return HandlerResult.failed("the demo fails this first attempt on purpose");
    }
    String reminded = "reminded " + task.subject() + " of " + task.eventId();
    return HandlerResult.done(reminded.getBytes(StandardCharsets.UTF_8));
  }
}
