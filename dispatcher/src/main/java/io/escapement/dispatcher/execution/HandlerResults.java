package io.escapement.dispatcher.execution;

import io.escapement.api.HandlerResult;
import io.escapement.api.Snooze;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Turns what handlers return and throw into observations. Thread-safe. */
final class HandlerResults {

  static final String INTERRUPTED = "interrupted because the dispatcher stopped";

  private static final int MAX_CAUSES = 10;
  private static final Duration NO_CONNECTION_DELAY = Duration.ofSeconds(1);

  private final HandlerFailures failures = new HandlerFailures();
  private volatile boolean stopping;

  /** From now on, tasks that fail are handed back and keep their try. */
  void stop() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  Observation returned(InFlightTask task, @Nullable HandlerResult result) {
    long id = task.claimed().task();
    int attempt = task.claimed().attempt();
    return switch (Objects.requireNonNull(result, "the handler returned null")) {
      case HandlerResult.Done done -> {
        byte[] effect = done.effect();
        yield Observation.completed(id, attempt, effect == null ? new byte[0] : effect);
      }
      case HandlerResult.Failed failed -> failed(task, failed.why());
      case HandlerResult.Poisoned poisoned ->
          withInterruption(task, Observation.poisoned(id, attempt, poisoned.why()));
    };
  }

  Observation threw(InFlightTask task, Throwable thrown) {
    ClaimedTask claimed = task.claimed();
    Snooze snooze = snoozeIn(thrown);
    return snooze == null
        ? failed(task, describe(task, thrown))
        : Observation.postponed(
            claimed.task(), claimed.attempt(), "snoozed for " + snooze.delay(), snooze.delay());
  }

  Observation noConnection(InFlightTask task, Throwable cause) {
    ClaimedTask claimed = task.claimed();
    return Observation.postponed(
        claimed.task(), claimed.attempt(), describe(task, cause), NO_CONNECTION_DELAY);
  }

  /** Logs nothing after a stop or cancellation. {@link SlowHandlers} has logged a timeout. */
  private String describe(InFlightTask task, Throwable thrown) {
    return stopping || task.isCancelled() || task.exceededTimeout() != null
        ? HandlerFailures.describe(thrown)
        : failures.describe(task.claimed(), thrown);
  }

  Observation failed(InFlightTask task, String detail) {
    return withInterruption(
        task, Observation.failed(task.claimed().task(), task.claimed().attempt(), detail));
  }

  static @Nullable Snooze snoozeIn(Throwable thrown) {
    Throwable cause = thrown;
    for (int i = 0; i < MAX_CAUSES && cause != null; i++) {
      if (cause instanceof Snooze snooze) {
        return snooze;
      }
      cause = cause.getCause();
    }
    return null;
  }

  /** A handler may report an interrupt as any kind of failure. */
  private Observation withInterruption(InFlightTask task, Observation seen) {
    return stopping && !task.isStopped()
        ? Observation.of(seen.task(), seen.attempt(), Seen.RELEASED, INTERRUPTED)
        : withNote(task.exceededTimeout(), seen);
  }

  /** Makes a note the detail's first line, by which failures are grouped. */
  static Observation withNote(@Nullable String note, Observation seen) {
    return note == null
        ? seen
        : seen.with(seen.detail() == null ? note : note + "\n" + seen.detail(), null);
  }
}
