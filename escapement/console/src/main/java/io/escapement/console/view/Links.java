package io.escapement.console.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The addresses of pages. */
public final class Links {

  /** Where to go about a problem. */
  public record Fix(String label, String url) {}

  private Links() {}

  /** The fields are pairs of a name and a value. Those without a value are left out. */
  public static String url(String path, @Nullable String... fields) {
    StringJoiner url = new StringJoiner("&", path + "?", "").setEmptyValue(path);
    for (int i = 0; i < fields.length; i += 2) {
      String value = fields[i + 1];
      if (value != null && !value.isEmpty()) {
        url.add(fields[i] + "=" + URLEncoder.encode(value, UTF_8));
      }
    }
    return url.toString();
  }

  public static String request(String source, String id) {
    return url("/request", "source", source, "id", id);
  }

  public static String schedule(String source, String name) {
    return url("/schedule", "source", source, "name", name);
  }

  /** A list of tasks; the fields are as in {@link #fields}. */
  public static String tasks(TaskSet set, @Nullable String... fields) {
    return "/tasks?state=" + set.word() + url("", fields).replace('?', '&');
  }

  public static String tasks(TaskFilter filter, @Nullable String after) {
    StringJoiner url = new StringJoiner("&", "/tasks?", "");
    fields(filter).forEach((name, value) -> url.add(name + "=" + URLEncoder.encode(value, UTF_8)));
    return url + url("", "after", after).replace('?', '&');
  }

  /** The fields of a URL or form that stand for a filter. */
  public static Map<String, String> fields(TaskFilter filter) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("state", filter.state().word());
    fields.put("kind", Display.orEmpty(filter.kind()));
    fields.put("tenant", Display.orEmpty(filter.tenant()));
    fields.put("source", Display.orEmpty(filter.source()));
    fields.put("id", Display.orEmpty(filter.idPrefix()));
    fields.put("subject", Display.orEmpty(filter.subject()));
    fields.put("key", Display.orEmpty(filter.key()));
    fields.put("topic", Display.orEmpty(filter.topic()));
    fields.put("channel", Display.orEmpty(filter.channel()));
    fields.put("failure", Display.orEmpty(filter.failure()));
    fields.values().removeIf(String::isEmpty);
    return fields;
  }

  /** The page that helps with a problem; null if the fix is a command. */
  public static @Nullable Fix fix(Problem problem) {
    String subject = problem.subject();
    return switch (problem.problem()) {
      case "PARKED" -> new Fix("Resolve the calls", url("/settle", "channel", subject));
      case "TENANT_FULL", "TENANT_FILLING" ->
          new Fix("Change the limit", url("/tenants", "tenant", subject));
      case "PAUSED" -> new Fix("Resume", "/work");
      case "QUARANTINED" -> new Fix("See the tasks", tasks(TaskSet.QUARANTINED, "kind", subject));
      case "KIND_FAILS", "CHANNEL_OUT" -> new Fix("See the failures", "/failures");
      case "NOT_PUBLISHED" -> ofRecords(problem);
      case "KEY_BLOCKED" -> new Fix("See the blocked keys", "/keys");
      case "LIMIT_REACHED" -> new Fix("See the limits", "/limits");
      case "SCHEDULE_BLOCKED", "SCHEDULE_BROKEN" ->
          new Fix("See the schedule", url("/schedules", "name", subject));
      default -> null;
    };
  }

  private static Fix ofRecords(Problem problem) {
    boolean failed = problem.detail().contains("; failed records: ");
    return failed || problem.detail().contains("; waiting records: ")
        ? new Fix(
            "See the records",
            tasks(failed ? TaskSet.FAILED : TaskSet.OUTSTANDING, "topic", problem.subject()))
        : new Fix("See the failures", "/failures");
  }
}
