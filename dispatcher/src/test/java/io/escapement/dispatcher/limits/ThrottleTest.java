package io.escapement.dispatcher.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.Route;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThrottleTest {

  private static final Route MAIL = new Route("mail.send", "smtp");
  private static final Route PUSH = new Route("push.send", "smtp");
  private static final Route FREE = new Route("report", "local");

  @Test
  void noMoreOfAKindRunAtOnceThanItsLimitAndOthersAreNotLimited() {
    Throttle throttle = throttle(Map.of("mail.send", LaneLimit.ofConcurrency(2)), Map.of());
    Throttle.Permit first = taken(throttle, MAIL);
    assertThat(throttle.tryAcquire(MAIL, 0)).isNotNull();
    assertThat(throttle.tryAcquire(MAIL, 0)).isNull();
    assertThat(throttle.idleNanos(throttle.room(9, 9, 0), 0)).isEqualTo(Long.MAX_VALUE);
    assertThat(throttle.tryAcquire(FREE, 0)).isNotNull();
    first.release();
    first.release();
    assertThat(throttle.tryAcquire(MAIL, 0)).isNotNull();
    assertThat(throttle.tryAcquire(MAIL, 0)).as("given back twice counts once").isNull();
  }

  @Test
  void aChannelsLimitIsSharedByItsKinds() {
    Throttle throttle = throttle(Map.of(), Map.of("smtp", LaneLimit.ofConcurrency(1)));
    assertThat(throttle.tryAcquire(MAIL, 0)).isNotNull();
    assertThat(throttle.tryAcquire(PUSH, 0)).isNull();
  }

  @Test
  void aChannelAboveItsLoweredLimitTakesNoRoomFromHandlers() {
    Throttle throttle = throttle(Map.of(), Map.of("smtp", LaneLimit.ofConcurrency(3)));
    for (int i = 0; i < 3; i++) {
      taken(throttle, MAIL);
    }
    throttle.serve("smtp", LaneLimit.ofConcurrency(1));
    assertThat(throttle.room(9, 2, 0).tasks()).isEqualTo(2);
  }

  @Test
  void aTaskThatOneLimitRefusesUsesNothingOfTheOther() {
    Throttle throttle =
        throttle(
            Map.of("mail.send", new LaneLimit(9, 1)), Map.of("smtp", LaneLimit.ofConcurrency(1)));
    Throttle.Permit push = taken(throttle, PUSH);
    assertThat(throttle.tryAcquire(MAIL, 0)).isNull();
    push.release();
    assertThat(throttle.tryAcquire(MAIL, 0)).as("its token is still there").isNotNull();
  }

  @Test
  void aRateHoldsOverTimeAndASecondsWorthMayStartTogether() {
    Throttle throttle = throttle(Map.of("mail.send", new LaneLimit(10_000, 5)), Map.of());
    int started = 0;
    for (long ms = 0; ms < 10_000; ms++) {
      if (throttle.tryAcquire(MAIL, TimeUnit.MILLISECONDS.toNanos(ms)) != null) {
        started++;
      }
    }
    assertThat(started).isBetween(5 + 45, 5 + 50);
    long now = TimeUnit.SECONDS.toNanos(10);
    while (throttle.tryAcquire(MAIL, now) != null) {
      started++;
    }
    long next = now + throttle.idleNanos(throttle.room(9, 9, now), now);
    assertThat(next)
        .isGreaterThan(now)
        .isLessThanOrEqualTo(now + TimeUnit.MILLISECONDS.toNanos(200));
    assertThat(throttle.tryAcquire(MAIL, next - 1_000_000)).isNull();
    assertThat(throttle.tryAcquire(MAIL, next)).isNotNull();
  }

  @Test
  void aTaskThatDidNotStartCostsNoToken() {
    Throttle throttle = throttle(Map.of("mail.send", new LaneLimit(10, 1)), Map.of());
    Throttle.Permit permit = taken(throttle, MAIL);
    permit.cancel();
    permit.cancel();
    assertThat(throttle.tryAcquire(MAIL, 0)).isNotNull();
    assertThat(throttle.tryAcquire(MAIL, 0)).isNull();
  }

  @Test
  void limitsOfNothingAreRefused() {
    assertThatThrownBy(() -> LaneLimit.ofConcurrency(0)).hasMessageContaining("at least 1");
    assertThatThrownBy(() -> new LaneLimit(1, 0)).hasMessageContaining("above 0");
    assertThatThrownBy(() -> new LaneLimit(1, Double.NaN)).hasMessageContaining("above 0");
  }

  @Test
  void aClaimHasRoomForFreeHandlersAndForTheCallsThatLimitsAndBreakersAllow() {
    TestClock clock = TestClock.manual();
    Breakers breakers = new Breakers(new Outages(1, Duration.ofSeconds(5)), clock);
    LaneLimits limits =
        new LaneLimits(
            Map.of("mail.send", new LaneLimit(9, 2)), Map.of("smtp", LaneLimit.ofConcurrency(5)));
    Throttle throttle = new Throttle(limits, Set.of("smtp"), breakers, 0, clock);
    Throttle.Permit failing = taken(throttle, MAIL);
    assertThat(throttle.room(100, 3, 0))
        .isEqualTo(new ClaimRoom(7, 3, Map.of("mail.send", 1), Map.of("smtp", 4), Set.of("smtp")));

    failing.callPermit().report(false, 0);
    assertThat(throttle.room(100, 3, 0).allows(PUSH)).isFalse();
    assertThat(throttle.idleNanos(throttle.room(100, 3, 0), 0)).isLessThan(5_000_000_000L);
    clock.advance(Duration.ofSeconds(6));
    assertThat(throttle.room(100, 0, 0).tasks()).as("a trial call").isOne();
    taken(throttle, PUSH);
    assertThat(throttle.room(100, 0, 0).tasks()).isZero();
  }

  @Test
  void whoeverWaitsForALimitIsToldThatAPermitIsBack() {
    Route route = new Route("kind", "channel");
    Throttle throttle = throttle(Map.of("kind", LaneLimit.ofConcurrency(1)), Map.of());
    AtomicInteger told = new AtomicInteger();
    throttle.onRelease(told::incrementAndGet);
    taken(throttle, route).release();
    taken(throttle, route).cancel();
    assertThat(told).hasValue(2);
  }

  private static Throttle.Permit taken(Throttle throttle, Route route) {
    return Objects.requireNonNull(throttle.tryAcquire(route, 0));
  }

  private static Throttle throttle(Map<String, LaneLimit> kinds, Map<String, LaneLimit> channels) {
    return new Throttle(
        new LaneLimits(kinds, channels),
        Set.of(),
        new Breakers(Outages.IGNORED, () -> 0),
        0,
        () -> 0);
  }
}
