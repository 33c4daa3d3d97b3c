package com.example.booking;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.escapement.dispatcher.Dispatcher;
import io.escapement.test.EscapementExtension;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.core.io.ClassPathResource;

class WithoutSpringTest {

  @RegisterExtension
  static final EscapementExtension escapement = EscapementExtension.withSql("/setup.sql");

  @Test
  void handlersRunInAnyJavaProgram() throws IOException {
    String tables = new ClassPathResource("schema.sql").getContentAsString(UTF_8);
    escapement.execute("set role shop; " + tables);
    try (Dispatcher dispatcher =
        WithoutSpring.start(
            escapement.jdbcUrl(), escapement.bootstrapServers(), escapement.topicsPrefix())) {
      escapement.execute(
          "select escapement.enqueue('/shop', 'plain', 'booking.close', '17', 'default')");
      escapement.advance(Duration.ZERO);
      await().until(() -> dispatcher.stats().done() == 1);
    }
  }
}
