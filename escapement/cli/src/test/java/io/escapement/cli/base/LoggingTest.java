package io.escapement.cli.base;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoggingTest {

  @ParameterizedTest
  @CsvSource({"2147483646, DENY", "2147483597, NEUTRAL"})
  void theVerboseLogHasAHarmlessRetryOnlyIfItLasts(int left, FilterReply reply) {
    LoggingEvent retry = new LoggingEvent();
    retry.setLoggerName("org.apache.kafka.clients.producer.internals.Sender");
    retry.setLevel(Level.WARN);
    retry.setMessage(
        "on t-0, retrying (" + left + " attempts left). Error: CONCURRENT_TRANSACTIONS");

    assertThat(new Logging.ConsoleFilter(true).decide(retry)).isEqualTo(reply);
  }
}
