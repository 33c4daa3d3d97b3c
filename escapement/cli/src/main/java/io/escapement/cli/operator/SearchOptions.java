package io.escapement.cli.operator;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags that select tasks. */
final class SearchOptions {

  static final class StateWords implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Arrays.stream(TaskSet.values()).map(TaskSet::word).iterator();
    }
  }

  @Option(
      names = "--state",
      paramLabel = "STATE",
      completionCandidates = StateWords.class,
      description = "One of: ${COMPLETION-CANDIDATES}.")
  private @Nullable String state;

  @Option(names = "--kind", paramLabel = "NAME", description = "Only tasks of this kind.")
  private @Nullable String kind;

  @Option(names = "--tenant", paramLabel = "NAME", description = "Only tasks of this tenant.")
  private @Nullable String tenant;

  @Option(names = "--source", paramLabel = "SOURCE", description = "Only tasks from this source.")
  private @Nullable String source;

  @Option(
      names = "--id-prefix",
      paramLabel = "TEXT",
      description = "Only tasks whose request's id starts with this.")
  private @Nullable String idPrefix;

  @Option(
      names = "--subject",
      paramLabel = "SUBJECT",
      description = "Only tasks with this subject, of any kind.")
  private @Nullable String subject;

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "Only tasks with this key. With --topic, it is the records' target key.")
  private @Nullable String key;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "Only records for this topic, or for a prefix followed by *.")
  private @Nullable String topic;

  @Option(names = "--channel", paramLabel = "NAME", description = "Only tasks of this channel.")
  private @Nullable String channel;

  @Option(
      names = "--failure",
      paramLabel = "FAILURE",
      description = "Only tasks with this failure. 'escapement failures' prints the ids.")
  private @Nullable String failure;

  @Option(
      names = "--after",
      paramLabel = "CURSOR",
      description = "Continue an earlier search, which printed this cursor.")
  private @Nullable String after;

  boolean hasFilter() {
    return !filters().isEmpty();
  }

  boolean hasState() {
    return state != null;
  }

  /** Whether it looks for certain requests, rather than for a class of tasks. */
  boolean namesRequests() {
    return source != null || idPrefix != null || subject != null || key != null;
  }

  @Nullable String after() {
    return after;
  }

  TaskFilter filter(TaskSet defaultState) {
    filters()
        .forEach(
            (flag, value) -> {
              // Usually an unset shell variable. It must not select all tasks.
              if (value.isEmpty()) {
                throw CommandFailure.usageError(flag + " is empty; give a value or omit it", null);
              }
            });
    TaskSet set = state == null ? defaultState : parse(state);
    return new TaskFilter(set, kind, tenant, source, idPrefix, key, channel, failure, topic)
        .withSubject(subject);
  }

  private static TaskSet parse(String word) {
    for (TaskSet set : TaskSet.values()) {
      if (set.word().equalsIgnoreCase(word)) {
        return set;
      }
    }
    throw CommandFailure.usageError(
        "--state is '%s'; use one of: %s"
            .formatted(TerminalText.line(word), String.join(", ", new StateWords())),
        null);
  }

  /** The flags that continue this search at a cursor, each after a space. */
  String flagsAfter(String cursor) {
    Map<String, String> flags = filters();
    flags.put("--after", cursor);
    return flags.entrySet().stream()
        .map(flag -> " " + TerminalText.option(flag.getKey(), flag.getValue()))
        .collect(Collectors.joining());
  }

  private Map<String, String> filters() {
    Map<String, String> given = new LinkedHashMap<>();
    given.computeIfAbsent("--state", flag -> state);
    given.computeIfAbsent("--kind", flag -> kind);
    given.computeIfAbsent("--tenant", flag -> tenant);
    given.computeIfAbsent("--source", flag -> source);
    given.computeIfAbsent("--id-prefix", flag -> idPrefix);
    given.computeIfAbsent("--subject", flag -> subject);
    given.computeIfAbsent("--key", flag -> key);
    given.computeIfAbsent("--topic", flag -> topic);
    given.computeIfAbsent("--channel", flag -> channel);
    given.computeIfAbsent("--failure", flag -> failure);
    return given;
  }
}
