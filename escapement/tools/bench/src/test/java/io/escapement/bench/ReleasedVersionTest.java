package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.config.Key;
import org.junit.jupiter.api.Test;

class ReleasedVersionTest {

  @Test
  void aReleaseGetsKafkasAddressButNotTheMode() {
    Config config =
        Config.defaults()
            .with(Key.KAFKA_BOOTSTRAP_SERVERS, "broker:9092")
            .with(Key.KAFKA_ENABLED, "true");
    assertThat(ReleasedVersion.settings(config)).containsOnlyKeys("kafka.bootstrap.servers");
  }
}
