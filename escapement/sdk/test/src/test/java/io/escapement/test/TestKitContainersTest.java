package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;

class TestKitContainersTest {

  @Test
  void aRequestIsAnsweredByServersInContainers() {
    try (ApplicationJvm tests = ApplicationJvm.start("servers=containers")) {
      assertThat(tests.receipt()).isEqualTo("Accepted");
      assertThat(tests.prefix()).isEqualTo("escapement");
      int port = URI.create(tests.jdbcUrl().substring("jdbc:".length())).getPort();
      assertThat(DockerClientFactory.instance().client().listContainersCmd().exec())
          .flatMap(container -> List.of(container.getPorts()))
          .filteredOn(published -> Objects.equals(published.getPublicPort(), port))
          .filteredOn(published -> published.getPrivatePort() == 5432)
          .extracting(published -> published.getIp())
          .containsOnly("127.0.0.1");
      tests.process().send("end");
      assertThat(tests.process().awaitExit()).isZero();
    }
  }
}
