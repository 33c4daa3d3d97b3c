package io.escapement.submit;

import io.escapement.client.Receipt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/** Bounds the bytes of events without an answer, which the client keeps to send them again. */
public final class BytesInFlight {

  private final Semaphore freeBytes;

  /** The limit must not be smaller than the largest event. */
  public BytesInFlight(int maxBytes) {
    freeBytes = new Semaphore(maxBytes);
  }

  /** Waits for room. Each event gets an answer before its deadline, and then frees its room. */
  public CompletableFuture<Receipt> send(
      byte[] event, Function<byte[], CompletableFuture<Receipt>> sender) {
    int bytes = event.length;
    freeBytes.acquireUninterruptibly(bytes);
    return sender.apply(event).whenComplete((receipt, failure) -> freeBytes.release(bytes));
  }
}
