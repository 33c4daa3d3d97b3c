package io.escapement.listener;

import io.escapement.api.HandlerResult;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.dispatcher.execution.UninterceptedHandler;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TypedHandler;
import java.time.Duration;
import java.util.Optional;
import org.springframework.kafka.listener.ListenerExecutionFailedException;

/** Runs the task of a failed record: finds its listener, and calls it if it is running. */
public record RetryHandler(DeclaredKind<FailedRecord> declaredKind, Listeners listeners)
    implements UninterceptedHandler, TypedHandler {

  private static final Duration WHILE_STOPPED = Duration.ofSeconds(10);

  /** About an hour. The listener may never run in the instance that gets the task. */
  private static final int MAX_WAITS = 360;

  @Override
  public String kind() {
    return declaredKind.name();
  }

  @Override
  public HandlerResult handle(Task task) throws Exception {
    FailedRecord failed = declaredKind.read(task);
    Listener listener = listeners.require(failed.listener(), failed.topic(), failed.partition());
    Optional<String> refusal = listener.refusal();
    if (refusal.isPresent()) {
      return HandlerResult.poisoned(refusal.get());
    }
    if (!listener.container().isRunning() || listener.container().isPauseRequested()) {
      if (task.attempt() > MAX_WAITS) {
        throw new IllegalStateException(
            listener.name()
                + " is stopped or paused; start it in every instance with a dispatcher");
      }
      throw new Snooze(WHILE_STOPPED);
    }
    try {
      new ListenerCall(listener).run(listeners.deserializers(listener).read(failed));
    } catch (ListenerExecutionFailedException e) {
      // The console groups failures by their exception.
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
    return HandlerResult.done(null);
  }
}
