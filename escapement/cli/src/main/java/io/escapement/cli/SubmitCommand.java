package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Key.Group;
import io.escapement.kafka.Topics;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.submit.Answers;
import io.escapement.submit.CommandLines;
import io.escapement.submit.RequestFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "submit",
    description = {
      "Sends requests from a file with one structured CloudEvent (a JSON object) per line, waits for"
          + " their receipts and prints a summary. While a budget is full, its requests wait.",
      "A line may also cancel or reschedule a request; its result is printed.",
      "Exits with 0 only if all requests were accepted, now or earlier, or cancelled by a later"
          + " line, and all commands had their full effect."
    })
final class SubmitCommand extends ConfiguredCommand {

  private static final int REASONS_SHOWN = 8;

  /** Few, so that the requests of a full tenant find room before their deadline. */
  private static final int MAX_IN_FLIGHT = 1_000;

  @Parameters(paramLabel = "FILE.jsonl", description = "File of events; empty lines are skipped.")
  private @Nullable Path file;

  @Option(
      names = "--tenant",
      paramLabel = "TENANT",
      description = "Send to this tenant's own topic; the events need not name the tenant.")
  private @Nullable String tenant;

  @Option(
      names = "--raw",
      description = "Send all lines unchecked, even if they are not JSON objects.")
  private boolean raw;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      defaultValue = "60",
      description = "How long each request may take. Default: ${DEFAULT-VALUE}")
  private int timeoutSeconds;

  SubmitCommand() {
    super(Group.KAFKA, Group.TOPICS);
  }

  @Override
  public Integer call() throws InterruptedException {
    Assembly assembly = new Assembly(config());
    RequestFile requests = new RequestFile(file == null ? Path.of("") : file);
    if (!raw) {
      requests.check();
    }
    TopicNames topics = assembly.config().topics();
    String topic = tenant == null ? topics.requests() : topics.tenantRequests(tenant);
    Topics.require(assembly.config(), List.of(topic, topics.receipts()));
    ClientConfig clientConfig =
        assembly
            .clientConfig()
            .withDeadline(Duration.ofSeconds(timeoutSeconds))
            .withMaxInFlight(MAX_IN_FLIGHT);
    if (tenant != null) {
      clientConfig = clientConfig.withTenant(tenant).withTenantTopics(true);
    }
    Answers answers = new Answers();
    CommandLines commands = new CommandLines(this::print);
    AtomicInteger sent = new AtomicInteger();
    try (EscapementClient client = EscapementClient.create(clientConfig)) {
      requests.forEach(
          line -> {
            sent.incrementAndGet();
            CompletableFuture<Receipt> answer = client.submit(Request.ofEvent(line.value()));
            if (!commands.offer(line, answer)) {
              var unused = answer.thenAccept(receipt -> answers.add("", receipt));
            }
          });
      print("sent " + sent + " records to " + topic);
      commands.finish();
      answers.await(sent.get() - commands.count());
    }
    int succeeded = commands.succeeded();
    if (commands.count() == 0 || commands.count() < sent.get()) {
      succeeded += report(answers);
    }
    return succeeded == sent.get() ? DONE : FAILED;
  }

  /** Returns how many requests ended as the file wants. */
  private int report(Answers answers) {
    Map<Decision, Integer> decisions = answers.decisions();
    Table table = new Table("decision", "records");
    decisions.forEach((decision, count) -> table.row(decision.wireName(), count));
    if (answers.cancelled() > 0) {
      table.row("cancelled while waiting", answers.cancelled());
    }
    print(table);
    answers.commonReasons(REASONS_SHOWN).forEach(reason -> print("  " + reason));
    List<String> failures = answers.commonFailures(REASONS_SHOWN);
    if (!failures.isEmpty()) {
      throw new CommandFailure(
          "no decision within %s s: %s".formatted(timeoutSeconds, String.join("; ", failures)));
    }
    return decisions.getOrDefault(Decision.ACCEPTED, 0)
        + decisions.getOrDefault(Decision.REPLAY, 0)
        + answers.cancelled();
  }
}
