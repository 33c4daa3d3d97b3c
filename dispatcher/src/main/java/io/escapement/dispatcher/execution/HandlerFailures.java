package io.escapement.dispatcher.execution;

import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes what handlers and channels throw, for the attempt, and logs each cause once for a kind,
 * with its stack trace. Thread-safe.
 */
final class HandlerFailures {

  private static final Logger LOG = LoggerFactory.getLogger(HandlerFailures.class);
  private static final int MAX_CAUSES = 5;
  private static final int FIRST_FRAMES = 4;
  private static final int LAST_FRAMES = 3;
  private static final String OWN_CODE = "io.escapement.dispatcher.execution.";

  /** Bounds the memory; after that many, the first ones are logged again. */
  private static final int MAX_KNOWN = 1_000;

  private final Set<String> known = ConcurrentHashMap.newKeySet();

  /** Returns the exception with its causes, where it was thrown, and the handler's own frames. */
  static String describe(Throwable e) {
    StackTraceElement[] frames = e.getStackTrace();
    StringBuilder description = new StringBuilder(Texts.describe(e));
    Throwable cause = e.getCause();
    for (int i = 0; i < MAX_CAUSES && cause != null; i++) {
      description.append("\ncaused by ").append(Texts.describe(cause));
      cause = cause.getCause();
    }
    int end = 0;
    while (end < frames.length && !frames[end].getClassName().startsWith(OWN_CODE)) {
      end++;
    }
    for (int i = 0; i < end; i++) {
      if (i < FIRST_FRAMES || i >= end - LAST_FRAMES) {
        description.append("\n  at ").append(frames[i]);
      }
    }
    return description.toString();
  }

  /** Also logs it, if its cause is new. */
  String describe(ClaimedTask task, Throwable e) {
    logIfNew(task, "failed", e);
    return describe(e);
  }

  /** Logs the ledger's note about a timeout, with where the handler was, if that cause is new. */
  void timedOut(ClaimedTask task, String note, StackTraceElement[] frames) {
    Throwable where = new TimeoutException("the handler was here");
    where.setStackTrace(frames);
    logIfNew(task, note, where);
  }

  private void logIfNew(ClaimedTask task, String what, Throwable e) {
    StackTraceElement[] frames = e.getStackTrace();
    String location =
        task.kind() + " " + e.getClass().getName() + (frames.length == 0 ? "" : frames[0]);
    if (known.size() >= MAX_KNOWN) {
      known.clear();
    }
    if (known.add(location)) {
      log(task, what, e);
    }
  }

  private static void log(ClaimedTask task, String what, Throwable e) {
    try {
      LOG.warn(
          "kind {}: task {} (source {}, id {}) {}; further failures of this cause are only"
              + " stored with their attempts",
          task.kind(),
          task.task(),
          task.namespace(),
          task.id(),
          what,
          e);
    } catch (RuntimeException | StackOverflowError unprintable) {
      LOG.warn("kind {}: task {} failed: {}", task.kind(), task.task(), e.getClass().getName());
    }
  }
}
