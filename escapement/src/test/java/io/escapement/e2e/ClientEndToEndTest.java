package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.escapement.client.CancelResult;
import io.escapement.client.ClientConfig;
import io.escapement.client.ClientConfig.WhenFull;
import io.escapement.client.EscapementClient;
import io.escapement.client.Outcome;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.client.RescheduleResult;
import io.escapement.client.TaskResult;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.AwaitDefaults;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The client and {@code submit} against all parts. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class ClientEndToEndTest {

  private static final String INVOICE = "demo.invoice.issue";
  private static final String NOTICE = "test.notice";
  private static final String OWN_TOPIC = "owner";
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir private static Path scratch;
  private static Pipeline pipeline;
  @AutoClose private static EscapementClient client;

  /** Also the source of the test's requests. */
  private final String tenant = "t" + UUID.randomUUID();

  private final Instant nextWeek =
      Instant.now().plus(Duration.ofDays(7)).truncatedTo(ChronoUnit.SECONDS);

  @BeforeAll
  static void connect() throws Exception {
    pipeline = SharedPipeline.get();
    pipeline.execute(
        """
        select escapement.define_channel('mail', 'OPAQUE', '1 second');
        select escapement.define_kind('%s', p_channels => '{mail}', p_routing => 'PREFERENCE')
        """
            .formatted(NOTICE));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", pipeline.bootstrapServers()))) {
      NewTopic own = new NewTopic(pipeline.topics().tenantRequests(OWN_TOPIC), 4, (short) 1);
      admin.createTopics(List.of(own)).all().get();
    }
    client = EscapementClient.create(config());
  }

  @Test
  void commandsFollowTheirRequests() throws Exception {
    List<CompletableFuture<RescheduleResult>> moved = new ArrayList<>();
    List<CompletableFuture<CancelResult>> cancelled = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      Request request = timer("a \"quoted\" #" + i);
      var _ = client.submit(request);
      moved.add(client.reschedule(request, nextWeek));
      cancelled.add(client.cancel(request, "paid\0"));
    }
    assertThat(answers(moved)).hasOnlyElementsOfType(RescheduleResult.Rescheduled.class);
    assertThat(answers(cancelled)).hasOnlyElementsOfType(CancelResult.Cancelled.class);
    assertThat(tasks("state = 'CANCELLED'")).isEqualTo(20);
  }

  @Test
  void aPublishedResultWithTheFieldsOfAnOutcomeIsPassedOver() throws Exception {
    Request echoed = request("echo").data("{\"id\":\"other\",\"change\":\"failed\",\"n\":1e999}");
    assertThat(client.run(echoed, AwaitDefaults.TIMEOUT).join().state())
        .isEqualTo(Outcome.State.DONE);
    await()
        .until(() -> pipeline.read(pipeline.topics().outcomes()).toString().contains("\"other\""));
  }

  @Test
  void theResultsSayWhatHappened() throws Exception {
    Request done = request("done");
    assertThat(client.run(done, AwaitDefaults.TIMEOUT).join().state())
        .isEqualTo(Outcome.State.DONE);
    assertThat(client.cancel(done).join()).isInstanceOf(CancelResult.TooLate.class);
    assertThat(client.reschedule(done, nextWeek).join())
        .isInstanceOf(RescheduleResult.TooLate.class);
    assertThat(client.cancel(tenant, "unknown#7").join()).isEqualTo(new CancelResult.NotFound());
    assertThat(client.reschedule(tenant, "unknown", nextWeek).join())
        .isEqualTo(new RescheduleResult.NotFound());

    Request waiting = timer("waiting").within(Duration.ofDays(8));
    long task = ((Receipt.Accepted) client.submit(waiting).join()).tasks().getFirst().id();
    assertThat(client.reschedule(waiting, nextWeek.plus(Duration.ofDays(2))).join())
        .isInstanceOf(RescheduleResult.Invalid.class);
    assertThat(client.reschedule(waiting, nextWeek).join())
        .isEqualTo(new RescheduleResult.Rescheduled(List.of(new TaskResult(task, "RESCHEDULED"))));
    assertThat(tasks("due_at = '" + nextWeek + "'")).isEqualTo(1);
    for (String result : List.of("CANCELLED_UNSTARTED", "ALREADY_CANCELLED")) {
      assertThat(client.cancel(waiting).join())
          .isEqualTo(new CancelResult.Cancelled(List.of(new TaskResult(task, result))));
    }
  }

  @Test
  void aCommandGoesToTheTopicOfItsRequest() {
    try (EscapementClient own = EscapementClient.create(config().withTenantTopics(true))) {
      Request request = timer("1").tenant(OWN_TOPIC);
      var _ = own.submit(request);
      assertThat(own.cancel(request).join()).isInstanceOf(CancelResult.Cancelled.class);
    }
  }

  @Test
  void aCommandThatIsSubmittedLikeARequestFollowsItAndHasATrueReceipt() throws Exception {
    List<CompletableFuture<Receipt>> cancelled = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      var _ = client.submit(timer("" + i));
      cancelled.add(client.submit(cancelEvent("" + i)));
    }
    assertThat(answers(cancelled)).hasOnlyElementsOfType(Receipt.Accepted.class);
    assertThat(tasks("state = 'CANCELLED'")).isEqualTo(40);
    assertThat(client.submit(cancelEvent("unknown")).join())
        .isEqualTo(new Receipt.Invalid("invalid", "NOT_FOUND"));
  }

  @ParameterizedTest
  @EnumSource(names = {"WAIT", "RETRY"})
  void commandsFollowRequestsThatWaitForRoom(WhenFull whenFull) throws Exception {
    setBudget(1);
    try (EscapementClient patient = EscapementClient.create(config().withWhenFull(whenFull))) {
      assertThat(patient.submit(timer("first")).join()).isInstanceOf(Receipt.Accepted.class);
      CompletableFuture<Receipt> kept = patient.submit(timer("kept"));
      CompletableFuture<RescheduleResult> moved = patient.reschedule(timer("kept"), nextWeek);
      CompletableFuture<Receipt> dropped = patient.submit(timer("dropped"));

      assertThat(patient.cancel(timer("dropped")).join())
          .isEqualTo(new CancelResult.Cancelled(List.of()));
      assertThat(((Receipt.Unsent) dropped.join()).isCancelled()).isTrue();
      assertThat(moved).isNotDone();

      setBudget(100);
      assertThat(kept.join()).isInstanceOf(Receipt.Accepted.class);
      assertThat(moved.join()).isInstanceOf(RescheduleResult.Rescheduled.class);
    }
    assertThat(tasks("due_at = '" + nextWeek + "'")).isEqualTo(1);
    assertThat(tasks("true")).isEqualTo(2);
  }

  @Test
  void requestsThatAreRoutedByPreferenceGetTheirAnswers() throws Exception {
    String odd = tenant + "/5%";
    pipeline.execute(
        "select escapement.set_preference('%s', s, 'mail', s, true) from unnest('{ann,bob}'::text[]) s"
            .formatted(odd));
    Request notice = Request.of(NOTICE).source(tenant).id("1").tenant(odd).in(DAY);
    Request ann = notice.subject("ann");
    assertThat(client.submit(ann).join()).isInstanceOf(Receipt.Accepted.class);
    assertThat(client.submit(ann).join()).isInstanceOf(Receipt.Replay.class);
    assertThat(client.run(notice.subject("nobody"), AwaitDefaults.TIMEOUT).join().state())
        .isEqualTo(Outcome.State.SUPPRESSED);

    CompletableFuture<Outcome> bob = client.run(notice.subject("bob"), AwaitDefaults.TIMEOUT);
    assertThat(client.submit(cancelEvent("1")).join())
        .isInstanceOfSatisfying(
            Receipt.Accepted.class, both -> assertThat(both.tasks()).hasSize(2));
    assertThat(bob.join().state()).isEqualTo(Outcome.State.CANCELLED);
  }

  @Test
  void theRoomBesideFutureTimersIsUsable() throws Exception {
    setBudget(400);
    assertThat(submitTimers(client, "old", 370)).hasOnlyElementsOfType(Receipt.Accepted.class);
    await()
        .until(
            () -> pipeline.read(pipeline.topics().pressure()),
            reports -> reports.stream().anyMatch(this::isNearlyFull));
    try (EscapementClient hasty = EscapementClient.create(config().withWhenFull(WhenFull.FAIL))) {
      // It has read the report when its first receipt comes.
      assertThat(submitTimers(hasty, "first", 1)).hasOnlyElementsOfType(Receipt.Accepted.class);
      assertThat(submitTimers(hasty, "hasty", 9)).hasOnlyElementsOfType(Receipt.Accepted.class);
    }
    assertThat(submitTimers(client, "new", 5)).hasOnlyElementsOfType(Receipt.Accepted.class);
  }

  @Test
  void aFullTenantDoesNotKeepOthersFromSending() throws Exception {
    setBudget(0);
    try (EscapementClient small = EscapementClient.create(config().withMaxInFlight(2))) {
      List<CompletableFuture<Receipt>> held =
          List.of(small.submit(timer("1")), small.submit(timer("2")));
      assertThat(small.submit(timer("3").tenant(tenant + "-other")).join())
          .isInstanceOf(Receipt.Accepted.class);
      assertThat(held).noneMatch(CompletableFuture::isDone);
      assertThat(answers(List.of(small.cancel(timer("1")), small.cancel(timer("2")))))
          .containsOnly(new CancelResult.Cancelled(List.of()));
    }
  }

  @Test
  void submitSendsCommandsBehindTheirRequestsAndShowsTheirResults() throws Exception {
    String full = tenant + "-full";
    pipeline.execute("select escapement.set_tenant('" + full + "', 0)");
    pipeline.execute(
        "select escapement.set_preference('%s', 'ann', 'mail', 'a', true)".formatted(tenant));
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      Event event = Event.of(tenant + i, i == 19 ? full : tenant, i == 0 ? NOTICE : INVOICE);
      lines.add(event.about("ann").with("\"delayms\":3600000").json());
      lines.add(cancelLine(event.id()));
    }
    Result all = submit(lines);
    assertThat(all.out())
        .contains("line 2: escapement.cancel " + tenant + "0: CANCELLED_UNSTARTED")
        .contains("20 of 20 commands succeeded")
        .containsPattern("accepted +19")
        .containsPattern("cancelled while waiting +1");
    assertThat(all.exit()).as(all.toString()).isZero();
    assertThat(tasks("state = 'CANCELLED'")).isEqualTo(19);

    // The ledger remembers that the last command found nothing. Now its request finds room.
    pipeline.execute("select escapement.set_tenant('" + full + "', 10)");
    lines.add(cancelLine("unknown"));
    Result again = submit(lines);
    assertThat(again.out())
        .contains("0: CANCELLED_UNSTARTED (replay)")
        .contains("line 41: escapement.cancel unknown: NOT_FOUND")
        .contains("20 of 21 commands succeeded");
    assertThat(again.exit()).as(again.toString()).isEqualTo(1);
  }

  private static Result submit(List<String> lines) throws Exception {
    Path file = Files.write(Files.createTempFile(scratch, "events", ".jsonl"), lines, UTF_8);
    return pipeline.distribution().call("submit", file.toString());
  }

  private static String cancelLine(String id) {
    return """
        {"specversion":"1.0","source":"/e2e","id":"no-%s","type":"escapement.cancel",\
        "data":{"event_id":"%s"}}"""
        .formatted(id, id);
  }

  private Request cancelEvent(String id) {
    return Request.of("escapement.cancel").source(tenant).data("{\"event_id\":\"" + id + "\"}");
  }

  private boolean isNearlyFull(JsonNode report) {
    return report.get("tenant").asText().equals(tenant)
        && report.get("level").asText().equals("FULL");
  }

  private List<Receipt> submitTimers(EscapementClient sender, String name, int count) {
    return answers(
        IntStream.range(0, count).mapToObj(i -> sender.submit(timer(name + i))).toList());
  }

  private static <T> List<T> answers(List<CompletableFuture<T>> futures) {
    return futures.stream().map(CompletableFuture::join).toList();
  }

  private Request request(String id) {
    return Request.of(INVOICE).source(tenant).id(id).tenant(tenant).data("{}");
  }

  private Request timer(String id) {
    return request(id).in(DAY);
  }

  private void setBudget(int tasks) throws Exception {
    pipeline.execute("select escapement.set_tenant('%s', %d)".formatted(tenant, tasks));
  }

  private long tasks(String condition) throws Exception {
    return pipeline.number(
        "select count(*) from escapement.task where tenant = '" + tenant + "' and " + condition);
  }

  private static ClientConfig config() {
    return ClientConfig.of(pipeline.bootstrapServers())
        .withPrefix(pipeline.topics().prefix())
        .withDeadline(AwaitDefaults.TIMEOUT);
  }
}
