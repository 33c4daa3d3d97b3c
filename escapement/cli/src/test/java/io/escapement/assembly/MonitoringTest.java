package io.escapement.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.config.Config;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class MonitoringTest {

  @Test
  void itsRegistryStartsWithoutAWarning() {
    Logger logger = (Logger) LoggerFactory.getLogger("io.micrometer.prometheusmetrics");
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    warnings.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(warnings);
    try {
      Monitoring.open(Config.of(Map.of("http.listen", "127.0.0.1:0")), new Parts()).close();
    } finally {
      logger.detachAppender(warnings);
      logger.setLevel(null);
    }
    assertThat(warnings.list).isEmpty();
  }
}
