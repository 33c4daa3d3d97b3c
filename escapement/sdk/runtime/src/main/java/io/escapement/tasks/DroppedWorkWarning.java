package io.escapement.tasks;

import io.escapement.ledger.application.RequestKey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns that {@code schedule} has started nothing; once an hour for each kind and reason. */
final class DroppedWorkWarning {

  private static final Logger LOG = LoggerFactory.getLogger(Tasks.class);

  private final long startNanos = System.nanoTime();
  private final Map<List<String>, Long> warnedInHour = new ConcurrentHashMap<>();

  void log(RequestKey key, String reason) {
    Long hour = TimeUnit.NANOSECONDS.toHours(System.nanoTime() - startNanos);
    if (!hour.equals(warnedInHour.put(List.of(key.kind(), reason), hour))) {
      LOG.warn(
          "schedule started nothing: the task {} {}; to use its id again, call Tasks.replace"
              + " (logged once an hour for this kind)",
          key.eventId(),
          reason);
    }
  }
}
