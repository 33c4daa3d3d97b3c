package io.escapement.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientRulesTest {

  private static final int LIMIT = 262_144;

  @Test
  void aRequestSizeBelowTheLargestDeadLetterStopsTheRelayAlone() {
    assertThat(judge("max.request.size", 540_671))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.line()).contains("kafka.max.request.size", "540672");
              assertThat(finding.stops(AffectedPart.RELAY)).isTrue();
              assertThat(finding.stops(AffectedPart.DISPATCHER)).isFalse();
            });
    assertThat(judge("max.request.size", 540_672)).isEmpty();
  }

  @Test
  void aFetchSizeBelowOneRequestIsAWarning() {
    assertThat(judge("fetch.max.bytes", LIMIT - 1))
        .singleElement()
        .extracting(Finding::severity)
        .isEqualTo(Finding.Severity.WARNING);
    assertThat(judge("fetch.max.bytes", LIMIT)).isEmpty();
  }

  private static List<Finding> judge(String name, int bytes) {
    return ClientRules.check(Map.of(name, Integer.toString(bytes)), LIMIT);
  }
}
