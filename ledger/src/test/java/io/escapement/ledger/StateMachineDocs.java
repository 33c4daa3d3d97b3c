package io.escapement.ledger;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates {@code docs/reference/state-machine.md} from the rows of the rule table. */
final class StateMachineDocs {

  /** A row of the rule table. */
  record Rule(
      Contract contract,
      String observation,
      boolean past,
      boolean triesLeft,
      boolean cancel,
      String exhaustion,
      String nextState,
      String nextDue,
      boolean effect) {

    private boolean parks() {
      return nextState.equals("UNKNOWN") && nextDue.equals("NEVER");
    }

    private String next() {
      return parks()
          ? "parked"
          : switch (nextDue) {
            case "NOW" -> nextState + ", at once";
            case "BACKOFF" -> nextState + ", backoff";
            case "SETTLE" -> nextState + ", backoff, not before settle";
            default -> nextState + (effect ? " and its effect" : "");
          };
    }
  }

  /** In the order in which they are told of. */
  private static final List<String> OBSERVATIONS =
      List.of(
          "COMPLETED",
          "FAILED",
          "POISONED",
          "ACCEPTED",
          "ACCEPTED_REPLAY",
          "REFUSED",
          "REJECTED",
          "TIMEOUT",
          "IO_ERROR",
          "UNCLEAR",
          "QUERY_FOUND",
          "QUERY_NOT_FOUND",
          "QUERY_FAILED",
          "LEASE_EXPIRED",
          "RELEASED",
          "PREFERENCE_OFF",
          "TTL_EXPIRED",
          "KEY_EXPIRED",
          "MANUAL_DONE",
          "MANUAL_FAILED",
          "MANUAL_RETRY",
          "CANCEL",
          "QUARANTINE",
          "REDRIVE");

  private static final String HEAD =
      """
      # The state machine

      Generated from the rows of `escapement.rule`, which `transition` joins, so it shows what runs. A test compares them. To
      generate this file again:

          mvn -pl escapement/tools/embedded,ledger test -Dtest=StateMachineDocsPostgresTest \\
            -Dsurefire.failIfNoSpecifiedTests=false -Dstate-machine.docs.write=true

      `PARKED` is `UNKNOWN` without a due time: the task waits for an operator. Ended tasks (`DONE`, `FAILED`, `CANCELLED`,
      `SUPPRESSED`) keep their state. Arrows with names in lower case are not rules.
      A task is uncertain while an earlier call may have been accepted.

      `CANCEL`, `QUARANTINE` and `REDRIVE` are actions. `CANCEL` is not applied to a running task, or while a query about the task is due:
      the cancellation is then only requested. The ledger itself applies `QUARANTINE` to a task whose transition fails.

      """;

  private static final List<String> NOT_BY_RULE =
      List.of(
          "[*] --> SCHEDULED : admit",
          "SCHEDULED --> CLAIMED : claim",
          "UNKNOWN --> CLAIMED : claim");

  private StateMachineDocs() {}

  static String render(List<Rule> rules) {
    return HEAD
        + "```mermaid\n"
        + diagram(rules)
        + "```\n"
        + Stream.of(Contract.values()).map(c -> section(c, rules)).collect(Collectors.joining());
  }

  private static String diagram(List<Rule> rules) {
    Map<String, Set<String>> edges = new TreeMap<>();
    Set<String> unasked = new HashSet<>();
    for (String observation : OBSERVATIONS) {
      for (Rule rule : rules) {
        if (rule.observation.equals(observation)) {
          String to = rule.parks() ? "PARKED" : rule.nextState;
          for (String from : from(rule)) {
            String edge = from + " --> " + to;
            edges.computeIfAbsent(edge, e -> new LinkedHashSet<>()).add(observation);
            if (!rule.cancel) {
              unasked.add(edge + observation);
            }
          }
        }
      }
    }
    List<String> lines = new ArrayList<>();
    lines.add("stateDiagram-v2");
    lines.add("    direction LR");
    NOT_BY_RULE.forEach(edge -> lines.add("    " + edge));
    edges.forEach(
        (edge, seen) -> {
          // An action and the observations that follow a requested cancellation get an arrow each.
          List<String> plain = seen.stream().filter(one -> unasked.contains(edge + one)).toList();
          boolean apart = plain.isEmpty() || plain.equals(List.of("CANCEL"));
          if (!plain.isEmpty()) {
            lines.add("    " + edge + " : " + String.join("<br>", apart ? plain : seen));
          }
          if (apart && plain.size() < seen.size()) {
            plain.forEach(seen::remove);
            lines.add("    " + edge + " : cancel requested and<br>" + String.join("<br>", seen));
          }
        });
    Stream.of("DONE", "FAILED", "CANCELLED", "SUPPRESSED")
        .forEach(end -> lines.add("    " + end + " --> [*]"));
    return String.join("\n", lines) + "\n";
  }

  /** The rules don't say it: what is seen of a task tells where it was. */
  private static List<String> from(Rule rule) {
    String waiting = rule.past ? "UNKNOWN" : "SCHEDULED";
    return switch (rule.observation) {
      case "MANUAL_DONE", "MANUAL_FAILED", "MANUAL_RETRY" -> List.of("PARKED");
      case "PREFERENCE_OFF", "TTL_EXPIRED", "KEY_EXPIRED", "QUARANTINE" -> List.of(waiting);
      case "CANCEL" -> List.of(waiting, "QUARANTINED");
      case "REDRIVE" -> List.of("QUARANTINED");
      default -> List.of("CLAIMED");
    };
  }

  private static String section(Contract contract, List<Rule> rules) {
    StringBuilder text = new StringBuilder("\n## ").append(contract).append("\n\n");
    text.append(
        "| observation | uncertain before | tries left | tries used up | cancel requested |\n");
    text.append("|---|---|---|---|---|\n");
    // what comes to the same stands in one line
    Map<String, List<String>> lines = new LinkedHashMap<>();
    for (String observation : OBSERVATIONS) {
      for (boolean past : new boolean[] {false, true}) {
        List<Rule> such =
            rules.stream()
                .filter(
                    r ->
                        r.contract == contract
                            && r.observation.equals(observation)
                            && r.past == past
                            && !(past && contract == Contract.TRANSACTIONAL))
                .toList();
        if (!such.isEmpty()) {
          String rest =
              " | %s | %s | %s | %s |\n"
                  .formatted(
                      past ? "yes" : "no",
                      cell(such, true, false),
                      cell(such, false, false),
                      cancelled(such));
          lines.computeIfAbsent(rest, r -> new ArrayList<>()).add("`" + observation + "`");
        }
      }
    }
    lines.forEach((rest, seen) -> text.append("| ").append(String.join(", ", seen)).append(rest));
    return text.toString();
  }

  private static String cancelled(List<Rule> rules) {
    String left = cell(rules, true, true);
    String used = cell(rules, false, true);
    return left.equals(used) ? left : left + "; " + used + " when used up";
  }

  /** One answer, or that of either exhaustion policy. */
  private static String cell(List<Rule> rules, boolean triesLeft, boolean cancel) {
    return rules.stream()
        .filter(r -> r.triesLeft == triesLeft && r.cancel == cancel)
        .map(Rule::next)
        .distinct()
        .sorted()
        .collect(Collectors.joining(" or "));
  }
}
