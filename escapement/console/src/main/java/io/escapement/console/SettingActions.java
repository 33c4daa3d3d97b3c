package io.escapement.console;

import io.escapement.console.Reply.Redirect;
import io.escapement.console.view.Display;
import io.escapement.ledger.operations.Attribution;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Changes schedules and dispatch limits. */
final class SettingActions {

  private enum ScheduleChange {
    PAUSE,
    RESUME,
    RUN,
    DELETE,
    RETIME
  }

  private static final Set<String> REFUSALS = Set.of("NOT_FOUND", "SKIPPED", "NOT_LIMITED");

  private final ConsoleLedger reader;
  private final ConsoleOperator operator;

  SettingActions(ConsoleLedger reader, ConsoleOperator operator) {
    this.reader = reader;
    this.operator = operator;
  }

  Redirect changeSchedule(Form form, Attribution by, String back) throws HttpError {
    String source = form.exact("source");
    String name = form.exact("name");
    ScheduleChange change = form.choice("change", ScheduleChange.class);
    String answer =
        switch (change) {
          case PAUSE -> operator.pauseSchedule(source, name, by);
          case RESUME -> operator.resumeSchedule(source, name, by);
          case RUN -> operator.runSchedule(source, name, by);
          case DELETE -> {
            form.required("reason");
            yield operator.deleteSchedule(source, name, by);
          }
          case RETIME -> {
            String cron = form.optional("cron");
            String zone = cron == null ? null : form.optional("zone");
            yield operator.retimeSchedule(source, name, cron, zone, interval(form, "every"), by);
          }
        };
    String words =
        answer.equals("SKIPPED")
            ? "not run, because its last request has not finished"
            : Display.words(answer);
    return new Redirect(
        change == ScheduleChange.DELETE ? "/schedules" : back,
        "Schedule " + name + ": " + words,
        !REFUSALS.contains(answer));
  }

  /** PostgreSQL would take a bare number for seconds. */
  private static @Nullable String interval(Form form, String field) throws HttpError {
    if (form.text(field).matches("(.*[a-zA-Z ])?[+@]?[0-9.]+")) {
      throw new HttpError(400, "Give the interval a unit, such as seconds, minutes or hours.");
    }
    return form.optional(field);
  }

  Redirect changeLimit(Form form, Attribution by, String back) throws HttpError {
    String scope = form.required("scope");
    boolean adds = !form.text("add").isEmpty();
    String name = adds ? form.required("name") : form.exact("name");
    // The ledger replaces the whole limit, so the fields that were left empty would be lost.
    if (adds && reader.hasLimit(scope, name)) {
      throw new HttpError(
          400, "The %s %s already has a limit. Use Change on it.".formatted(scope, name));
    }
    if (form.text("remove").isEmpty() && (form.text("concurrency") + form.text("rate")).isEmpty()) {
      throw new HttpError(400, "Give a concurrency or a rate.");
    }
    String answer =
        form.text("remove").isEmpty()
            ? operator.setLimit(
                scope,
                name,
                form.optionalInt("concurrency"),
                form.optionalInt("rate"),
                interval(form, "per"),
                form.optionalInt("burst"),
                by)
            : operator.clearLimit(scope, name, by);
    String words = answer.equals("CLEARED") ? "removed" : Display.words(answer);
    return new Redirect(
        back, "Limit of %s %s: %s".formatted(scope, name, words), !REFUSALS.contains(answer));
  }
}
