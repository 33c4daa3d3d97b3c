package io.escapement.demo;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.OptionalCommand;
import io.escapement.cli.StopSignal;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.cli.base.Table;
import io.escapement.cli.operator.StatusCommand;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.embedded.stub.StubProcess;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.admission.Decision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "demo",
    description = {
      "Starts a temporary PostgreSQL and Kafka broker with all parts, sends about 2,000 events for"
          + " four tenants and shows the results. Some handlers fail at first, and an external"
          + " provider loses some of its answers.",
      "Exits with 0 only if every accepted task was done with exactly one effect, every record has"
          + " exactly one receipt, and the audit found nothing. Takes about half a minute and deletes"
          + " its data."
    })
public final class DemoCommand extends ConfiguredCommand implements OptionalCommand {

  @Option(
      names = "--file",
      paramLabel = "FILE.jsonl",
      description = "File of events to send instead of examples/demo.jsonl.")
  private @Nullable Path file;

  public DemoCommand() {
    super(Group.DISPATCHER);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    StopSignal stop = StopSignal.install();
    Path events = file == null ? shippedEvents() : file;
    Config config = demoConfig();
    DemoResult result;
    try (DemoProvider provider = stop.whileStarting(() -> new DemoProvider(StubProcess.start()));
        LocalEscapement local = start(config, provider, stop)) {
      print("sending the events of " + events, "");
      result =
          new DemoRun(local, provider, events, stop.requested()::isDone, new ProgressLine(out()))
              .run();
    }
    return report(result, Duration.ofNanos(System.nanoTime() - startNanos));
  }

  private LocalEscapement start(Config config, DemoProvider provider, StopSignal stop)
      throws IOException {
    EmbeddedStack.Config servers =
        new EmbeddedStack.Config(
            Files.createTempDirectory("escapement-demo"), UpCommand.DATABASE, 0, 0, true);
    String url = provider.stub().url().toString();
    return stop.whileStarting(
        () -> LocalEscapement.start(config, servers, url, Set.of(), this::print));
  }

  /** The demo shows Kafka. The lost answers of the provider must not be treated as an outage. */
  private Config demoConfig() {
    return config().with(Key.KAFKA_ENABLED, "true").with(Key.DISPATCHER_OUTAGE_CALLS, "0");
  }

  private Path shippedEvents() {
    return home()
        .map(home -> home.resolve("examples/demo.jsonl"))
        .orElseThrow(
            () ->
                new CommandFailure(
                    "the example events can't be found without ESCAPEMENT_HOME; start"
                        + " bin/escapement, or name a file with --file"));
  }

  private int report(DemoResult result, Duration took) {
    print("");
    print(decisions(result));
    List<String> broken = result.violatedGuarantees();
    ReceiptTally tally = result.receipts();
    long unsent = result.answeredUnsent();
    int calls = result.provider().calls();
    int delivered = result.provider().delivered();
    int violations = result.violations().size();
    print(
        "",
        "  receipts   %s for %s records".formatted(tally.receipts(), tally.requests())
            + (unsent > 0
                ? "; the client refused " + unsent + " more itself, for a full tenant"
                : ""),
        "  done       %s of %s accepted"
            .formatted(result.counts().in(TaskState.DONE), result.accepted()),
        "  effects    %s, and %s rows in a handler's own table"
            .formatted(result.effects(), result.bookingRows()),
        "  provider   %s messages in %s calls, %s of them without an answer"
            .formatted(delivered, calls, calls - delivered),
        "  delayed    %s of 4 records reached %s; one was replaced and one cancelled"
            .formatted(result.reminders().size(), DemoReminders.TOPIC),
        "  lateness   " + StatusCommand.lateness(result.lateness()),
        "  audit      " + (violations == 0 ? "nothing found" : "found " + violations));
    broken.forEach(guarantee -> print("  BROKEN  " + guarantee));
    print(
        "",
        broken.isEmpty()
            ? "Every accepted task was done with exactly one effect, and every record has exactly one"
                + " receipt."
            : "Escapement broke its guarantees. This is a bug: please report it with the lines above.",
        "It took " + took.toSeconds() + " s.");
    if (broken.isEmpty()) {
      suggestMore();
    }
    return broken.isEmpty() ? DONE : FAILED;
  }

  private static Table decisions(DemoResult result) {
    List<String> kinds = List.copyOf(result.decisions().keySet());
    List<String> headings = new ArrayList<>(List.of("decision", "records"));
    kinds.forEach(kind -> headings.add(kind.isEmpty() ? "(unreadable)" : kind));
    Table table = new Table(headings.toArray(String[]::new));
    for (Decision decision : Decision.values()) {
      List<Integer> counts =
          kinds.stream()
              .map(kind -> result.decisions().getOrDefault(kind, Map.of()))
              .map(ofKind -> ofKind.getOrDefault(decision, 0))
              .toList();
      int sum = counts.stream().mapToInt(n -> n).sum();
      if (sum > 0) {
        List<Object> cells = new ArrayList<>(List.of(decision.wireName(), sum));
        counts.forEach(count -> cells.add(count == 0 ? "" : count));
        table.row(cells.toArray());
      }
    }
    return table;
  }

  private void suggestMore() {
    String escapement = launcher();
    print(
        "",
        "Try next:",
        "  1. " + escapement + " up",
        "     keeps the same servers and parts running",
        "  2. " + escapement + " submit " + example(),
        "     in another terminal; repeat it, and no task is executed twice",
        "  3. " + escapement + " status",
        "     says whether anything is wrong; kill up with kill -9, start it again, and nothing is lost");
  }
}
