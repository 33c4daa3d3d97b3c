package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.cli.base.Table;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Key.Group;
import io.escapement.doctor.KafkaAccess;
import io.escapement.event.EventLimits;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.Topics;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.submit.Answers;
import io.escapement.submit.BytesInFlight;
import io.escapement.submit.CommandLines;
import io.escapement.submit.EventLocation;
import io.escapement.submit.RequestFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "submit",
    description = {
      "Sends the structured CloudEvents of a file, waits for their receipts and prints a summary."
          + " While a budget is full, its requests wait.",
      "The file has JSON objects, one per line, pretty-printed or in an array, in UTF-8 or UTF-16."
          + " If it is not well-formed, nothing is sent.",
      "An event may also cancel or reschedule a request; its result is printed.",
      "Exits with 0 only if every command had its full effect, and every request was accepted"
          + " (now or earlier) or cancelled by a later event."
    })
final class SubmitCommand extends ConfiguredCommand {

  private static final int REASONS_SHOWN = 8;

  /** Few, so that the requests of a full tenant find room before their deadline. */
  private static final int MAX_IN_FLIGHT = 1_000;

  /** Fits the launcher's default heap, beside the producer's buffer and the event being read. */
  private static final int MAX_REQUEST_BYTES_IN_FLIGHT = 3 * EventLimits.MAX_BYTES;

  @Parameters(
      paramLabel = "FILE.jsonl",
      description = "File of events, or a pipe such as /dev/stdin.")
  private @Nullable Path file;

  @Option(
      names = "--tenant",
      paramLabel = "TENANT",
      description = "Send to this tenant's own topic; the events need not name the tenant.")
  private @Nullable String tenant;

  @Option(
      names = "--raw",
      description = "Send each non-empty line as one record, without decoding or checking it.")
  private boolean raw;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      defaultValue = "60",
      description = "Timeout for each request. Default: ${DEFAULT-VALUE}")
  private int timeoutSeconds;

  SubmitCommand() {
    super(Group.KAFKA, Group.TOPICS);
  }

  @Override
  public Integer call() throws InterruptedException {
    Assembly assembly = new Assembly(config());
    KafkaMode.require(assembly.config(), "submit");
    Path path = file == null ? Path.of("") : file;
    try (RequestFile requests = raw ? RequestFile.raw(path) : RequestFile.checked(path)) {
      return send(assembly, requests);
    }
  }

  private int send(Assembly assembly, RequestFile requests) throws InterruptedException {
    TopicNames topics = assembly.config().topics();
    String topic = tenant == null ? topics.requests() : topics.tenantRequests(tenant);
    Topics.require(assembly.config(), List.of(topic, topics.receipts()));
    CommandFailure.throwIfAny(KafkaAccess.checkSubmit(assembly.config(), topic));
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
    BytesInFlight requestBytes = new BytesInFlight(MAX_REQUEST_BYTES_IN_FLIGHT);
    // Commands have their own limit, so that a cancellation never waits for the request it cancels.
    BytesInFlight commandBytes = new BytesInFlight(EventLimits.MAX_BYTES);
    try (EscapementClient client = EscapementClient.create(clientConfig)) {
      Function<byte[], CompletableFuture<Receipt>> sender =
          event -> client.submit(Request.ofEvent(event));
      requests.forEach(
          line -> {
            sent.incrementAndGet();
            String command = CommandLines.label(line);
            if (command != null) {
              commands.add(command, commandBytes.send(line.value(), sender));
              return;
            }
            EventLocation location = line.location();
            var _ =
                requestBytes
                    .send(line.value(), sender)
                    .thenAccept(receipt -> answers.add("", location, receipt));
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

  /** Returns how many requests were accepted, replayed, or cancelled while they waited. */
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
      String within = answers.timedOut() ? " within " + timeoutSeconds + " s" : "";
      throw new CommandFailure("no decision" + within + ": " + String.join("; ", failures));
    }
    return decisions.getOrDefault(Decision.ACCEPTED, 0)
        + decisions.getOrDefault(Decision.REPLAY, 0)
        + answers.cancelled();
  }
}
