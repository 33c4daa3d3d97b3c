package io.escapement.embedded;

import static java.util.stream.Collectors.joining;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class PortsTest {

  /** The database and the broker choose at the same moment, and so do the JVMs of a build. */
  @Test
  void threadsAndProcessesGetDifferentPorts() {
    try (JavaProcess other = JavaProcess.of(PortsTest.class).start()) {
      String theirs = other.awaitLine(line -> line.matches("[\\d ]+"));
      assertThat(manyPorts())
          .doesNotHaveDuplicates()
          .allMatch(port -> port >= 20_000 && port < 32_768)
          .doesNotContainAnyElementsOf(
              Stream.of(theirs.split(" ", -1)).map(Integer::valueOf).toList());
    }
  }

  public static void main(String[] arguments) throws IOException {
    List<Integer> ports = manyPorts();
    System.gc(); // must not end the reservations
    System.out.println(ports.stream().map(String::valueOf).collect(joining(" ")));
    System.in.read();
  }

  private static List<Integer> manyPorts() {
    return IntStream.range(0, 400).parallel().mapToObj(each -> Ports.free()).toList();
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
