package io.escapement.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Instant.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class DeprecatedTaskTest {

  @Test
  void numbersAreNotRewritten() {
    assertThat(data("{\"data\":{\"amount\": 12500000.50}}")).isEqualTo("{\"amount\": 12500000.50}");
  }

  @Test
  void stringsAndNullAreAsItsReleaseDescribedThem() {
    assertThat(data("{\"data\":\"room 12\"}")).isEqualTo("room 12");
    assertThat(data("{\"data\":null}")).isEmpty();
    assertThat(data("{\"data_base64\":\"aGk=\"}")).isEqualTo("hi");
  }

  private static String data(String event) {
    String type = "application/cloudevents+json";
    var task =
        new io.escapement.dispatcher.Task(
            1, 1, 0, "t", "k", "/s", "1", null, EPOCH, EPOCH, "key", type, event.getBytes(UTF_8));
    return new String(task.data(), UTF_8);
  }
}
