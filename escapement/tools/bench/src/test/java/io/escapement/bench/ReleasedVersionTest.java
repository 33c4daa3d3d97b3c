package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.config.Key;
import org.junit.jupiter.api.Test;

class ReleasedVersionTest {

  @Test
  void aReleaseGetsKafkasAddressButNotTheMode() {
    assertThat(ReleasedVersion.settings(Config.defaults().with(Key.KAFKA_ENABLED, "true")))
        .containsKey("kafka.bootstrap-servers")
        .doesNotContainKey("kafka.enabled");
  }
}
