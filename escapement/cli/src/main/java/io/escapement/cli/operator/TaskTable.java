package io.escapement.cli.operator;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSummary;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tasks as a table for people. Only the error is cut: the rest is copied into other commands. */
final class TaskTable {

  private static final List<String> HEADINGS =
      List.of("task", "source", "id", "kind", "tenant", "state", "attempts", "time", "last error");
  private static final int ERROR_WIDTH = 80;

  /** A longer cell shifts its own row instead of widening all rows. */
  private static final int MAX_PADDED = 48;

  private TaskTable() {}

  static String[] lines(List<TaskSummary> tasks) {
    List<List<String>> rows = new ArrayList<>();
    boolean records = tasks.stream().anyMatch(task -> task.topic() != null);
    rows.add(records ? withTarget(HEADINGS, "topic", "key") : HEADINGS);
    for (TaskSummary task : tasks) {
      rows.add(records ? withTarget(cells(task), task.topic(), task.targetKey()) : cells(task));
    }
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int c = 0; c < widths.length; c++) {
        int length = row.get(c).length();
        widths[c] = length > MAX_PADDED ? widths[c] : Math.max(widths[c], length);
      }
    }
    return rows.stream().map(row -> line(row, widths)).toArray(String[]::new);
  }

  /** Before the last column, so that the others keep their places. */
  private static List<String> withTarget(
      List<String> row, @Nullable String topic, @Nullable String key) {
    List<String> longer = new ArrayList<>(row);
    longer.addAll(
        row.size() - 1,
        Stream.of(topic, key).map(text -> text == null ? "-" : TerminalText.line(text)).toList());
    return longer;
  }

  static String state(TaskSummary task) {
    return task.status().name().toLowerCase(Locale.ROOT)
        + (task.cancelRequested() && !task.status().isFinished() ? " (cancelling)" : "");
  }

  private static List<String> cells(TaskSummary task) {
    Instant at = task.at();
    return Stream.of(
            Long.toString(task.task()),
            task.source(),
            task.id(),
            task.kind(),
            task.tenant(),
            state(task),
            Integer.toString(task.attempt()),
            at == null ? "-" : at.truncatedTo(ChronoUnit.SECONDS).toString(),
            error(task))
        .map(TerminalText::line)
        .toList();
  }

  private static String error(TaskSummary task) {
    if (task.status() == ListedStatus.DONE) {
      return "";
    }
    String error =
        Objects.requireNonNullElse(task.detail(), "")
            .lines()
            .findFirst()
            .orElse(Objects.requireNonNullElse(task.outcome(), ""));
    return error.codePointCount(0, error.length()) <= ERROR_WIDTH
        ? error
        : error.substring(0, error.offsetByCodePoints(0, ERROR_WIDTH - 1)) + "…";
  }

  private static String line(List<String> row, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int c = 0; c < widths.length; c++) {
      line.append(row.get(c)).append(" ".repeat(Math.max(0, widths[c] - row.get(c).length()) + 2));
    }
    return line.toString().stripTrailing();
  }
}
