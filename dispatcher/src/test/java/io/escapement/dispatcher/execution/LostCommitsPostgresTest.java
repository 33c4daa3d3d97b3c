package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.PreparingHandler;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * A failover has lost a task while its handler ran. Another request has the task's number now, and
 * the same number of its attempt.
 */
class LostCommitsPostgresTest {

  @AutoClose private final PoolFixture f = new PoolFixture();
  private final CompletableFuture<Void> running = new CompletableFuture<>();
  private final CompletableFuture<Void> failedOver = new CompletableFuture<>();

  @Test
  void theResultOfALostTaskDoesNotCompleteTheOther() {
    start(
        new EffectHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task) {
            awaitFailover();
            return HandlerResult.done(new byte[1]);
          }
        });
    failOverAndClaimElsewhere();
    failedOver.complete(null);
    f.awaitFinished();
    assertThat(f.others()).containsExactly("2 CLAIMED 1");

    f.ledger.attempts().observe(List.of(Observation.completed(task(), 1, new byte[1])));
    assertThat(f.others()).as("negative control: number and attempt alone match").isEmpty();
  }

  @Test
  void theWritesOfALostTaskAreNotCommittedWithTheOther() {
    start(
        new PreparingHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public Prepared prepare(Task task) {
            awaitFailover();
            return connection -> charge(task, connection);
          }
        });
    failOverAndClaimElsewhere();
    failedOver.complete(null);
    f.awaitFinished();
    assertThat(f.fees()).isEmpty();
    assertThat(f.others()).containsExactly("2 CLAIMED 1");
  }

  @Test
  void aLostTaskIsStoppedAndDoesNotRenewTheLeaseOfTheOther() throws InterruptedException {
    start(handler(1, (task, connection) -> interruptibly()));
    failOverAndClaimElsewhere();
    List<String> lease = f.db.column("select lease_until from escapement.task");
    f.clock.advance(Duration.ofMinutes(2));
    f.renewer.runOnce();
    List<String> later = f.db.column("select lease_until from escapement.task");
    assertThat(later).isEqualTo(lease);
    assertThat(f.counters.leasesLost.sum()).isOne();
  }

  @Test
  void oneProcessCanHaveBothInFlight() {
    AtomicInteger started = new AtomicInteger();
    start(
        handler(
            1,
            (task, connection) -> {
              started.incrementAndGet();
              awaitFailover();
              return charge(task, connection);
            }));
    failOver();
    f.claim();
    await().until(() -> started.get() == 2);
    assertThat(f.inFlight.size()).isEqualTo(2);
    failedOver.complete(null);
    f.awaitFinished();
    assertThat(f.fees()).containsExactly(2);
    assertThat(f.others()).isEmpty();
  }

  private void start(TaskHandler handler) {
    f.submit(1, i -> "tenant");
    f.serve(2, handler);
    f.claim();
    await().until(running::isDone);
  }

  private void awaitFailover() {
    running.complete(null);
    failedOver.join();
  }

  private HandlerResult interruptibly() throws InterruptedException {
    running.complete(null);
    new CountDownLatch(1).await();
    return PoolFixture.DONE;
  }

  private long task() {
    return f.db.number("select id from escapement.task");
  }

  private void failOver() {
    long lost = task();
    f.db.execute(
        """
        delete from escapement.task; delete from escapement.intent;
        update escapement.budget set used_tasks = 0, used_bytes = 0;
        alter sequence escapement.task_id restart with %d"""
            .formatted(lost));
    f.submit(1, i -> "tenant");
    assertThat(task()).isEqualTo(lost);
  }

  private void failOverAndClaimElsewhere() {
    failOver();
    assertThat(claimDue(f.ledger, "other", "default", WorkFilter.ANY, 1)).hasSize(1);
  }
}
