package io.escapement.dispatcher;

import static io.escapement.dispatcher.http.TestProvider.response;
import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.TestOperator.idempotent;
import static io.escapement.ledger.TestOperator.opaque;
import static io.escapement.ledger.TestOperator.queryable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.dispatcher.http.TestProvider;
import io.escapement.dispatcher.http.TestProvider.Received;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.ledger.ChannelDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a response leaves in the ledger, and what the contract in the ledger changes in a call. */
@Tag("long")
class ChannelResponsesPostgresTest {

  private static final Duration TIMEOUT = ChannelFixture.TIMEOUT;
  private static final long HOUR = 3_600;
  private static final String WAIT = "Retry-After: " + HOUR;

  /** By method and path; other requests are accepted. */
  private static final Map<String, String> RESPONSES = new ConcurrentHashMap<>();

  private static final AtomicInteger NEXT = new AtomicInteger();
  private static TestProvider provider;
  private static DispatcherFixture fixture;
  private static Path files;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    provider = new TestProvider();
    provider.respond(request -> RESPONSES.getOrDefault(request.line(), response(202, "")));
    fixture = new DispatcherFixture(directory);
    files = Files.createDirectory(directory.resolve("channels"));
    String query = "query.url = " + provider.url() + "/{id}\nquery.not-found = 404";
    define(idempotent("keys", TIMEOUT, Duration.ofDays(1)), "");
    define(idempotent("short-keys", TIMEOUT, Duration.ofMinutes(30)), "");
    define(queryable("queries", TIMEOUT, Duration.ZERO), query);
    define(opaque("opaque", TIMEOUT), "");
    file("defined-later", "");
    define(
        opaque("chat", TIMEOUT),
        "body.accepted = /ok=true\nbody.refused = /error=ratelimited\nmessage-id-field = /ts");
    fixture.start(
        DispatcherFixture.with(fixture.config(), Map.of("outages", Outages.IGNORED)),
        new Channels(HttpChannel.load(files)));
  }

  @AfterAll
  static void stop() throws IOException {
    fixture.close();
    provider.close();
  }

  @Test
  void aRepeatedCallWaitsAsLongAsAnUnlistedStatusAsks() {
    assertWaitsAnHour(submit("keys", response(503, "", WAIT)), "UNCLEAR");
    assertWaitsAnHour(submit("keys", response(429, "", WAIT + ".0")), "UNCLEAR");
    assertWaitsAnHour(submit("keys", response(403, "", WAIT)), "UNCLEAR");
  }

  @Test
  void aDateNeedsNoDateHeader() {
    Instant until = Instant.ofEpochSecond(Instant.now().getEpochSecond() + HOUR);
    String date = DateTimeFormatter.RFC_1123_DATE_TIME.format(until.atOffset(ZoneOffset.UTC));
    String id = submit("keys", response(503, "", "Retry-After: " + date));
    awaitOutcomes(id, "UNCLEAR");
    assertThat(number("floor(extract(epoch from t.due_at))", id))
        .isBetween(until.getEpochSecond(), until.plus(TIMEOUT).getEpochSecond());
  }

  @Test
  void aQueryWaitsAsLongAsTheCallOrTheLastQueryAsks() {
    assertWaitsAnHour(submit("queries", response(503, "", WAIT)), "UNCLEAR");
    String id = submit("queries", response(503, ""), response(429, "", WAIT));
    assertWaitsAnHour(id, "UNCLEAR", "QUERY_FAILED");
  }

  /** The control. */
  @Test
  void withoutTheHeaderTheBackoffDecides() {
    awaitOutcomes(submit("keys", response(503, "")), "UNCLEAR", "UNCLEAR", "UNCLEAR");
  }

  @Test
  void theHeaderDoesNotRepeatAnOpaqueCall() {
    String id = submit("opaque", response(503, "", WAIT));
    awaitOutcomes(id, "UNCLEAR");
    assertThat(number("(t.state = 'UNKNOWN' and t.due_at is null)::int", id)).isOne();
  }

  @Test
  void aWaitBeyondTheKeyRetentionEndsWithoutACall() {
    String forgotten = submit("short-keys", response(503, "", WAIT));
    String remembered = submit("keys", response(503, "", WAIT));
    for (String id : List.of(forgotten, remembered)) {
      assertWaitsAnHour(id, "UNCLEAR");
      RESPONSES.remove("POST /" + id);
      fixture.db.execute(
          "update escapement.task set due_at = now(), first_sent_at = first_sent_at"
              + " - interval '1 hour' where id = "
              + number("t.id", id));
    }
    awaitOutcomes(forgotten, "UNCLEAR", "KEY_EXPIRED");
    assertThat(calls(forgotten)).hasSize(1);
    awaitOutcomes(remembered, "UNCLEAR", "ACCEPTED");
  }

  @Test
  void eachOpaqueCallHasAConnectionOfItsOwn() {
    assertThat(connectionsOfThreeCalls("opaque")).isEqualTo(3);
    assertThat(connectionsOfThreeCalls("keys")).as("the control").isOne();
    fixture.operator.defineChannel(opaque("defined-later", TIMEOUT), "test");
    fixture.operator.defineKind(ChannelFixture.kind("defined-later"), "test");
    assertThat(connectionsOfThreeCalls("defined-later")).isEqualTo(3);
  }

  @Test
  void theAttemptShowsTheFieldsOfTheBodyRule() {
    String done = submit("chat", response(200, "{\"ok\":true,\"ts\":\"17.10\"}"));
    awaitOutcomes(done, "ACCEPTED");
    assertThat(attempts("message_id || ' ' || detail", done))
        .containsExactly("17.10 HTTP 200 (/ok = true, /error is missing, /ts = \"17.10\")");
    String limited =
        submit("chat", response(200, "{\"ok\":false,\"error\":\"ratelimited\"}", WAIT));
    assertWaitsAnHour(limited, "REFUSED");
    assertThat(attempts("detail", limited).getFirst()).contains("/error = \"ratelimited\"");
  }

  private static long connectionsOfThreeCalls(String channel) {
    return Stream.generate(
            () -> {
              String id = submit(channel, response(202, ""));
              awaitOutcomes(id, "ACCEPTED");
              return calls(id).getFirst().connection();
            })
        .limit(3)
        .distinct()
        .count();
  }

  private static void define(ChannelDefinition channel, String more) throws IOException {
    fixture.operator.defineChannel(channel, "test");
    fixture.operator.defineKind(ChannelFixture.kind(channel.name()), "test");
    file(channel.name(), more);
  }

  private static void file(String channel, String more) throws IOException {
    Files.writeString(
        files.resolve(channel + ".properties"), "url = " + provider.url() + "/{id}\n" + more);
  }

  private static String submit(String channel, String toCalls) {
    return submit(channel, toCalls, response(200, ""));
  }

  private static String submit(String channel, String toCalls, String toQueries) {
    String id = "r" + NEXT.incrementAndGet();
    RESPONSES.put("POST /" + id, toCalls);
    RESPONSES.put("GET /" + id, toQueries);
    fixture.submit(1, i -> request(id).kind(channel));
    return id;
  }

  private static List<Received> calls(String id) {
    return provider.received.stream().filter(one -> one.line().equals("POST /" + id)).toList();
  }

  private static void assertWaitsAnHour(String id, String... outcomes) {
    awaitOutcomes(id, outcomes);
    assertThat(
            number(
                "round(extract(epoch from t.due_at - (select max(finished_at)"
                    + " from escapement.attempt where task_id = t.id)) / 60)",
                id))
        .isEqualTo(60);
  }

  private static void awaitOutcomes(String id, String... outcomes) {
    await(id).until(() -> attempts("outcome", id).size() >= outcomes.length);
    assertThat(attempts("outcome", id)).containsExactly(outcomes);
  }

  private static List<String> attempts(String column, String id) {
    return fixture.db.column(
        "select %s from escapement.attempt where task_id = %d order by number"
            .formatted(column, number("t.id", id)));
  }

  private static long number(String ofTask, String id) {
    return fixture.db.number(
        ("select (%s)::bigint from escapement.task t"
                + " join escapement.intent i on i.id = t.intent_id where i.event_id = '%s'")
            .formatted(ofTask, id));
  }
}
