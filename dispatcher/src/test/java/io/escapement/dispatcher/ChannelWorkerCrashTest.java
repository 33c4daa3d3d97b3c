package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.embedded.stub.StubScript;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.OperatorLedger.ResolveResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers that are killed or frozen while a provider has what they sent. */
@Tag("long")
class ChannelWorkerCrashTest {

  private static final Duration TIMEOUT = ChannelFixture.TIMEOUT;

  @TempDir Path directory;
  private ChannelFixture world;

  /** Does no work of its own. */
  static final class Nothing implements EffectHandler {
    @Override
    public String kind() {
      return "nothing";
    }

    @Override
    public HandlerResult handle(Task task) {
      return HandlerResult.done(new byte[0]);
    }
  }

  @BeforeEach
  void open() throws Exception {
    world = new ChannelFixture(directory);
    world.define(TestOperator.idempotent("keys", TIMEOUT, null), world.calls(""));
    world.define(
        TestOperator.queryable("asks", TIMEOUT, Duration.ofMillis(100)), world.callsAndQueries(""));
    world.define(
        TestOperator.opaque("blind", TIMEOUT),
        world.calls("?dedupe=false").replace("replay = 200\n", ""));
  }

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void whatAKilledWorkersProviderAcceptedIsFoundOutWhenTheLeaseIsOver() {
    submit("keyed", "keys", "accept-hang");
    submit("asked", "asks", "accept-hang");
    DispatcherProcess killed = process("killed");
    await().until(() -> world.counts("keyed").delivered() + world.counts("asked").delivered() == 2);
    world.fixture.kill(killed);
    world.start();
    submit("other", "keys", "accept");
    world.awaitState("other", "DONE");
    assertThat(world.outcomes("keyed")).as("taken over before the lease was over").isEmpty();
    assertThat(world.outcomes("asked")).isEmpty();
    world.db.expireLeases();
    world.awaitState("keyed", "DONE");
    // The question waits until the lost call has timed out.
    world.awaitState("asked", "UNKNOWN");
    world.db.execute("update escapement.task set due_at = now() where state = 'UNKNOWN'");
    world.awaitState("asked", "DONE");
    assertThat(world.outcomes("keyed")).containsExactly("LEASE_EXPIRED", "ACCEPTED_REPLAY");
    assertThat(world.outcomes("asked")).containsExactly("LEASE_EXPIRED", "QUERY_FOUND");
    assertThat(List.of(world.counts("keyed").calls(), world.counts("keyed").delivered()))
        .containsExactly(2, 1);
    assertThat(List.of(world.counts("asked").calls(), world.counts("asked").delivered()))
        .containsExactly(1, 1);
  }

  @Test
  void aFrozenWorkersLateNewsStandBesideWhatTheOtherFoundOut() {
    submit("late", "keys", "accept-hang");
    DispatcherProcess frozen = process("frozen");
    await().until(() -> world.counts("late").delivered() == 1);
    frozen.jvm().suspend();
    world.db.expireLeases();
    world.start();
    world.awaitState("late", "DONE");
    assertThat(world.counts("late").delivered()).isEqualTo(1);
    // Ends the call of the frozen worker.
    world.stub.close();
    frozen.jvm().resume();
    await()
        .until(
            () ->
                world.db.number(
                        "select count(*) from escapement.attempt where late_outcome = 'IO_ERROR'")
                    == 1);
    assertThat(world.outcomes("late")).containsExactly("LEASE_EXPIRED", "ACCEPTED_REPLAY");
    assertThat(world.state("late")).isEqualTo("DONE");

    world.db.execute(
        "update escapement.task set state = 'UNKNOWN', uncertain = true, first_sent_at = now()");
    assertThat(world.fixture.operator.audit())
        .as("the control: a completion by id only turns DONE back, and the audit sees it")
        .isNotEmpty();
    world.db.execute(
        "update escapement.task set state = 'DONE', uncertain = false, first_sent_at = null");
  }

  /** Two claims of one attempt, as if the claim did not lock: the provider sees both. */
  @Test
  void negativeControlATaskThatIsClaimedTwiceIsSentTwice() {
    world.fixture.operator.defineChannel(
        TestOperator.opaque("blind", ChannelFixture.SHORT_TIMEOUT), "test");
    submit("twice", "blind", "accept-hang");
    world.start();
    await().until(() -> world.counts("twice").delivered() == 1);
    world.db.execute(
        "update escapement.task set state = 'SCHEDULED', due_at = now(), action = null,"
            + " claimed_at = null, lease_owner = null, lease_until = null, first_sent_at = null");
    await().until(() -> world.counts("twice").delivered() == 2);
    world.awaitFinished();
    assertThat(world.fixture.operator.audit()).as("the audit sees it too").isNotEmpty();
    world.db.execute("update escapement.attempt set number = 1");
    world.db.execute("update escapement.task set attempt = 1");
  }

  @Test
  void aPersonsWordCountsOnce() {
    submit("parked", "blind", "accept-drop");
    submit("both", "blind", "accept-drop");
    world.start();
    world.awaitState("parked", "UNKNOWN parked");
    world.awaitState("both", "UNKNOWN parked");
    long parked = task("parked");
    assertThat(
            world.fixture.operator.resolve(parked, Resolution.DONE, because("it was in their log")))
        .isEqualTo(ResolveResult.DONE);
    assertThat(world.fixture.operator.resolve(parked, Resolution.FAILED, because("no")))
        .isEqualTo(ResolveResult.NOT_PARKED);
    assertThat(world.outcomes("parked")).containsExactly("IO_ERROR", "MANUAL_DONE");
    long both = task("both");
    List<CompletableFuture<ResolveResult>> words =
        Stream.of(Resolution.DONE, Resolution.FAILED)
            .map(
                word ->
                    CompletableFuture.supplyAsync(
                        () -> world.fixture.operator.resolve(both, word, because("at once"))))
            .toList();
    assertThat(words.stream().map(CompletableFuture::join))
        .hasSize(2)
        .containsOnlyOnce(ResolveResult.NOT_PARKED);
    assertThat(world.outcomes("both")).hasSize(2);
    assertThat(world.counts("both").calls()).isEqualTo(1);
  }

  private long task(String eventId) {
    return world.db.number(
        "select t.id from escapement.task t join escapement.intent i on i.id = t.intent_id"
            + " where i.event_id = '"
            + eventId
            + "'");
  }

  private void submit(String id, String channel, String... calls) {
    world.submit(Map.of(id, StubScript.calls(calls)), any -> request(any).kind(channel));
  }

  private DispatcherProcess process(String name) {
    return world.fixture.startProcess(name, world.fixture.config(), Nothing.class);
  }
}
