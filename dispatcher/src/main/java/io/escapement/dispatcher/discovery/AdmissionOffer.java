package io.escapement.dispatcher.discovery;

import io.escapement.ledger.Prelude;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An admission that ingest's thread offers to a driver's next claim. Either the driver takes it, or
 * ingest withdraws it, but never both. Thread-safe.
 */
final class AdmissionOffer {
  /** For a driver that is busy. */
  private static final long WAIT_MILLIS = 5;

  private final AtomicReference<@Nullable Prelude> admission;
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  AdmissionOffer(Prelude admission) {
    this.admission = new AtomicReference<>(admission);
  }

  /** Null if it is withdrawn. */
  @Nullable Prelude take() {
    return admission.getAndSet(null);
  }

  /** The driver's claim has ended, or the driver makes none. */
  void end() {
    ended.complete(null);
  }

  /** Returns whether the driver has taken it, and then only after the claim has ended. */
  boolean await() {
    try {
      ended.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException | ExecutionException _) {
      // The driver has taken it by now, or will not get it.
    }
    if (take() != null) {
      return false;
    }
    ended.join();
    return true;
  }
}
