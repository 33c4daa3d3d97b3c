package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.console.view.Links;
import io.escapement.console.view.Rows;
import io.escapement.ledger.LedgerException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The pages of schedules, dispatch limits and blocked keys. */
final class SettingPages {

  private static final int PAGE = 50;
  private static final int NEXT_RUNS = 5;

  private final ConsoleLedger ledger;

  SettingPages(ConsoleLedger ledger) {
    this.ledger = ledger;
  }

  Page schedules(Form form) {
    String name = form.text("name");
    String source = form.exact("after-source");
    List<Rows.Schedule> rows = ledger.schedules(name, source, form.exact("after"), PAGE + 1);
    Function<Rows.Schedule, String> next =
        last ->
            Links.url(
                "/schedules", "name", name, "after-source", last.source(), "after", last.name());
    return new Page(
        "Schedules",
        "schedules",
        Map.of(
            "schedules", shown(rows),
            "name", name,
            "here", form.url("/schedules"),
            "next", next(rows, next),
            "now", ledger.clock()));
  }

  Page schedule(Form form) throws HttpError {
    String source = form.exact("source");
    String name = form.exact("name");
    Rows.Schedule schedule =
        ledger
            .schedule(source, name)
            .orElseThrow(() -> new HttpError(404, "There is no such schedule."));
    List<Instant> runs = List.of();
    String warning;
    try {
      warning = ledger.cronWarning(schedule.cron());
      runs = ledger.nextRuns(source, name, NEXT_RUNS);
    } catch (LedgerException e) {
      if (!e.blamesContent()) {
        throw e;
      }
      // An earlier version has accepted the expression, and this page is where to correct it.
      warning = "it may run at the wrong times: " + OperatorActions.reasonOf(e);
    }
    return new Page(
        "Schedule " + name,
        "schedule",
        Map.of("schedule", schedule, "runs", runs, "warning", warning, "now", ledger.clock()));
  }

  Page limits(Form form) {
    List<Rows.Limit> rows = ledger.limits(form.text("after-scope"), form.exact("after"), PAGE + 1);
    Function<Rows.Limit, String> next =
        last -> Links.url("/limits", "after-scope", last.scope(), "after", last.name());
    return new Page(
        "Limits",
        "limits",
        Map.of("limits", shown(rows), "here", form.url("/limits"), "next", next(rows, next)));
  }

  Page keys(Form form) throws HttpError {
    boolean first = form.text("after").isEmpty();
    Instant since;
    try {
      since = first ? Instant.EPOCH : Instant.parse(form.text("after-since"));
    } catch (DateTimeParseException e) {
      throw new HttpError(400, "The field after-since must be a time.");
    }
    List<Rows.BlockedKey> rows =
        ledger.blockedKeys(since, first ? 0 : form.number("after"), PAGE + 1);
    Function<Rows.BlockedKey, String> next =
        last ->
            Links.url(
                "/keys", "after-since", last.since().toString(), "after", "" + last.head().task());
    return new Page(
        "Blocked keys",
        "keys",
        Map.of(
            "keys", shown(rows),
            "here", form.url("/keys"),
            "next", next(rows, next),
            "now", ledger.clock()));
  }

  private static <T> List<T> shown(List<T> rows) {
    return rows.subList(0, Math.min(PAGE, rows.size()));
  }

  /** The address of the next page; empty if there is none. */
  private static <T> String next(List<T> rows, Function<T, String> after) {
    return rows.size() > PAGE ? after.apply(rows.get(PAGE - 1)) : "";
  }
}
