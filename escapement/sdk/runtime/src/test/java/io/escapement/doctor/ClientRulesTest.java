package io.escapement.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientRulesTest {

  private static final int LIMIT = 262_144;

  @ParameterizedTest
  @CsvSource({
    "classic, fetch.min.bytes, many, DISPATCHER",
    "classic, group.remote.assignor, uniform, DISPATCHER",
    "classic, heartbeat.interval.ms, 10000, DISPATCHER",
    "classic, session.timeout.ms, 3000, INGEST",
    "classic, interceptor.classes, java.lang.String, DISPATCHER",
    "classic, interceptor.classes, no.such.Type, RELAY",
    "classic, retries, 0, RELAY",
    "consumer, session.timeout.ms, 45000, RELAY"
  })
  void aSettingThatOneKindOfClientRefusesStopsItsParts(
      String protocol, String name, String value, AffectedPart part) {
    assertThat(ClientRules.check(Map.of("group.protocol", protocol), LIMIT)).isEmpty();
    assertThat(ClientRules.check(Map.of("group.protocol", protocol, name, value), LIMIT))
        .anyMatch(finding -> finding.stops(part) && finding.line().contains(name));
  }

  @Test
  void aProducersSettingDoesNotStopPartsThatOnlyConsume() {
    assertThat(judge("retries", 0))
        .noneMatch(one -> one.stops(AffectedPart.INGEST) || one.stops(AffectedPart.DISPATCHER));
  }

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
