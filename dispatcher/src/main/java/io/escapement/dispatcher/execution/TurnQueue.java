package io.escapement.dispatcher.execution;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * An executor's queue that gives a job to the thread that became idle last. A connection pool gives
 * each thread its previous connection. So at low rates one connection and one server process stay
 * warm, where otherwise all would take turns, and the pool would test each before its use.
 */
final class TurnQueue extends LinkedBlockingQueue<Runnable> {
  private static final long serialVersionUID = 1L;

  private final transient Deque<CompletableFuture<Runnable>> idle = new ArrayDeque<>();

  @Override
  public synchronized boolean offer(Runnable job) {
    CompletableFuture<Runnable> latest = idle.pollFirst();
    return latest == null ? super.offer(job) : latest.complete(job);
  }

  @Override
  public Runnable take() throws InterruptedException {
    CompletableFuture<Runnable> next = new CompletableFuture<>();
    synchronized (this) {
      Runnable waiting = poll();
      if (waiting != null) {
        return waiting;
      }
      idle.addFirst(next);
    }
    try {
      return next.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      synchronized (this) {
        if (next.cancel(false)) {
          idle.removeIf(CompletableFuture::isCancelled);
          throw e;
        }
      }
      // The job came first, and no other thread will get it.
      Thread.currentThread().interrupt();
      return next.resultNow();
    }
  }
}
