package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.escapement.bench.sql.TimedAttempt;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The benchmarks' checks accept correct attempts, and report wrong ones. Times are milliseconds.
 */
class AttemptLogTest {

  private static final List<String> REQUESTS = List.of("z", "a");

  @Test
  void eachRequestMustBeCompletedOnceAndNoOther() {
    TimedAttempt failed = new TimedAttempt("a", "key", "one", at(1), at(2), false);
    log(ran("z", 0, 1), failed, ran("a", 2, 3)).requireEachOnce(REQUESTS);

    assertThatThrownBy(() -> log(ran("z", 0, 1), failed).requireEachOnce(REQUESTS))
        .hasMessage("a was completed 0 times");
    assertThatThrownBy(() -> log(ran("z", 0, 1), ran("z", 1, 2)).requireEachOnce(REQUESTS))
        .hasMessage("z was completed 2 times");
    assertThatThrownBy(() -> log(ran("z", 0, 1), ran("m", 1, 2)).requireEachOnce(List.of("z")))
        .hasMessage("2 tasks were completed, not 1");
  }

  @Test
  void theTasksOfAKeyMustRunInOrderAndNotOverlap() {
    TimedAttempt otherKey = new TimedAttempt("a", "other", "one", at(0), at(9), true);
    log(ran("a", 5, 9), ran("z", 0, 5)).requireOrderByKey(REQUESTS);
    log(otherKey, ran("z", 1, 5)).requireOrderByKey(REQUESTS);

    assertThatThrownBy(() -> log(ran("a", 0, 5), ran("z", 5, 9)).requireOrderByKey(REQUESTS))
        .hasMessage("key: a passed z");
    assertThatThrownBy(() -> log(ran("z", 0, 5), ran("a", 4, 9)).requireOrderByKey(REQUESTS))
        .hasMessage("key: a was claimed while z ran");
  }

  @Test
  void aPermitIsFreeWhenItsAttemptHasEndedAndNotEarlier() {
    log(ran("a", 0, 9), ran("b", 0, 5), ran("c", 5, 9)).requireConcurrency(2);

    assertThatThrownBy(
            () -> log(ran("a", 0, 9), ran("b", 0, 5), ran("c", 4, 9)).requireConcurrency(2))
        .hasMessage("the limit of 2 tasks at a time was exceeded at " + at(4));
  }

  @Test
  void aPauseSavesNoMoreClaimsThanTheBurst() {
    log(ran("a", 0, 1), ran("b", 0, 1), ran("c", 100, 101)).requireRate(10, 2);

    AttemptLog log =
        log(ran("a", 0, 1), ran("b", 900, 901), ran("c", 900, 901), ran("d", 910, 911));
    assertThatThrownBy(() -> log.requireRate(10, 2))
        .hasMessage("the limit of 10 claims per second was exceeded at " + at(910));
  }

  @Test
  void theLastClaimIsMeasuredAndNoneMayBeEarly() {
    AttemptLog log = log(ran("b", 30, 40), ran("a", 10, 90));
    assertThat(log.untilLastClaim(at(10))).isEqualTo(Duration.ofMillis(20));
    assertThatThrownBy(() -> log.untilLastClaim(at(11)))
        .hasMessage("a was claimed before it was due");
  }

  @Test
  void aTaskCountsWithItsPartInThePeriod() {
    AttemptLog log =
        log(ran("a", 0, 900), ran("b", 900, 1_100), ran("c", 1_100, 1_900), ran("d", 1_900, 2_300));
    assertThat(log.completedPerSecond(at(1_000), at(2_000))).isCloseTo(1.75, within(1e-9));
  }

  @Test
  void aDispatcherWithoutClaimsHasNoShare() {
    TimedAttempt other = new TimedAttempt("d", "key", "two", at(3), at(4), true);
    AttemptLog log = log(ran("a", 0, 1), ran("b", 1, 2), ran("c", 2, 3), other);
    assertThat(log.smallestShare(2, at(0), at(4))).isEqualTo(0.25);
    assertThat(log.smallestShare(2, at(0), at(3))).isZero();
    assertThatThrownBy(() -> log.smallestShare(1, at(0), at(4)))
        .hasMessage("2 dispatchers claimed tasks, not 1");
  }

  private static AttemptLog log(TimedAttempt... attempts) {
    return new AttemptLog(List.of(attempts));
  }

  private static TimedAttempt ran(String id, int from, int until) {
    return new TimedAttempt(id, "key", "one", at(from), at(until), true);
  }

  private static Instant at(int millis) {
    return Instant.parse("2027-01-01T00:00:00Z").plusMillis(millis);
  }
}
