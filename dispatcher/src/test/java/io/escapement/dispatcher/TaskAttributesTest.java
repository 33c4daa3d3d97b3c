package io.escapement.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Task;
import java.lang.ref.WeakReference;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TaskAttributesTest {

  private final Task plain =
      new Task(
          1,
          1,
          0,
          "acme",
          "work",
          "/s",
          "a",
          null,
          Instant.EPOCH,
          Instant.EPOCH,
          "key",
          null,
          new byte[0]);

  @Test
  void equalTasksKeepTheirOwnAttributesOnAnyThread() {
    Map<String, String> given = new HashMap<>(Map.of("a", "1"));
    Task first = plain.withAttributes(given);
    Task second = first.withAttributes(Map.of("b", "2"));
    given.clear();

    assertThat(first).isEqualTo(plain).isEqualTo(second);
    assertThat(CompletableFuture.supplyAsync(first::attributes).join()).isEqualTo(Map.of("a", "1"));
    assertThat(second.attributes()).isEqualTo(Map.of("b", "2"));
    assertThat(plain.attributes()).isEmpty();
    assertThat(first.withAttributes(Map.of()).attributes()).isEmpty();
    assertThatThrownBy(() -> first.attributes().clear())
        .isInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void attributesAreFreedWithTheirTaskAndNotBefore() {
    Task kept = plain.withAttributes(Map.of("a", "1"));
    WeakReference<Map<String, String>> dropped =
        new WeakReference<>(
            plain.withAttributes(Map.of("a", UUID.randomUUID().toString())).attributes());
    await()
        .until(
            () -> {
              System.gc();
              // A new entry removes those of collected tasks.
              return !plain.withAttributes(Map.of("b", "2")).attributes().isEmpty()
                  && dropped.refersTo(null);
            });
    assertThat(kept.attributes()).isEqualTo(Map.of("a", "1"));
  }
}
