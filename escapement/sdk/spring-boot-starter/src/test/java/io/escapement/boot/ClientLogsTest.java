package io.escapement.boot;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.internals.Sender;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.message.ParameterizedMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class ClientLogsTest {
  private static final String RETRY =
      "Got error produce response with correlation id {} on topic-partition {}, retrying ({} attempts left). Error: {}";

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

  @ParameterizedTest
  @CsvSource({
    "1, CONCURRENT_TRANSACTIONS, false",
    "3, OUT_OF_ORDER_SEQUENCE_NUMBER, false",
    "50, CONCURRENT_TRANSACTIONS, true",
    "1, NOT_ENOUGH_REPLICAS, true",
    "2, NOT_ENOUGH_REPLICAS, false",
    "100, NOT_ENOUGH_REPLICAS, true"
  })
  void ourProducersLogRetriesOnlyIfTheyAreUnusualOrLast(int retry, String error, boolean logged) {
    org.slf4j.Logger sender = new LogContext("[Producer] ").logger(Sender.class);
    Supplier<Boolean> logback =
        () ->
            !linesOf(
                    Sender.class.getName(),
                    () -> sender.warn(RETRY, 7, "t-0", Integer.MAX_VALUE - retry, error))
                .isEmpty();
    Object[] arguments = {7, "t-0", Integer.MAX_VALUE - retry, error};
    Supplier<Boolean> log4j = () -> passesLog4j(Sender.class.getName(), RETRY, arguments);

    for (Supplier<Boolean> library : List.of(logback, log4j)) {
      assertThat(ClientLogs.quietly(() -> on(Thread.ofPlatform(), library))).isEqualTo(logged);
      assertThat(on(Thread.ofPlatform(), library)).as("the application's producer").isTrue();
    }
  }

  @Test
  void theProducerStillHasTheWarningThatIsFiltered() throws IOException {
    try (InputStream code = Sender.class.getResourceAsStream("Sender.class")) {
      assertThat(new String(code.readAllBytes(), ISO_8859_1))
          .contains(RETRY, "Received invalid metadata error");
    }
  }

  @Test
  void ourWarningsNameProperties() {
    String ours = "io.escapement.OnlyInThisTest";
    String theirs = "com.example.OnlyInThisTest";
    Exception cause = new IllegalStateException("why");

    assertThat(
            linesOf(ours, () -> LoggerFactory.getLogger(ours).error("set {}", "relay.slot", cause)))
        .containsExactly("ERROR set escapement.relay.slot why");
    assertThat(linesOf(ours, () -> assertThat(passesLog4j(ours, "set {}", "relay.slot")).isFalse()))
        .containsExactly("WARN set escapement.relay.slot");
    assertThat(linesOf(theirs, () -> LoggerFactory.getLogger(theirs).warn("set relay.slot")))
        .containsExactly("WARN set relay.slot");
  }

  private static boolean passesLog4j(String logger, String format, Object... arguments) {
    return new ClientLogs.Log4jFilter()
            .filter(
                Log4jLogEvent.newBuilder()
                    .setLoggerName(logger)
                    .setLevel(org.apache.logging.log4j.Level.WARN)
                    .setMessage(new ParameterizedMessage(format, arguments))
                    .build())
        != Filter.Result.DENY;
  }

  /** What this thread logs to a logger during a call. */
  private static List<String> linesOf(String name, Runnable call) {
    ClientLogs.install();
    Logger logger = (Logger) LoggerFactory.getLogger(name);
    Thread caller = Thread.currentThread();
    List<String> lines = new ArrayList<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent line) {
            if (Thread.currentThread().equals(caller)) {
              IThrowableProxy thrown = line.getThrowableProxy();
              lines.add(
                  line.getLevel()
                      + " "
                      + line.getFormattedMessage()
                      + (thrown == null ? "" : " " + thrown.getMessage()));
            }
          }
        };
    appender.start();
    Level before = logger.getLevel();
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
    try {
      call.run();
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(before);
    }
    return lines;
  }

  private static boolean on(Thread.Builder thread, Supplier<Boolean> question) {
    return CompletableFuture.supplyAsync(question, thread::start).join();
  }
}
