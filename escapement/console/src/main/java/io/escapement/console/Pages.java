package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.operations.ParkedCall;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Answers GET requests: reads what each page needs besides the {@link View}. */
final class Pages {

  private static final int MAX_ROWS = 100;

  private final ConsoleLedger ledger;

  Pages(ConsoleLedger ledger) {
    this.ledger = ledger;
  }

  Page get(String path, Form form) throws HttpError {
    return switch (path) {
      case "/" -> new Page("Overview", "overview", Map.of());
      case "/settle" -> parkedCalls(form);
      case "/request" -> request(form.text("source"), form.text("id"));
      case "/work" -> backlog(form.text("filter").toLowerCase(Locale.ROOT));
      case "/failures" -> new Page("Failures", "failures", Map.of("failures", ledger.failures()));
      case "/tenants" -> tenants(form.text("tenant"));
      case "/processes" -> new Page("Relay and processes", "processes", Map.of());
      default -> throw HttpError.notFound();
    };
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

  /** The source may be left out if only one source has the id. */
  private Page request(String given, String id) {
    List<String> sources = given.isEmpty() && !id.isEmpty() ? ledger.sourcesOf(id) : List.of();
    String source = sources.size() == 1 ? sources.getFirst() : given;
    List<HistoryEntry> history = source.isEmpty() ? List.of() : ledger.history(source, id);
    return new Page(
        id.isEmpty() ? "Find a request" : id,
        "request",
        Map.of("source", source, "id", id, "sources", sources, "history", history));
  }

  private Page backlog(String filter) {
    return new Page("Backlog", "work", Map.of("paused", ledger.paused(), "filter", filter));
  }

  private Page tenants(String prefix) {
    List<Rows.Tenant> tenants = ledger.tenants(prefix, MAX_ROWS);
    return new Page("Tenants", "tenants", Map.of("tenants", tenants, "prefix", prefix));
  }
}
