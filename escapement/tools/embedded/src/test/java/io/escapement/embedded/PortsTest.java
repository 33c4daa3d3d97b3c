package io.escapement.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.embedded.EmbeddedStartException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class PortsTest {

  /** The database and the broker choose at the same moment. */
  @Test
  void thoseWhoAskAtOnceGetDifferentPorts() {
    List<Integer> ports =
        IntStream.range(0, 500).parallel().mapToObj(each -> Ports.free()).toList();
    assertThat(ports).doesNotHaveDuplicates().allMatch(port -> port >= 20_000 && port < 32_768);
  }

  /** Until its program runs, a child process has copies of this JVM's sockets, the probe's too. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere, a bound socket blocks its port")
  void aPortStaysFreeWhileOtherThreadsStartProcesses() {
    int port = Ports.free();
    CompletableFuture<Void> starts = CompletableFuture.runAsync(PortsTest::startProcesses);
    assertThatNoException()
        .isThrownBy(
            () -> {
              while (!starts.isDone()) {
                Ports.require(port, Reason.POSTGRES_PORT_TAKEN);
              }
            });
    starts.join();
  }

  private static void startProcesses() {
    try {
      for (int i = 0; i < 50; i++) {
        new ProcessBuilder("true").start().onExit().join();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aPortThatSomebodyListensOnIsRefused() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> Ports.require(other.getLocalPort(), Reason.POSTGRES_PORT_TAKEN))
          .isInstanceOf(EmbeddedStartException.class)
          .hasMessage("port " + other.getLocalPort() + " is taken by another program");
    }
  }
}
