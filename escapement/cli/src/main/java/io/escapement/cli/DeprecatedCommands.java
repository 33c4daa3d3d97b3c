package io.escapement.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Translates the benchmarks that were commands of their own into subcommands of the current
 * commands.
 */
final class DeprecatedCommands {

  private record Replacement(String command, Map<String, String> flags) {}

  private static final Map<String, Replacement> BENCHMARKS =
      Map.of(
          "lateness", new Replacement("dispatch", Map.of()),
          "fairness", new Replacement("dispatch", Map.of("--backlog", "--tasks")),
          "idle", new Replacement("dispatch", Map.of("--seconds", "--idle-seconds")),
          "discovery", new Replacement("dispatch", Map.of("--rate", "--discovery-rate")),
          "outbox", new Replacement("relay", Map.of("--events", "--row-events")));

  private DeprecatedCommands() {}

  /** Returns other commands unchanged. */
  static String[] translate(String... arguments) {
    // No option before the benchmark's name takes a value.
    List<String> words = Stream.of(arguments).filter(one -> !one.startsWith("-")).toList();
    Replacement replacement =
        words.size() > 1 && words.getFirst().equals("bench") ? BENCHMARKS.get(words.get(1)) : null;
    if (replacement == null) {
      return arguments;
    }
    List<String> translated = new ArrayList<>();
    for (String argument : arguments) {
      String name = argument.split("=", 2)[0];
      translated.add(
          replacement.flags().getOrDefault(name, name) + argument.substring(name.length()));
    }
    int at = translated.indexOf(words.get(1));
    translated.set(at, replacement.command());
    translated.add(at + 1, "--case=" + words.get(1));
    return translated.toArray(String[]::new);
  }
}
