package io.escapement.cli.operator;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.cli.base.Table;
import io.escapement.config.Key.Group;
import io.escapement.console.view.Display;
import io.escapement.console.view.ProblemGroup;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.Texts;
import io.escapement.ledger.operations.Lateness;
import io.escapement.ledger.operations.LedgerCounts;
import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.ledger.operations.RelayLag;
import io.escapement.ledger.operations.ReportedProcess;
import io.escapement.ledger.operations.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {
      "Lists problems and their fixes, worst first. Then shows backlog, budgets and processes.",
      "Exits with 0 if all is well, 3 if there are warnings, and 4 if a problem is critical."
    })
public final class StatusCommand extends ConfiguredCommand {

  private static final int LOOK = 3;
  private static final int ACT = 4;
  private static final int MOST_OF_A_PROBLEM = 10;
  private static final long WATCH_MILLIS = 2_000;
  private static final String CLEAR = "\033[H\033[2J";

  @Option(names = "--watch", description = "Repeat every two seconds until Ctrl-C.")
  private boolean watch;

  @Option(names = "--json", description = "Print everything as one JSON object.")
  private boolean json;

  public StatusCommand() {
    super(Group.LEDGER);
  }

  @Override
  public Integer call() throws InterruptedException, JsonProcessingException {
    while (watch) {
      out().print(CLEAR);
      show();
      Thread.sleep(WATCH_MILLIS);
    }
    return show();
  }

  private int show() throws JsonProcessingException {
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      Status status = ledger.status();
      if (json) {
        printJson(status);
      } else {
        print(status);
      }
      return status.problems().stream()
          .mapToInt(problem -> problem.severity() == Problem.Severity.ACT ? ACT : LOOK)
          .max()
          .orElse(DONE);
    } catch (LedgerUnavailableException | LedgerException e) {
      Problem problem =
          new Problem(
              Problem.Severity.ACT,
              "NO_LEDGER",
              "the database",
              null,
              Texts.oneLine(e),
              "escapement doctor");
      if (json) {
        printJson(Map.of("problems", List.of(problem)));
      } else {
        print(problem, Instant.now());
      }
      return ACT;
    }
  }

  private void printJson(Object status) throws JsonProcessingException {
    SimpleModule times = new SimpleModule().addSerializer(Instant.class, new ToStringSerializer());
    print(new ObjectMapper().registerModule(times).writeValueAsString(status));
  }

  private void print(Problem problem, Instant now) {
    print(
        (problem.severity() == Problem.Severity.ACT ? "CRITICAL " : "WARNING  ")
            + TerminalText.lines(problem.detail())
            + (problem.since() == null
                ? ""
                : " (for " + Display.duration(Duration.between(problem.since(), now)) + ")")
            + (" [" + problem.problem() + "]"),
        "         → " + TerminalText.lines(problem.nextStep()));
  }

  private void print(Status status) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (Problem problem : status.problems()) {
      if (counts.merge(problem.problem(), 1, Integer::sum) <= MOST_OF_A_PROBLEM) {
        print(problem, status.readAt());
      }
    }
    counts.forEach(
        (problem, count) -> {
          if (count > MOST_OF_A_PROBLEM) {
            print(
                "and %d more [%s]; --json lists all".formatted(count - MOST_OF_A_PROBLEM, problem));
          }
        });
    print(
        status.problems().isEmpty() ? "All is well." : ProblemGroup.summary(status.problems()), "");
    print(backlog(status));
    print("", "tasks so far: " + totals(status.counts()));
    print("lateness: " + lateness(status.lateness()));
    print(status.kafka() ? "relay: " + relay(status) : "Kafka: not used", "");
    print(budgets(status));
    print("");
    print(processes(status));
  }

  private static Table backlog(Status status) {
    Table table = new Table("queue", "state", "tasks", "due", "oldest due");
    for (Status.Backlog row : status.backlog()) {
      table.row(
          row.queue(),
          row.state().name().toLowerCase(Locale.ROOT),
          row.tasks(),
          row.due(),
          due(row.oldestDueAt(), status));
    }
    return status.backlog().isEmpty() ? table.row("nothing outstanding", "", "", "", "") : table;
  }

  private static String due(@Nullable Instant oldest, Status status) {
    if (oldest == null) {
      return "-";
    }
    return oldest.isAfter(status.readAt())
        ? "in " + Display.duration(Duration.between(status.readAt(), oldest))
        : age(oldest, status) + " ago";
  }

  private static Table budgets(Status status) {
    Table table = new Table("budget", "tasks", "of", "bytes", "of");
    for (Status.Budget budget : status.budgets()) {
      table.row(
          budget.tenant() == null ? "(whole ledger)" : budget.tenant(),
          budget.usedTasks(),
          budget.maxTasks(),
          budget.usedBytes(),
          budget.maxBytes());
    }
    return table;
  }

  private static Table processes(Status status) {
    Table table = new Table("process", "state", "owns", "uptime", "version");
    for (ReportedProcess one : status.processes()) {
      table.row(
          one.role() + " " + one.pid() + " on " + one.host(),
          one.state().toLowerCase(Locale.ROOT),
          one.owned(),
          age(one.startedAt(), status),
          one.version());
    }
    return table;
  }

  private static String totals(LedgerCounts counts) {
    return Arrays.stream(TaskState.values())
        .filter(state -> counts.in(state) > 0)
        .map(state -> state.name().toLowerCase(Locale.ROOT) + " " + counts.in(state))
        .collect(Collectors.joining(", "))
        .transform(text -> text.isEmpty() ? "none" : text);
  }

  private static String relay(Status status) {
    List<RelayLag> lags = status.relayLag();
    return lags.isEmpty()
        ? "nothing has been relayed yet"
        : lags.stream()
            .map(
                lag ->
                    "slot %s, %d kB behind, %d kB of WAL retained, %d rows in the outbox"
                        .formatted(
                            lag.slot(),
                            lag.lagBytes() / 1024,
                            lag.retainedBytes() / 1024,
                            status.counts().outboxRows()))
            .collect(Collectors.joining("; "));
  }

  public static String lateness(Lateness lateness) {
    return lateness.claims() == 0
        ? "no claims in the last 10 minutes"
        : String.format(
            Locale.ROOT,
            "p50 %.0f ms, p99 %.0f ms, max %.0f ms (%d claims in 10 minutes)",
            lateness.p50Millis(),
            lateness.p99Millis(),
            lateness.maxMillis(),
            lateness.claims());
  }

  private static String age(Instant since, Status status) {
    return Display.duration(Duration.between(since, status.readAt()));
  }
}
