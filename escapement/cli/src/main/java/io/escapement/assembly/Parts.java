package io.escapement.assembly;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of this process. They stop in the reverse order of their start. Monitors may read them
 * while one thread adds and stops them.
 */
public final class Parts implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Parts.class);
  private static final long CHECK_MILLIS = 500;
  private static final long READY_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final NavigableMap<Integer, Part> byPosition = new ConcurrentSkipListMap<>();
  private final Collection<Part> latestFirst = byPosition.descendingMap().values();
  private Optional<HealthFile> healthFile = Optional.empty();
  private volatile boolean starting = true;
  private volatile Optional<Waiting> waiting = Optional.empty();

  /** A part that can't start yet, because a server is away. */
  record Waiting(String part, String cause) {}

  void reportTo(HealthFile file) {
    healthFile = Optional.of(file);
  }

  public void add(Part part) {
    add(part, byPosition.size());
  }

  /** Adds a part that is stopped before those with a lower position. */
  public void add(Part part, int position) {
    byPosition.put(position, part);
    waiting = Optional.empty();
    LOG.info("{} runs", part.name());
  }

  /** Tells monitors why a part is not added yet. */
  public void setWaiting(String part, String cause) {
    waiting = Optional.of(new Waiting(part, cause));
    LOG.warn("{} waits for a server: {}", part, cause);
  }

  Optional<Waiting> waiting() {
    return waiting;
  }

  /**
   * Waits until all parts are ready. A timeout is no error, because they can become ready later.
   */
  public void awaitReady(Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!latestFirst.stream().allMatch(Part::isReady) && System.nanoTime() < deadlineNanos) {
      requireRunning();
      LockSupport.parkNanos(READY_CHECK_NANOS);
    }
  }

  /** Waits for a request to stop. Throws if a part ends before. */
  public void await(CompletableFuture<?> stop) throws InterruptedException {
    started();
    while (true) {
      healthFile.ifPresent(file -> file.running(Instant.now()));
      try {
        stop.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException stillRunning) {
        requireRunning();
      } catch (ExecutionException e) {
        throw new CommandFailure("stopped by a failure: " + e.getCause(), e);
      }
    }
  }

  /** Tells monitors that all parts are added. */
  public void started() {
    starting = false;
  }

  boolean isStarting() {
    return starting;
  }

  void forEach(Consumer<Part> action) {
    latestFirst.forEach(action);
  }

  public void requireRunning() {
    for (Part part : latestFirst) {
      part.failures()
          .get()
          .ifPresent(
              failure -> {
                throw new CommandFailure(part.name() + " ended unexpectedly: " + failure);
              });
    }
  }

  /** Stops all parts, even if one fails to stop. */
  @Override
  public void close() {
    healthFile.ifPresent(file -> file.stopping(Instant.now()));
    RuntimeException first = null;
    while (!latestFirst.isEmpty()) {
      Part part = byPosition.pollLastEntry().getValue();
      try {
        part.close();
        LOG.info("{} stopped", part.name());
      } catch (RuntimeException e) {
        LOG.warn("{} failed to stop: {}", part.name(), e.getMessage());
        first = first == null ? e : first;
      }
    }
    healthFile.ifPresent(HealthFile::remove);
    if (first != null) {
      throw first;
    }
  }
}
