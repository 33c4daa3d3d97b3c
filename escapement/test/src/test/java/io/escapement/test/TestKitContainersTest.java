package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TestKitContainersTest {

  @Test
  void aRequestIsAnsweredByServersInContainers() {
    try (ApplicationJvm tests = ApplicationJvm.start("servers=containers")) {
      assertThat(tests.receipt()).isEqualTo("Accepted");
      assertThat(tests.prefix()).isEqualTo("escapement");
      tests.process().send("end");
      assertThat(tests.process().awaitExit()).isZero();
    }
  }
}
