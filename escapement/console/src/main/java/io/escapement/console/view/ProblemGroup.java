package io.escapement.console.view;

import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.operations.ReportedProcess;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A problem, and those that probably follow from it. */
public record ProblemGroup(Problem cause, List<Problem> effects) {

  /**
   * A problem can be the cause only of problems that are later in this list or not in it. This
   * rules out cycles.
   */
  private static final List<String> CAUSES =
      List.of(
          "NO_KAFKA",
          "NO_RELAY",
          "NO_INGEST",
          "NO_DISPATCHER",
          "LEDGER_FULL",
          "TENANT_FULL",
          "CHANNEL_OUT",
          "KIND_FAILS",
          "PAUSED",
          "PARKED",
          "QUARANTINED");

  private static final Set<String> MISSING = Set.of("NO_RELAY", "NO_INGEST", "NO_DISPATCHER");

  /** Problems whose subject is a kind whose tasks fail or are held up. */
  private static final Set<String> OF_KIND = Set.of("KIND_FAILS", "QUARANTINED", "KEY_BLOCKED");

  /** In the order of the problems: worst first. */
  public static List<ProblemGroup> of(
      List<Problem> problems, List<ReportedProcess> processes, List<Rows.KindChannels> kinds) {
    Map<Problem, ProblemGroup> groups = new LinkedHashMap<>();
    Evidence evidence = new Evidence(problems, processes, kinds);
    for (Problem problem : problems) {
      Problem root = evidence.rootOf(problem);
      ProblemGroup group =
          groups.computeIfAbsent(root, r -> new ProblemGroup(r, new ArrayList<>()));
      if (!root.equals(problem)) {
        group.effects.add(problem);
      }
    }
    return List.copyOf(groups.values());
  }

  /** Like "1 critical problem, 3 warnings". */
  public static String summary(List<Problem> problems) {
    long critical = problems.stream().filter(ProblemGroup::isCritical).count();
    List<String> parts = new ArrayList<>();
    if (critical > 0) {
      parts.add(Display.count(critical, "critical problem"));
    }
    if (problems.size() > critical) {
      parts.add(Display.count(problems.size() - critical, "warning"));
    }
    return parts.isEmpty() ? "No problems" : String.join(", ", parts);
  }

  public boolean isCritical() {
    return isCritical(cause) || hasCriticalEffect();
  }

  /** A group with a critical effect is not collapsed on the page. */
  public boolean hasCriticalEffect() {
    return effects.stream().anyMatch(ProblemGroup::isCritical);
  }

  private static boolean isCritical(Problem problem) {
    return problem.severity() == Problem.Severity.ACT;
  }

  private record Evidence(
      List<Problem> problems, List<ReportedProcess> processes, List<Rows.KindChannels> kinds) {

    Problem rootOf(Problem problem) {
      for (Problem other : problems) {
        if (rank(other) < rank(problem) && explains(other, problem)) {
          return rootOf(other);
        }
      }
      return problem;
    }

    private static int rank(Problem problem) {
      int rank = CAUSES.indexOf(problem.problem());
      return rank < 0 ? CAUSES.size() : rank;
    }

    private boolean explains(Problem cause, Problem effect) {
      String name = effect.problem();
      String subject = cause.subject();
      if (MISSING.contains(cause.problem())) {
        if (name.equals("PROCESS_SILENT")) {
          return effect.subject().startsWith(subject + " on ");
        } else if (MISSING.contains(name)) {
          return processes.isEmpty() || diedTogether(subject, effect.subject());
        }
      }
      boolean ofThisKind = OF_KIND.contains(name) && effect.subject().equals(subject);
      return switch (cause.problem()) {
        case "NO_KAFKA" ->
            name.equals("SLOT_FILLING")
                || name.equals("TASKS_DEFERRED")
                || name.equals("RECORDS_WAITING");
        case "NO_RELAY" -> name.equals("SLOT_FILLING");
        case "NO_INGEST" ->
            Set.of(
                    "UNDECIDED",
                    "SCHEDULE_LATE",
                    "TASKS_DEFERRED",
                    "RECORDS_WAITING",
                    "COMMAND_WAITING",
                    "KEYS_STALLED")
                .contains(name);
        case "NO_DISPATCHER" -> name.equals("SCHEDULE_BLOCKED") || name.equals("KEYS_STALLED");
        case "LEDGER_FULL" -> name.equals("PARTITION_HELD") || name.equals("ENQUEUED_WAITING");
        case "TENANT_FULL" ->
            name.equals("ENQUEUED_WAITING")
                ? effect.subject().equals(subject)
                : name.equals("PARTITION_HELD") && effect.detail().endsWith("(tenant_full)");
        case "CHANNEL_OUT" ->
            OF_KIND.contains(name)
                ? uses(effect.subject(), subject)
                : Set.of("PARKED", "CONTRADICTED").contains(name)
                    && effect.subject().equals(subject);
        case "KIND_FAILS" ->
            ofThisKind || (name.equals("PARKED") && uses(subject, effect.subject()));
        case "PAUSED" ->
            Set.of("KEY_BLOCKED", "SCHEDULE_BLOCKED").contains(name)
                && subject.equals("kind " + effect.subject());
        case "PARKED" -> name.equals("KEY_BLOCKED") && uses(effect.subject(), subject);
        case "QUARANTINED" ->
            ofThisKind || (name.equals("SCHEDULE_BLOCKED") && effect.subject().equals(subject));
        default -> false;
      };
    }

    private boolean uses(String kind, String channel) {
      return kinds.stream().anyMatch(k -> k.name().equals(kind) && k.channels().contains(channel));
    }

    /** Whether one silent process ran both parts. */
    private boolean diedTogether(String part, String otherPart) {
      return silent(part).stream().anyMatch(silent(otherPart)::contains);
    }

    private List<String> silent(String part) {
      return processes.stream()
          .filter(one -> one.part().equals(part) && one.state().equals("SILENT"))
          .map(one -> one.host() + " " + one.pid())
          .toList();
    }
  }
}
