package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The words that the ledger's SQL can put into events, read from its source. An expression that
 * this class does not understand is a failure, so that no word is overlooked.
 */
final class LedgerWords {

  private static final Path MIGRATIONS =
      Path.of("../ledger/src/main/resources/io/escapement/ledger/migration");

  /** Tasks in these states wait or run, which is no outcome. */
  private static final Set<String> UNREPORTED = Set.of("SCHEDULED", "UNKNOWN", "CLAIMED");

  /** Expressions that hold an observation of the rules. */
  private static final Set<String> OBSERVED =
      Set.of("r.seen", "case when not c_cancels then r.seen end", "l.late_outcome");

  /** Their rules publish the observation that the caller passes. */
  static final Set<String> ACTIONS = Set.of("CANCEL", "QUARANTINE", "REDRIVE");

  /** Answers that only an application's declaration gets, which is no command. */
  private static final Set<String> ONLY_DECLARED = Set.of("REFUSED", "OVERRIDDEN");

  private final String sql;

  LedgerWords(String sql) {
    this.sql = sql.replaceAll("--(?<!\\S--).*", "");
  }

  static String migrations() throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(MIGRATIONS)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        all.append(Files.readString(file)).append('\n');
      }
    }
    return all.toString();
  }

  Set<String> states() {
    Set<String> states = find("task_state add value[^']*'(\\w+)'", sql);
    find("task_state as enum([^;]*);", sql).forEach(list -> states.addAll(literals(list)));
    return states;
  }

  Set<String> changes() {
    Set<String> changes = new TreeSet<>();
    for (String change : arguments(0)) {
      changes.addAll(find("(?:^|then |else )'([a-z_]+)'", change));
      if (change.contains("lower(r.next_state::text)")) {
        states().stream()
            .filter(state -> !UNREPORTED.contains(state))
            .forEach(state -> changes.add(state.toLowerCase(Locale.ROOT)));
      } else {
        assertThat(change).as("a change").matches("'[a-z_]+'");
      }
    }
    return changes;
  }

  Set<String> observations() {
    Set<String> observations = new TreeSet<>();
    assertThat(arguments(8)).as("the observations").isSubsetOf(OBSERVED);
    find("\\('[TIQO]+', '([A-Z_ ]+)',", sql)
        .forEach(ofRule -> observations.addAll(List.of(ofRule.split(" "))));
    observations.removeAll(ACTIONS);
    observations.addAll(find("transition\\([^,]*, '\\{(\\w+)}'", sql));
    return observations;
  }

  /** The operators' commands, and the names of their arguments. */
  Map<String, Set<String>> commands() {
    Map<String, Set<String>> commands = new TreeMap<>();
    String names = String.join("", find("p_type in \\(([^)]*)", body("command_parameters")));
    for (String name : literals(names)) {
      Set<String> signature = find("replace function escapement\\." + name + "\\(([^)]*)", sql);
      commands.put(name, find("\\bp_(\\w+)", String.join("", signature)));
    }
    return commands;
  }

  /** What the functions of commands record. Text with numbers is there as its pattern. */
  Set<String> commandResults() {
    Set<String> functions = new TreeSet<>(commands().keySet());
    functions.add("cancel_by_number");
    functions.addAll(find("perform (\\w+_for)\\(", body("run_command")));
    Set<String> results = new TreeSet<>();
    for (String function : functions) {
      String body = body(function);
      for (List<String> call : calls("record_action", body)) {
        String result = call.getLast();
        Set<String> words =
            result.matches("\\w+")
                ? assigned(result, body)
                : result.matches("(?s)(case|store_).*") ? valuesOf(result) : literals(result);
        assertThat(words).as("the results of %s", function).isNotEmpty();
        results.addAll(words);
      }
    }
    return results;
  }

  private Set<String> assigned(String variable, String body) {
    Set<String> words = new TreeSet<>();
    assertThat(body).doesNotContain("into " + variable);
    for (String value : find("\\b" + variable + "(?: constant)?(?: text)? :=([^;]*);", body)) {
      words.addAll(valuesOf(value.strip()));
    }
    return words;
  }

  private Set<String> valuesOf(String expression) {
    Set<String> words = new TreeSet<>();
    for (String store : find("^(store_\\w+)\\(", expression)) {
      find("return ([^;]*);", body(store)).forEach(answer -> words.addAll(literals(answer)));
      words.removeAll(ONLY_DECLARED);
    }
    words.addAll(find("(?:^|then|else)\\s*'(\\w+)'", expression));
    if (expression.contains("'MANUAL_' ||")) {
      words.addAll(find("\\('[TIQO]+', 'MANUAL_\\w+',[^']*'(\\w+)'", sql));
    }
    return words;
  }

  /** One argument of each call that writes an outcome. */
  private List<String> arguments(int index) {
    return calls("outcome_line", sql).stream().map(call -> call.get(index)).toList();
  }

  private String body(String function) {
    Set<String> bodies =
        find("(?s)replace function escapement\\." + function + "\\(.*?\\$\\$(.*?)\\$\\$", sql);
    assertThat(bodies).as("the function %s", function).isNotEmpty();
    return String.join("\n", bodies);
  }

  /** The arguments of each call of a function. */
  private static List<List<String>> calls(String function, String text) {
    return Pattern.compile(function + "\\(")
        .matcher(text)
        .results()
        .filter(call -> !isDefinition(call.start(), text))
        .map(call -> argumentsFrom(call.end(), text))
        .toList();
  }

  private static boolean isDefinition(int name, String text) {
    return Stream.of("function escapement.", "function if exists escapement.")
        .anyMatch(before -> text.startsWith(before, name - before.length()));
  }

  private static List<String> argumentsFrom(int start, String text) {
    List<String> arguments = new ArrayList<>();
    boolean quoted = false;
    for (int depth = 0, from = start, i = start; depth >= 0; i++) {
      char c = text.charAt(i);
      quoted ^= c == '\'';
      if (!quoted) {
        depth += c == '(' || c == '[' ? 1 : c == ')' || c == ']' ? -1 : 0;
        if (depth < 0 || (depth == 0 && c == ',')) {
          arguments.add(text.substring(from, i).strip());
          from = i + 1;
        }
      }
    }
    return arguments;
  }

  private static Set<String> literals(String text) {
    return find("'([^']*)'", text);
  }

  /** The first group of each match. */
  private static Set<String> find(String pattern, String text) {
    Set<String> found = new TreeSet<>();
    Pattern.compile(pattern).matcher(text).results().forEach(match -> found.add(match.group(1)));
    return found;
  }
}
