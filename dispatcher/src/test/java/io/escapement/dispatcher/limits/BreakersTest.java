package io.escapement.dispatcher.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.dispatch.Route;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BreakersTest {

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration LONG = Duration.ofHours(1);
  private static final Route MAIL = new Route("kind", "mail");

  private final TestClock clock = TestClock.manual();

  @Test
  void whatFailsHalfOfTheTimeIsLeftAloneAndOthersAreNot() {
    Breakers breakers = new Breakers(new Outages(4, LONG), clock);
    for (int i = 0; i < 2; i++) {
      taken(breakers, "mail").report(true, 1);
      taken(breakers, "mail").report(false, 1);
    }
    assertThat(breakers.tryAcquire("mail", "")).isNull();
    assertThat(breakers.tryAcquire("push", "")).isNotNull();
    assertThat(breakers.tryAcquire("mail", "http://elsewhere")).isNotNull();
    assertThat(breakers.open()).containsExactly("mail");
    assertThat(breakers.remaining("mail", "")).isEqualTo(LONG);
  }

  @Test
  void fewerFailuresThanHalfAreNoOutage() {
    Breakers breakers = new Breakers(new Outages(4, LONG), clock);
    taken(breakers, "mail").report(false, 1);
    for (int i = 0; i < 3; i++) {
      taken(breakers, "mail").report(true, 1);
    }
    assertThat(breakers.tryAcquire("mail", "")).isNotNull();
  }

  @Test
  void aFewCallsTryItAgainAndOneThatWasNotUsedIsAnothers() {
    Breakers breakers = opened();
    passPause(breakers);
    taken(breakers, "mail").cancel();
    List<Breakers.CallPermit> probes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      probes.add(taken(breakers, "mail"));
    }
    assertThat(breakers.tryAcquire("mail", "")).as("no more than three").isNull();
    probes.get(0).cancel();
    probes.set(0, taken(breakers, "mail"));
    probes.forEach(probe -> probe.report(true, 1));
    assertThat(breakers.open()).isEmpty();
    assertThat(breakers.tryAcquire("mail", "")).isNotNull();
  }

  @Test
  void anOutageThatLastsIsLeftAloneForLonger() {
    Breakers breakers = opened();
    for (int again = 0; again < 3; again++) {
      passPause(breakers);
      taken(breakers, "mail").report(false, 1);
      taken(breakers, "mail").report(false, 1);
      taken(breakers, "mail").report(false, 1);
    }
    assertThat(breakers.remaining("mail", "")).isEqualTo(PAUSE.multipliedBy(8));
  }

  @Test
  void aPermitThatIsAnnulledGivesItsPassBack() {
    Breakers breakers = opened();
    Throttle throttle = new Throttle(LaneLimits.NONE, Set.of("mail"), breakers, 0, clock);
    passPause(breakers);
    Throttle.Permit first = Objects.requireNonNull(throttle.tryAcquire(MAIL, clock.getAsLong()));
    List<Throttle.Permit> others = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      others.add(Objects.requireNonNull(throttle.tryAcquire(MAIL, clock.getAsLong())));
    }
    assertThat(throttle.tryAcquire(MAIL, clock.getAsLong())).isNull();
    first.cancel();
    assertThat(throttle.tryAcquire(MAIL, clock.getAsLong())).isNotNull();
    others.get(0).release();
    assertThat(throttle.tryAcquire(MAIL, clock.getAsLong()))
        .as("the control: a call that ended has still to say how it went")
        .isNull();
    assertThat(others.get(1).callPermit()).isNotNull();
  }

  @Test
  void aRouteThatIsLeftAloneIsNotLookedAtAllTheTime() {
    Throttle throttle =
        new Throttle(new LaneLimits(Map.of(), Map.of()), Set.of("mail"), openedFor(LONG), 0, clock);
    assertThat(throttle.tryAcquire(MAIL, 1_000)).isNull();
    assertThat(throttle.idleNanos(throttle.room(1, 1, 0), 0))
        .isBetween(50_000_000L, 1_000_000_000L);
  }

  @Test
  void withoutCareForOutagesEveryCallMayGo() {
    Breakers breakers = new Breakers(Outages.IGNORED, clock);
    for (int i = 0; i < 100; i++) {
      taken(breakers, "mail").report(false, 1);
    }
    assertThat(breakers.open()).isEmpty();
  }

  @Test
  void destinationsAreForgottenWhenThereAreTooMany() {
    Breakers breakers = openedFor(LONG);
    for (int i = 0; i < Breakers.MAX_DESTINATIONS + 10; i++) {
      taken(breakers, "hook", "http://host" + i).report(true, 1);
    }
    assertThat(breakers.size()).isLessThanOrEqualTo(Breakers.MAX_DESTINATIONS);
    assertThat(breakers.open()).as("what fails is remembered").containsExactly("mail");
  }

  private Breakers opened() {
    return openedFor(PAUSE);
  }

  private Breakers openedFor(Duration pause) {
    Breakers breakers = new Breakers(new Outages(4, pause), clock);
    for (int i = 0; i < 4; i++) {
      taken(breakers, "mail").report(false, 1);
    }
    return breakers;
  }

  private static Breakers.CallPermit taken(Breakers breakers, String channel) {
    return taken(breakers, channel, "");
  }

  private static Breakers.CallPermit taken(Breakers breakers, String channel, String destination) {
    Breakers.@Nullable CallPermit pass = breakers.tryAcquire(channel, destination);
    return Objects.requireNonNull(pass);
  }

  private void passPause(Breakers breakers) {
    clock.advance(breakers.remaining("mail", "").minusMillis(1));
    assertThat(breakers.tryAcquire("mail", "")).isNull();
    clock.advance(Duration.ofMillis(2));
  }
}
