package io.escapement.ledger.wake;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread's wait for the end of a task. Any listener in the JVM ends its pauses. At worst,
 * another ledger causes a needless poll.
 */
public final class TaskEnds implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TaskEnds.class);
  private static final Set<TaskEnds> WAITERS = ConcurrentHashMap.newKeySet();
  private static final int REUSED_ID_SUFFIX = 16;

  private final Semaphore ended = new Semaphore(0);
  private volatile String token = "";
  private Optional<LentListener> lent = Optional.empty();

  /** Listens on a connection until the wait is closed, if that disturbs nothing. Call it once. */
  public void listenOn(Connection connection) {
    try {
      lent = LentListener.on(connection);
    } catch (SQLException e) {
      LOG.debug("the wait only polls", e);
    }
  }

  /** Call it before each poll, so that an end right after the poll is not missed. */
  public void watch(String source, String eventId) {
    token = tokenOf(source, eventId);
    WAITERS.add(this);
    ended.drainPermits();
  }

  /** Returns early if the task may have ended. */
  public void pause(Duration atMost) throws InterruptedException {
    long endNanos = System.nanoTime() + atMost.toNanos();
    try {
      while (lent.isPresent()
          && ended.availablePermits() == 0
          && endNanos - System.nanoTime() > 0) {
        wakeFor(lent.get().receive(Duration.ofNanos(endNanos - System.nanoTime())));
      }
    } catch (SQLException e) {
      LOG.debug("the next poll reports a broken connection", e);
    }
    var _ = ended.tryAcquire(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    WAITERS.remove(this);
    try {
      if (lent.isPresent()) {
        lent.get().close();
      }
    } catch (SQLException e) {
      LOG.debug("a broken connection listens no more", e);
    }
  }

  /** Wakes those in this JVM who wait for a request. As in {@code wake_waiters}. */
  public static void ended(String source, String eventId) {
    if (WAITERS.isEmpty()) {
      return;
    }
    int suffix = eventId.length() - REUSED_ID_SUFFIX;
    String asGiven = eventId.startsWith("~", suffix) ? eventId.substring(0, suffix) : eventId;
    List<String> tokens = List.of(tokenOf(source, eventId), tokenOf(source, asGiven));
    WAITERS.forEach(waiter -> waiter.wakeFor(tokens));
  }

  static void receive(String line) {
    if (WAITERS.isEmpty()) {
      return;
    }
    Set<String> tokens =
        switch (WakeUp.parse(line)) {
          case WakeUp.Ends ends -> new HashSet<>(ends.tokens());
          case WakeUp.Listening _ -> Set.of("*");
          case WakeUp.Requests _, WakeUp.Tasks _, WakeUp.Unknown _ -> Set.of();
        };
    WAITERS.forEach(waiter -> waiter.wakeFor(tokens));
  }

  private void wakeFor(Collection<String> tokens) {
    if (tokens.contains(token) || tokens.contains("*")) {
      ended.release();
    }
  }

  /** The same as {@code end_token}. */
  private static String tokenOf(String source, String eventId) {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest((source + " " + eventId).getBytes(UTF_8));
      return HexFormat.of().formatHex(hash, 0, 4);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }
}
