package io.escapement.dispatcher.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.Prelude;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.wake.WakeUps;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clock stands still, so only a wake-up causes a claim. */
class WakeUpHintsPostgresTest {

  private static final ClaimRoom ROOM = new ClaimRoom(9, 9, Map.of(), Map.of(), Set.of());

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final OtherSource other = new OtherSource();
  private final WakeUps wakeUps = new DeliveredWakeUps();
  private DispatchLedger ledger;
  private TaskFinder finder;
  private DriverMailbox mailbox;

  @BeforeEach
  void start() {
    TestClock clock = TestClock.manual();
    ledger = db.dispatcher();
    var settings =
        new TaskFinder.Settings(
            new Discovery.Wheel(), 1_000, Duration.ofHours(1), Duration.ofMinutes(30), 100);
    WorkFilter work = new WorkFilter(Set.of("work"), Set.of("local"));
    finder = new TaskFinder("default", work, settings, ledger, () -> {}, clock);
    mailbox = new DriverMailbox(finder);
    new WakeUpHints(other, wakeUps).serve("default", mailbox, new Loops(clock));
    assertThat(claimsOfATurn()).as("the first search").hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFutureTaskGetsATimerUnlessTheOtherSourceHasAllHints(boolean hasAllHints) {
    other.hasAllHints = hasAllHints;
    wakeUps.deliver("tasks default " + task(1, Duration.ofMinutes(10)));
    assertThat(claimsOfATurn()).isEmpty();
    assertThat(finder.sizes(ROOM).timers()).isEqualTo(hasAllHints ? 0 : 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"tasks default", "listening"})
  void aWakeUpThatNamesNoTaskCausesASearchUnlessTheOtherSourceHasAllHints(String line) {
    other.hasAllHints = true;
    wakeUps.deliver(line);
    assertThat(claimsOfATurn()).isEmpty();

    other.hasAllHints = false;
    wakeUps.deliver(line);
    assertThat(claimsOfATurn()).extracting(NextClaim::search).containsExactly(true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDueTaskIsAlwaysAskedFor(boolean hasAllHints) {
    other.hasAllHints = hasAllHints;
    wakeUps.deliver(
        "tasks default " + task(1, Duration.ofMinutes(10)) + " " + task(2, Duration.ofMinutes(-1)));
    assertThat(claimsOfATurn()).flatExtracting(NextClaim::hinted).containsExactly(2L);
    assertThat(finder.sizes(ROOM).timers()).isEqualTo(hasAllHints ? 0 : 1);
  }

  /** As a wake-up names it. */
  private static String task(long id, Duration dueIn) {
    long dueMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now().plus(dueIn));
    return "%d:3:%d:%d".formatted(id, dueMicros, Math.max(0, dueIn.toMillis()));
  }

  private List<NextClaim> claimsOfATurn() {
    List<NextClaim> sent = new ArrayList<>();
    mailbox.read();
    finder.runOnce();
    finder.claim(
        ROOM,
        next -> {
          sent.add(next);
          return ledger.claims().claimNext("w/" + System.nanoTime(), "w", next);
        });
    return sent;
  }

  private static final class OtherSource implements HintSource {
    private boolean hasAllHints;

    @Override
    public void serve(String queue, DriverMailbox driver, Loops loops) {
      new InProcessHints().serve(queue, driver, loops);
    }

    @Override
    public Collection<Loop> loops() {
      return List.of();
    }

    @Override
    public boolean isKafkaAway() {
      return false;
    }

    @Override
    public boolean hasAllHints() {
      return hasAllHints;
    }

    @Override
    public void close() {}
  }

  /** Has no listener, whose first wake-up would arrive at any time. */
  private static final class DeliveredWakeUps implements WakeUps {
    private BiPredicate<String, Boolean> receiver;

    @Override
    public Runnable subscribe(BiPredicate<String, Boolean> receiver) {
      this.receiver = receiver;
      return () -> {};
    }

    @Override
    public boolean deliver(String line) {
      return receiver.test(line, false);
    }

    @Override
    public Runnable takeOffers(BiPredicate<Set<String>, Prelude> dispatcher) {
      return () -> {};
    }

    @Override
    public boolean offer(Set<String> kinds, Prelude admission) {
      return false;
    }

    @Override
    public boolean isListening() {
      return true;
    }
  }
}
