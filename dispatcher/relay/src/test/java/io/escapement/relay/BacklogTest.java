package io.escapement.relay;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.OutboxEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;

class BacklogTest {

  private static final int LIMIT = 10_000;
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final String RECEIPT = "R\taccepted\n";
  private static final String OUTCOME = "O\tdone\n";

  private final AtomicLong clock = new AtomicLong();
  private final Backlog backlog = new Backlog(LIMIT, clock::get);

  @Test
  void aBatchIsReadyTenMillisecondsAfterItsOldestTransaction() throws InterruptedException {
    clock.set(MILLISECONDS.toNanos(100));
    backlog.put(transaction(1, RECEIPT));
    clock.set(MILLISECONDS.toNanos(109));
    backlog.put(transaction(2, RECEIPT));
    CompletableFuture<Boolean> ready = waits(backlog::awaitBatch, Thread.State.TIMED_WAITING);

    clock.set(MILLISECONDS.toNanos(110));

    assertThat(ready).succeedsWithin(PATIENCE).isEqualTo(true);
  }

  @Test
  void anOutcomeEndsTheWaitOfItsOwnBatchOnly() throws InterruptedException {
    backlog.put(transaction(1, RECEIPT));
    clock.set(-Duration.ofHours(1).toNanos()); // so only a signal can end the wait
    CompletableFuture<Boolean> ready = waits(backlog::awaitBatch, Thread.State.TIMED_WAITING);

    backlog.put(transaction(2, RECEIPT + OUTCOME));
    backlog.put(transaction(3, RECEIPT));

    assertThat(ready).succeedsWithin(PATIENCE).isEqualTo(true);
    assertThat(backlog.take()).hasSize(3);
    backlog.put(transaction(4, RECEIPT));
    CompletableFuture<Boolean> next = waits(backlog::awaitBatch, Thread.State.TIMED_WAITING);
    backlog.close();
    assertThat(next).succeedsWithin(PATIENCE).isEqualTo(false);
  }

  @Test
  void whatComesWhileNobodyTakesIsTakenTogetherInOrder() throws InterruptedException {
    backlog.put(transaction(1, 10));
    backlog.put(transaction(2, 10));
    assertThat(backlog.take())
        .extracting(transaction -> transaction.commit().value())
        .containsExactly(1L, 2L);
  }

  @Test
  void beyondItsBoundItWaitsUntilRoomIsMade() throws InterruptedException {
    backlog.put(transaction(1, LIMIT / 2));
    CompletableFuture<Boolean> second = putWaits(2, LIMIT / 2);
    assertThat(backlog.take()).hasSize(1);
    assertThat(second.join()).isTrue();
  }

  @Test
  void aTransactionBeyondTheBoundPassesAlone() throws InterruptedException {
    assertThat(backlog.put(transaction(1, 3 * LIMIT))).isTrue();
    assertThat(backlog.take()).hasSize(1);
  }

  @Test
  void closingLetsEverybodyGo() throws InterruptedException {
    backlog.put(transaction(1, LIMIT));
    CompletableFuture<Boolean> second = putWaits(2, LIMIT);
    backlog.close();
    assertThat(second.join()).isFalse();
    assertThat(backlog.take()).isEmpty();
  }

  /** Adds a transaction that has to wait for room. */
  private CompletableFuture<Boolean> putWaits(long commit, int characters) {
    return waits(() -> backlog.put(transaction(commit, characters)), Thread.State.WAITING);
  }

  private static CompletableFuture<Boolean> waits(Callable<Boolean> call, Thread.State state) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  try {
                    result.complete(call.call());
                  } catch (Exception e) {
                    result.completeExceptionally(e);
                  }
                });
    await().until(() -> thread.getState() == state || result.isDone());
    assertThat(result).isNotDone();
    return result;
  }

  private static OutboxTransaction transaction(long commit, int characters) {
    return transaction(commit, "x".repeat(characters));
  }

  private static OutboxTransaction transaction(long commit, String events) {
    OutboxEntry row = new OutboxEntry(commit, Instant.EPOCH, events);
    SourceRecord none = new SourceRecord(null, null, "t", null, null);
    return new OutboxTransaction(new Lsn(commit), List.of(row), () -> none);
  }
}
