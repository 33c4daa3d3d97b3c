package io.escapement.console.view;

import io.escapement.ledger.operations.Problem;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the layout shows around each page.
 *
 * @param live whether the page refreshes itself
 * @param ledger its database and server
 * @param mayAct whether the console has an operator's login
 * @param message the result of the person's last action; null if there is none
 */
public record Frame(
    String title,
    String path,
    boolean live,
    LedgerName ledger,
    String person,
    boolean mayAct,
    @Nullable Message message,
    View view) {

  public record LedgerName(String database, String hosts) {}

  public record Message(String text, boolean succeeded) {}

  /** An entry of the menu, with the number of items that need attention. */
  public record Link(String path, String name, long count, boolean current) {}

  public List<Link> links() {
    List<Problem> problems = view.status().problems();
    return List.of(
        link("/", "Overview", problems.size()),
        new Link(
            "/tasks",
            "Tasks",
            0,
            List.of("/tasks", "/request", "/payload", "/result").contains(path)),
        link("/work", "Backlog", 0),
        link("/failures", "Failures", 0),
        link("/settle", "Parked calls", view.parkedCalls()),
        new Link("/schedules", "Schedules", 0, path.startsWith("/schedule")),
        link("/limits", "Limits", 0),
        link("/keys", "Blocked keys", 0),
        link("/tenants", "Tenants", 0),
        link("/processes", "Processes", 0));
  }

  private Link link(String to, String name, long count) {
    return new Link(to, name, count, path.equals(to));
  }
}
