package io.escapement.dispatcher;

import static io.escapement.ledger.operations.Attribution.because;
import static org.awaitility.Awaitility.await;

import io.escapement.api.TaskHandler;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.embedded.stub.StubCounts;
import io.escapement.embedded.stub.StubProcess;
import io.escapement.embedded.stub.StubScript;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.Requests;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/**
 * A ledger with external channels, each set up by a file, and a provider in a process of its own,
 * which no other test uses at the same time.
 */
final class ChannelFixture implements AutoCloseable {

  /** The key of a task t of an intent i in a ledger l. */
  static final String KEY =
      "escapement.idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, t.channel)";

  /** Longer than any answer that is meant to come takes, even on a machine that is busy. */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Only for channels whose calls are meant to time out. */
  static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

  /** They end with this JVM. */
  private static final Queue<StubProcess> IDLE_STUBS = new ConcurrentLinkedQueue<>();

  final DispatcherFixture fixture;
  final TestLedger db;
  final StubProcess stub = Objects.requireNonNullElseGet(IDLE_STUBS.poll(), StubProcess::start);
  final Path channels;

  ChannelFixture(Path directory) throws Exception {
    this.fixture = new DispatcherFixture(directory);
    this.db = fixture.db;
    this.channels = Files.createDirectories(directory.resolve("channels"));
  }

  /** Lines of a channel's file, for a provider that knows keys. */
  String calls(String path) {
    return """
        url = %s%s
        replay = 200
        refused = 503
        rejected = 400
        message-id-header = X-Message-Id
        """
        .formatted(stub.messages(), path);
  }

  /** Lines of a channel's file, for a provider that can be asked. */
  String callsAndQueries(String path) {
    return calls(path) + "query.url = " + stub.messages() + "/{key}\nquery.not-found = 404\n";
  }

  /** Defines a channel, sets it up, and defines a kind of the same name that goes to it. */
  void define(ChannelDefinition channel, String file) throws IOException {
    define(channel, file, kind(channel.name()));
  }

  void define(ChannelDefinition channel, String file, KindDefinition kind) throws IOException {
    fixture.operator.defineChannel(channel, "test");
    Files.writeString(channels.resolve(channel.name() + ".properties"), file);
    fixture.operator.defineKind(kind, "test");
  }

  /** Three tries, 50 ms apart. */
  static KindDefinition kind(String channel) {
    return KindDefinition.local(channel)
        .withChannel(channel)
        .withMaxAttempts(3)
        .withLease(DispatcherFixture.LEASE)
        .withBackoff(Duration.ofMillis(50), Duration.ofMillis(100), 0);
  }

  /** Starts a dispatcher in this JVM that calls the channels. */
  Dispatcher start(TaskHandler... handlers) {
    return start(config(), handlers);
  }

  Dispatcher start(DispatcherConfig config, TaskHandler... handlers) {
    return fixture.start(config, set(), handlers);
  }

  /** Many calls at once, and no outages: what fails is meant to. */
  DispatcherConfig config() {
    return DispatcherFixture.with(
        DispatcherFixture.sized(fixture.config(), 50_000, 1_000, 8),
        Map.of("outages", Outages.IGNORED));
  }

  /** The channels as their files set them up. */
  Channels set() {
    return new Channels(HttpChannel.load(channels));
  }

  /** What the provider knows a task by. */
  String key(String eventId) {
    return db.column(
            "select "
                + KEY
                + " from escapement.ledger l, escapement.task t"
                + " join escapement.intent i on i.id = t.intent_id where i.event_id = '"
                + eventId
                + "'")
        .get(0);
  }

  /** The outcomes of a task's attempts, in order. */
  List<String> outcomes(String eventId) {
    return db.column(
        "select a.outcome from escapement.attempt a join escapement.task t on t.id = a.task_id"
            + " join escapement.intent i on i.id = t.intent_id where i.event_id = '"
            + eventId
            + "' order by a.number");
  }

  /** The state of a request's one task; {@code UNKNOWN parked} if it is parked. */
  String state(String eventId) {
    return db.column(
            "select t.state || case when t.state = 'UNKNOWN' and t.due_at is null then ' parked'"
                + " else '' end from escapement.task t"
                + " join escapement.intent i on i.id = t.intent_id where i.event_id = '"
                + eventId
                + "'")
        .get(0);
  }

  void awaitState(String eventId, String state) {
    await(eventId).until(() -> state(eventId), state::equals);
  }

  /** Admits requests and gives their references scripts before any of them is claimed. */
  void submit(Map<String, StubScript> scripts, Function<String, Requests> request) {
    List<String> ids = List.copyOf(scripts.keySet());
    fixture.operator.pause(Scope.QUEUE, "default", because("until the provider knows what to do"));
    fixture.submit(ids.size(), i -> request.apply(ids.get(i)));
    Map<String, StubScript> byKey = new HashMap<>();
    for (String row :
        db.column(
            "select "
                + KEY
                + " || ' ' || i.event_id from escapement.ledger l,"
                + " escapement.task t join escapement.intent i on i.id = t.intent_id")) {
      int space = row.indexOf(' ');
      StubScript script = scripts.get(row.substring(space + 1));
      if (script != null) {
        byKey.put(row.substring(0, space), script);
      }
    }
    stub.scripts(byKey);
    fixture.operator.resume(Scope.QUEUE, "default", because("go"));
  }

  /** Waits until every task has ended or is parked. */
  void awaitFinished() {
    await()
        .until(
            () ->
                db.number(
                        "select count(*) from escapement.task"
                            + " where state in ('SCHEDULED', 'CLAIMED')"
                            + " or state = 'UNKNOWN' and due_at is not null")
                    == 0);
  }

  StubCounts counts(String eventId) {
    return stub.counts(key(eventId));
  }

  @Override
  public void close() {
    fixture.close();
    if (stub.handle().isAlive()) {
      stub.reset();
      IDLE_STUBS.add(stub);
    }
  }
}
