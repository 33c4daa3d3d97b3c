package io.escapement.doctor;

import static io.escapement.doctor.AffectedPart.DISPATCHER;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the doctor says only once a Kafka channel is defined. */
@Tag("long")
class ChannelChecksKafkaTest {

  @RegisterExtension final TestLedger db = TestLedger.reused();

  private final Config config =
      Config.of(
          Map.of(
              "ledger.url",
              db.config().url(),
              "ledger.user",
              db.config().user(),
              "kafka.bootstrap-servers",
              TestBroker.bootstrapServers(),
              "kafka.retries",
              "0",
              "topics.prefix",
              "channelchecks",
              "topics.partitions",
              "1"));

  @Test
  void aSettingThatProducersRefuseConcernsDispatchersOnlyWithAKafkaChannel() {
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(Set.of("default"), List.of(), 262_144);
    }
    assertThat(findings()).noneMatch(one -> one.subject().startsWith("kafka."));
    db.execute("select escapement.define_kafka_channel('kafka', '{orders}')");
    assertThat(findings()).anyMatch(one -> one.stops(DISPATCHER) && one.line().contains("retries"));
  }

  @Test
  void aSettingThatTheChannelReplacesIsNoError() {
    assertThat(
            ClientRefusals.checkPublishing(
                Map.of("interceptor.classes", "java.lang.String", "linger.ms", "long")))
        .isEmpty();
  }

  @Test
  void theBrokerOfTheTestsIsRecognisedAsOneThatDropsMarkers() {
    try (Cluster cluster = Cluster.connect(config)) {
      assertThat(KafkaVersionRules.check(cluster.releaseLevel(), 3, true))
          .singleElement()
          .asString()
          .contains("version 4.4 can drop");
    }
  }

  private List<Finding> findings() {
    return new Doctor(config).examine(Set.of(DISPATCHER)).findings();
  }
}
