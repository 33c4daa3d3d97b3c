package io.escapement.ledger.wake;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * One thread's wait for the end of a task. Any listener in the JVM ends its pauses, so a caller
 * that has nothing but a connection is woken too. At worst, another ledger causes a needless poll.
 */
public final class TaskEnds implements AutoCloseable {
  private static final Set<TaskEnds> WAITERS = ConcurrentHashMap.newKeySet();

  private final Semaphore ended = new Semaphore(0);
  private volatile String token = "";

  /** Call it before each poll, so that an end right after the poll is not missed. */
  public void watch(String source, String eventId) {
    token = tokenOf(source, eventId);
    WAITERS.add(this);
    ended.drainPermits();
  }

  /** Returns early if the task may have ended. */
  public void pause(Duration atMost) throws InterruptedException {
    var _ = ended.tryAcquire(atMost.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    WAITERS.remove(this);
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
    for (TaskEnds waiter : WAITERS) {
      if (tokens.contains(waiter.token) || tokens.contains("*")) {
        waiter.ended.release();
      }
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
