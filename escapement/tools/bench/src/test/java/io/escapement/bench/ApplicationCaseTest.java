package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.bench.ApplicationCase.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ApplicationCaseTest {

  private final List<Result> turns = List.of(compiling(0.4), compiling(0.08), compiling(0.04));
  private final List<Result> discarded = new ArrayList<>();

  @Test
  void aTurnIsRepeatedUntilTheCompilersAreQuiet() {
    assertThat(measure(Duration.ofHours(1))).isEqualTo(turns.get(2));
    assertThat(discarded).isEqualTo(turns.subList(0, 2));
  }

  @Test
  void afterTheLimitATurnCountsAsItIs() {
    assertThat(measure(Duration.ZERO)).isEqualTo(turns.get(0));
    assertThat(discarded).isEmpty();
  }

  private Result measure(Duration limit) {
    return ApplicationCase.onceCompiled(limit, turns.iterator()::next, discarded::add);
  }

  private static Result compiling(double millis) {
    return new Result(1, 0, Map.of("dispatch", 0.5, "PostgreSQL", 1.5), Optional.of(millis));
  }
}
