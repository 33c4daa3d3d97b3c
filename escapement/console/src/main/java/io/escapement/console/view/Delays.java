package io.escapement.console.view;

import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.search.TaskSummary;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Says why tasks that are due do not run. */
public record Delays(List<Rows.Pause> pauses, List<Problem> problems, Instant now) {

  public boolean isPaused(String scope, String name) {
    return pauses.stream().anyMatch(p -> p.scope().equals(scope) && p.name().equals(name));
  }

  /** Empty if none of the tasks is late, or the cause is not known. */
  public String of(Rows.Work work) {
    String pause = pause(work.queue(), work.kind(), work.channel(), null);
    Instant oldest = work.oldestDueAt();
    return !pause.isEmpty() || oldest == null || oldest.isAfter(now.minusSeconds(1))
        ? pause
        : problem(work.queue(), work.kind(), work.channel());
  }

  /** Empty if the task is neither paused nor late, or the cause is not known. */
  public String of(TaskSummary task) {
    String pause = pause(task.queue(), task.kind(), task.channel(), task.tenant());
    Instant due = task.at();
    return !pause.isEmpty() || due == null || due.isAfter(now)
        ? pause
        : problem(task.queue(), task.kind(), task.channel());
  }

  private String pause(String queue, String kind, String channel, @Nullable String tenant) {
    for (Rows.Pause pause : pauses) {
      String name =
          switch (pause.scope()) {
            case "queue" -> queue;
            case "kind" -> kind;
            case "channel" -> channel;
            default -> tenant;
          };
      if (pause.name().equals(name)) {
        String reason = pause.reason();
        return "%s %s is paused%s"
            .formatted(pause.scope(), name, reason == null ? "" : ": " + reason);
      }
    }
    return "";
  }

  private String problem(String queue, String kind, String channel) {
    for (Problem problem : problems) {
      String subject = problem.subject();
      boolean concerns =
          switch (problem.problem()) {
            case "NO_HANDLER" -> subject.equals(kind);
            case "CHANNEL_OUT" -> subject.equals(channel);
            case "WORK_LATE" -> subject.equals(queue);
            case "LIMIT_REACHED" ->
                subject.equals("kind " + kind) || subject.equals("channel " + channel);
            case "NO_DISPATCHER" -> true;
            default -> false;
          };
      if (concerns) {
        return problem.detail();
      }
    }
    return "";
  }
}
