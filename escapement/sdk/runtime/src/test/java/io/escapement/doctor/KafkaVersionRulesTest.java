package io.escapement.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaVersionRulesTest {

  @ParameterizedTest
  @CsvSource({
    "14, 1, false, older than 3.7",
    "30, 2, true, version 4.3 can drop",
    "33, 3, true, version 4.4 can drop"
  })
  void aReleaseWithAKnownFaultIsAWarning(int level, int brokers, boolean publishes, String text) {
    assertThat(KafkaVersionRules.check(OptionalInt.of(level), brokers, publishes))
        .singleElement()
        .extracting(Finding::line)
        .asString()
        .startsWith("warning")
        .contains(text);
  }

  @ParameterizedTest
  @CsvSource({"19, 3, true", "29, 3, true", "30, 1, true", "30, 3, false", "34, 3, true"})
  void nothingIsSaidWhereNoFaultIsKnownToMatter(int level, int brokers, boolean publishes) {
    assertThat(KafkaVersionRules.check(OptionalInt.of(level), brokers, publishes)).isEmpty();
  }

  @Test
  void nothingIsSaidOfAnUnknownRelease() {
    assertThat(KafkaVersionRules.check(OptionalInt.empty(), 3, true)).isEmpty();
  }
}
