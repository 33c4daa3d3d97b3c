package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.LedgerTime;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Checks what callers pass before it is sent, because a failed statement aborts a transaction. */
final class Arguments {

  private static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

  private Arguments() {}

  static String id(@Nullable Object id) {
    return identifier("id", id, Limits.ID_BYTES);
  }

  static String key(@Nullable Object key) {
    return identifier("key", key, Limits.SUBJECT_BYTES);
  }

  /** Only types whose text is the same in every JVM. */
  private static String identifier(String what, @Nullable Object value, int maxBytes) {
    if (value == null) {
      throw new IllegalArgumentException(
          "the task's " + what + " is null; save a new entity before you use its id");
    }
    if (value instanceof Enum<?> constant) {
      return constant.name();
    }
    if (value instanceof CharSequence
        || value instanceof Long
        || value instanceof Integer
        || value instanceof Short
        || value instanceof BigInteger
        || value instanceof UUID) {
      return text(what, value.toString(), maxBytes);
    }
    throw new IllegalArgumentException(
        "the task's %s is a %s; pass a string, a whole number, a UUID or an enum constant"
            .formatted(what, value.getClass().getTypeName()));
  }

  static String text(String what, @Nullable String text, int maxBytes) {
    if (text == null || text.isEmpty() || text.getBytes(StandardCharsets.UTF_8).length > maxBytes) {
      throw new IllegalArgumentException(
          "the %s must have 1 to %d bytes".formatted(what, maxBytes));
    }
    // The driver would replace an unpaired surrogate, so that different ids became the same.
    if (text.codePoints()
        .anyMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)) {
      throw new IllegalArgumentException(
          "the %s has control characters or unpaired surrogates; remove or encode them"
              .formatted(what));
    }
    return text;
  }

  static String queue(String queue) {
    if (!queue.matches("[a-z0-9][a-z0-9_-]{0,99}")) {
      throw new IllegalArgumentException(
          "the queue is '%s'; write up to 100 lower-case letters, digits, '_' and '-'"
              .formatted(queue));
    }
    return queue;
  }

  static LedgerTime time(Duration offset) {
    if (offset.compareTo(Limits.FURTHEST_DUE) > 0) {
      throw new IllegalArgumentException(offset + " is too long; the limit is a hundred years");
    }
    return new LedgerTime(
        null, offset.isNegative() ? Duration.ZERO : offset.truncatedTo(ChronoUnit.MICROS));
  }

  static LedgerTime time(Instant instant) {
    if (instant.isAfter(LATEST)) {
      throw new IllegalArgumentException(instant + " is too late; the limit is a hundred years");
    }
    return new LedgerTime(instant.isBefore(Instant.EPOCH) ? Instant.EPOCH : instant, null);
  }
}
