package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escapement.config.Config;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SettingsFailureAnalyzerTest {

  @Test
  void aFailedStartNamesPropertiesAndNotSettings() {
    Throwable failure = catchThrowable(() -> Config.of(Map.of("dispatcher.thread", "3")));

    assertThat(new SettingsFailureAnalyzer().analyze(failure).getDescription())
        .contains("setting escapement.dispatcher.thread ", "mean escapement.dispatcher.threads?");
  }
}
