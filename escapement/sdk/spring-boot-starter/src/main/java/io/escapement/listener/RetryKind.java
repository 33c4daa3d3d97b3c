package io.escapement.listener;

import io.escapement.dispatcher.BundledJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.application.KindDeclaration;
import io.escapement.ledger.application.KindOverride;
import io.escapement.tasks.PayloadCodec;
import io.escapement.tasks.TaskOptions;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The kind {@code APPLICATION.listener-retry}: its settings, its JSON and its ids. The
 * application's own mapper is not used, because its settings can change while tasks wait.
 */
public record RetryKind(int retries, Duration backoff, Duration maxBackoff)
    implements PayloadCodec, KindOverride {

  private static final Duration LONGEST_BACKOFF = Duration.ofDays(7);

  public RetryKind {
    if (retries < 1 || retries > Limits.MAX_ATTEMPTS) {
      throw new IllegalArgumentException(
          "retries is %d; make it from 1 to %d".formatted(retries, Limits.MAX_ATTEMPTS));
    }
    if (backoff.isNegative()
        || backoff.compareTo(maxBackoff) > 0
        || maxBackoff.compareTo(LONGEST_BACKOFF) > 0) {
      throw new IllegalArgumentException(
          "backoff is %s and maxBackoff %s; choose 0 <= backoff <= maxBackoff <= 7 days"
              .formatted(backoff, maxBackoff));
    }
  }

  @Override
  public KindDeclaration override(KindDeclaration annotated) {
    String application = annotated.source().replaceFirst("^/+", "").replaceAll("[/*]+", ".");
    return new KindDeclaration(
        annotated.source(),
        application + "." + annotated.name(),
        annotated.queue(),
        annotated.channel(),
        retries,
        annotated.lease(),
        annotated.timeout(),
        backoff,
        maxBackoff,
        annotated.key(),
        annotated.limit(),
        annotated.publishResult());
  }

  /** Makes sure that the record has a task which has not ended, and returns the task's id. */
  public String schedule(Tasks tasks, FailedRecord failed) {
    // The digest tells listeners apart, and the records of a topic that was created again.
    String id =
        failed.topic()
            + "-"
            + failed.partition()
            + "@"
            + failed.offset()
            + "/"
            + UUID.nameUUIDFromBytes(write(failed));
    TaskOptions options = TaskOptions.id(id).in(backoff);
    Optional<TaskStatus<FailedRecord>> known = tasks.find(FailedRecord.class, id);
    if (known.isEmpty()) {
      return tasks.schedule(failed, options).id();
    }
    return switch (known.get().state()) {
      case SCHEDULED, RUNNING, QUARANTINED, UNKNOWN -> id;
      // The group's offsets may have been reset on purpose. Scheduling the same id would count as a
      // replay, and this failure would be lost.
      case DONE, CANCELLED, FAILED -> tasks.replace(failed, options).id();
    };
  }

  @Override
  public byte[] write(Record task) {
    try {
      return BundledJson.write(task);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException {
    return BundledJson.read(json, type);
  }
}
