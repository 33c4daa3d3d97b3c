package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.console.view.Activity;
import io.escapement.console.view.Activity.Range;
import io.escapement.console.view.Delays;
import io.escapement.console.view.Rows;
import io.escapement.console.view.View;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.operations.ParkedCall;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers GET requests: reads what each page needs besides the {@link View}. */
final class Pages {

  private static final Logger LOG = LoggerFactory.getLogger(Pages.class);
  private static final int MAX_ROWS = 100;

  private final ConsoleLedger ledger;
  private final View view;

  Pages(ConsoleLedger ledger, View view) {
    this.ledger = ledger;
    this.view = view;
  }

  Page get(String path, Form form) throws HttpError {
    return switch (path) {
      case "/" -> overview(form);
      case "/tasks" -> new TaskPages(ledger, view).list(form);
      case "/schedules" -> new SettingPages(ledger).schedules(form);
      case "/schedule" -> new SettingPages(ledger).schedule(form);
      case "/limits" -> new SettingPages(ledger).limits(form);
      case "/keys" -> new SettingPages(ledger).keys(form);
      case "/settle" -> parkedCalls(form);
      case "/request" -> new TaskPages(ledger, view).request(form);
      case "/work" -> backlog(form.text("filter").toLowerCase(Locale.ROOT));
      case "/failures" -> new Page("Failures", "failures", Map.of("failures", ledger.failures()));
      case "/tenants" -> tenants(form.text("tenant"));
      case "/processes" -> new Page("Relay and processes", "processes", Map.of());
      default -> throw HttpError.notFound();
    };
  }

  /** The overview is needed most while the database fails, so it does without its charts then. */
  private Page overview(Form form) throws HttpError {
    Range range = form.text("range").isEmpty() ? Range.HOUR : form.choice("range", Range.class);
    String kind = form.optional("kind");
    Instant now = view.status().readAt();
    Map<String, Object> parameters = new HashMap<>();
    if (view.problem() == null) {
      try {
        List<Rows.Minute> minutes = ledger.activity(kind, range.start(now));
        parameters.put("activity", Activity.of(range, kind, minutes, now));
      } catch (LedgerException | LedgerUnavailableException e) {
        LOG.info("the charts were not read", e);
      }
    }
    return new Page("Overview", "overview", parameters);
  }

  private Page parkedCalls(Form form) throws HttpError {
    List<Long> tasks = form.text("task").isEmpty() ? List.of() : List.of(form.number("task"));
    List<ParkedCall> calls =
        ledger.parkedCalls(tasks, form.optional("channel"), form.optional("outcome"), MAX_ROWS);
    return new Page(
        "Parked calls",
        "settle",
        Map.of(
            "groups", ledger.parkedGroups(),
            "calls", calls,
            "channel", form.text("channel"),
            "outcome", form.text("outcome")));
  }

  private Page backlog(String filter) {
    Delays delays = new Delays(ledger.paused(), view.status().problems(), view.status().readAt());
    return new Page("Backlog", "work", Map.of("delays", delays, "filter", filter));
  }

  private Page tenants(String prefix) {
    List<Rows.Tenant> tenants = ledger.tenants(prefix, MAX_ROWS);
    return new Page("Tenants", "tenants", Map.of("tenants", tenants, "prefix", prefix));
  }
}
