package io.escapement.test;

import io.escapement.embedded.stub.StubProcess;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lets an {@link EscapementTest} move time, use the stub provider and act as an operator. */
public final class TestEscapement {

  static final TestEscapement INSTANCE = new TestEscapement();

  private @Nullable StubProcess provider;
  private volatile FailureWatch failures = new FailureWatch(false);
  private volatile BooleanSupplier listeners = () -> false;

  private TestEscapement() {}

  /**
   * Runs what comes due within a time, in this order, as if the time had passed: timers, retries,
   * expiry, occurrences of schedules, and what they lead to. With {@link Duration#ZERO}, runs what
   * is due now. A handler sees the {@code Clock} bean at its task's due time or shortly after.
   *
   * <p>Does not wait for tasks that are paused, held by a rate limit or behind a blocked key, or
   * that no running dispatcher has a handler or a channel for. Requests must have been committed,
   * or accepted through Kafka.
   *
   * <p>Also lets the running Kafka listeners get through what has been sent to their topics on the
   * test broker. It goes on without one that makes no progress for ten seconds.
   *
   * <p>A schedule with more than 100 occurrences within the time runs only the last.
   *
   * @throws IllegalArgumentException if the time is negative
   * @throws IllegalStateException in a transaction, or if a task is still due after a minute
   * @throws AssertionError with {@link EscapementTest#failOnQuarantine}, if a task is quarantined
   *     that the test has not listed
   */
  public void advance(Duration time) {
    pass(time);
    failures.check();
  }

  /**
   * Lists this test's tasks that are quarantined, have failed permanently or have expired, oldest
   * first. {@link EscapementTest#failOnQuarantine} then takes them as expected.
   */
  public List<FailedTask> failedTasks() {
    return failures.list();
  }

  /** Like {@link #advance} and then {@link #failedTasks}, but a quarantine does not fail it. */
  public List<FailedTask> failedTasksAfter(Duration time) {
    pass(time);
    return failedTasks();
  }

  private void pass(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("advance: time can't go back, but it is " + time);
    }
    if (TransactionSynchronizationManager.isActualTransactionActive()) {
      throw new IllegalStateException(
          "advance: tasks run only after their transaction has committed; remove @Transactional"
              + " from the test");
    }
    TimeTravel.withClock(Servers.running(), listeners).advance(time);
  }

  /**
   * A provider of an HTTP API that remembers idempotency keys, and can lose answers. {@code
   * docs/reference/stub-provider.md} lists the steps of its scripts. Its scripts and counts are
   * cleared after each test.
   */
  public synchronized StubProcess provider() {
    if (provider == null) {
      provider = StubProcess.start();
    }
    return provider;
  }

  /** Executes SQL as the database's superuser. */
  public void execute(String sql) {
    Servers.running().execute(sql);
  }

  void watchFailures(boolean failOnQuarantine) {
    failures = new FailureWatch(failOnQuarantine);
  }

  void watchListeners(BooleanSupplier listeners) {
    this.listeners = listeners;
  }

  void awaitListeners() {
    TimeTravel.withClock(Servers.running(), listeners).awaitListeners(() -> {});
  }

  void checkFailures() {
    failures.check();
  }

  synchronized void reset() {
    watchFailures(false);
    watchListeners(() -> false);
    if (provider != null) {
      provider.reset();
    }
  }
}
