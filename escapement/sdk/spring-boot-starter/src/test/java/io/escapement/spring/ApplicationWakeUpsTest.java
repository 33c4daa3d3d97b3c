package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.fail;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ApplicationWakeUpsTest {

  @Test
  void aCommitDoesNotFailBecauseTheSettingsAreGone() {
    AtomicBoolean asked = new AtomicBoolean();
    ApplicationWakeUps wakeUps =
        new ApplicationWakeUps(
            () -> {
              asked.set(true);
              throw new IllegalStateException("the context is closed");
            },
            () -> fail("connected"),
            (name, body) -> fail("started"));

    assertThatNoException()
        .isThrownBy(new ApplicationWakeUps.AfterCommit(wakeUps, "requests 1\n")::afterCommit);
    assertThat(asked).isTrue();
  }
}
