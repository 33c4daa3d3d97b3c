package io.escapement.console;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the layout shows around each page.
 *
 * @param mayAct whether the console has an operator's login
 * @param message the result of the person's last action; null if there is none
 */
public record Frame(
    String title, String path, String person, boolean mayAct, @Nullable String message, View view) {

  /** An entry of the menu, with the number of items that need attention. */
  public record Link(String path, String name, long count) {}

  public List<Link> links() {
    return List.of(
        new Link("/", "Overview", view.status().problems().size()),
        new Link("/settle", "Parked calls", view.parkedCalls()),
        new Link("/work", "Backlog", 0),
        new Link("/failures", "Failures", 0),
        new Link("/tenants", "Tenants", 0),
        new Link("/processes", "Processes", 0));
  }
}
