package io.escapement.boot;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class ClientLogsTest {
  private final Logger kafka = (Logger) LoggerFactory.getLogger("org.apache.kafka.OnlyInThisTest");

  @Test
  void onlyInfoLinesOfOurOwnThreadsAreDropped() {
    kafka.setLevel(Level.INFO);
    ClientLogs.install();
    Supplier<Boolean> inClient = () -> on(Thread.ofPlatform(), kafka::isInfoEnabled);

    assertThat(ClientLogs.quietly(inClient)).isFalse();
    assertThat(inClient.get()).isTrue();
    assertThat(ClientLogs.quietly(() -> kafka.isWarnEnabled())).isTrue();
    assertThat(
            ClientLogs.quietly(
                () -> on(Thread.ofPlatform().name("escapement-handler-1"), inClient)))
        .isTrue();
    assertThat(ClientLogs.quietly(() -> on(Thread.ofVirtual(), kafka::isInfoEnabled))).isTrue();
  }

  private static boolean on(Thread.Builder thread, Supplier<Boolean> question) {
    return CompletableFuture.supplyAsync(question, thread::start).join();
  }
}
