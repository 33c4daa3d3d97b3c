package io.escapement.cli.operator;

import io.escapement.ledger.operations.TaskChange.Result;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Counts what a command did with its tasks. */
final class ChangeCounts {

  private final Map<Result, Integer> results = new EnumMap<>(Result.class);
  private final Map<String, Integer> skippedByState = new TreeMap<>();
  private boolean unlisted;

  void add(Result result) {
    results.merge(result, 1, Integer::sum);
  }

  /** Notes a change of requests without tasks, which the caller prints. */
  void addUnlisted() {
    unlisted = true;
  }

  /** Counts a task to which the change does not apply. */
  void skip(String state) {
    skippedByState.merge(state, 1, Integer::sum);
  }

  /** Whether something was changed, and nothing has to be tried again. */
  boolean succeeded() {
    return (unlisted || results.keySet().stream().anyMatch(Result::applied))
        && !results.containsKey(Result.BUSY);
  }

  String[] lines() {
    return Stream.concat(
            results.entrySet().stream().map(one -> line(one.getValue(), one.getKey().text())),
            skippedByState.entrySet().stream()
                .map(one -> line(one.getValue(), skipped(one.getKey()))))
        .toArray(String[]::new);
  }

  static String skipped(String state) {
    return "not changed: the state is "
        + state
        + (state.startsWith("parked") ? "; use escapement settle" : "");
  }

  private static String line(int tasks, String text) {
    return TerminalText.count(tasks, "task") + ": " + text;
  }
}
