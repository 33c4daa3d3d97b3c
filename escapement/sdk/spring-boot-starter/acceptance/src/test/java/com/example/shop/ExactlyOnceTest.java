package com.example.shop;

import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.newId;
import static com.example.Servers.scripted;
import static com.example.shop.Shop.CONTEXT;
import static com.example.shop.Shop.bookings;
import static com.example.shop.Shop.fees;
import static com.example.shop.Shop.tasks;
import static com.example.shop.Shop.transaction;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.QUARANTINED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers.Script;
import com.example.shop.Fees.BeforeCommit;
import com.example.shop.Shop.CloseBooking;
import com.example.shop.Shop.Legacy;
import com.example.shop.Shop.Render;
import io.escapement.api.Snooze;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import javax.sql.DataSource;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The writes of an {@code @OnTask} method commit if and only if its task is done. */
@ExtendWith(OutputCaptureExtension.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ExactlyOnceTest {

  /** First, because the warning is logged once. */
  @Test
  @Order(1)
  void afterTwoExceptionsThereIsOneFeeButThreeWithAPlainHandler(CapturedOutput log) {
    LongFunction<Script> throwsTwice =
        id ->
            attempt -> {
              fees.charge(id);
              bookings.flush();
              if (attempt.attempt() < 3) {
                throw new IOException("checked, which Spring would commit");
              }
            };
    long id = close(throwsTwice);
    long control = scripted(throwsTwice);
    tasks.schedule(new Legacy(control), id(control));

    assertThat(awaitState(tasks, CloseBooking.class, id, DONE).attempts()).isEqualTo(3);
    assertThat(feesOf(id)).isEqualTo(1);
    awaitState(tasks, Legacy.class, control, DONE);
    assertThat(feesOf(control)).isEqualTo(3);
    assertThat(log.getOut().lines().filter(line -> line.contains("commits by itself")))
        .singleElement()
        .asString()
        .contains("shop.legacy", "LegacyHandler", "@OnTask");
  }

  @Test
  void aTaskThatIsCancelledWhileItRunsLeavesNoFeeButDoesWithAPlainHandler() {
    assertThat(feesAfterCancelling(CloseBooking::new)).isZero();
    assertThat(feesAfterCancelling(Legacy::new)).isEqualTo(1);
  }

  private static int feesAfterCancelling(LongFunction<Record> payload) {
    CompletableFuture<Void> running = new CompletableFuture<>();
    CompletableFuture<Void> cancelled = new CompletableFuture<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    long id =
        scripted(
            booking ->
                attempt ->
                    transaction.executeWithoutResult(
                        status -> {
                          fees.charge(booking);
                          whenEnded(() -> ended.complete(null));
                          running.complete(null);
                          cancelled.join();
                        }));
    Record task = payload.apply(id);
    tasks.schedule(task, id(id));
    await().until(running::isDone);
    assertThat(tasks.cancel(task.getClass(), id)).isEqualTo(Cancellation.CANCELLED);
    cancelled.complete(null);
    await().until(ended::isDone);
    awaitState(tasks, task.getClass(), id, CANCELLED);
    return feesOf(id);
  }

  static void whenEnded(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            action.run();
          }
        });
  }

  @Test
  void jdbcClientAndAFollowUpTaskAreRolledBackWithTheAttempt() {
    List<Long> followUps = List.of(newId(), newId());
    long id =
        close(
            booking ->
                attempt -> {
                  CONTEXT
                      .getBean(JdbcClient.class)
                      .sql("insert into fee (id, booking_id, cents) values (?, ?, 1)")
                      .params(UUID.randomUUID(), booking)
                      .update();
                  long next = followUps.get(attempt.attempt() - 1);
                  tasks.schedule(new CloseBooking(next), id(next));
                  if (attempt.attempt() == 1) {
                    throw new AssertionError("an Error");
                  }
                });
    awaitState(tasks, CloseBooking.class, id, DONE);
    assertThat(feesOf(id)).isEqualTo(1);
    assertThat(tasks.find(CloseBooking.class, followUps.get(0))).isEmpty();
    awaitState(tasks, CloseBooking.class, followUps.get(1), DONE);
  }

  @Test
  void aListenerBeforeTheCommitWritesBeforeTheTaskIsCompleted() {
    List<TaskStatus.State> seen = new CopyOnWriteArrayList<>();
    long id =
        close(
            booking ->
                attempt ->
                    CONTEXT.publishEvent(
                        new BeforeCommit(
                            () -> {
                              seen.add(tasks.find(CloseBooking.class, booking).get().state());
                              if (attempt.attempt() == 1) {
                                fees.chargeNothing(booking);
                              } else {
                                fees.charge(booking);
                              }
                            })));
    assertThat(awaitState(tasks, CloseBooking.class, id, DONE).lastFailure().orElseThrow())
        .contains("fee_cents_check");
    assertThat(seen).containsExactly(TaskStatus.State.RUNNING, TaskStatus.State.RUNNING);
    assertThat(feesOf(id)).isEqualTo(1);
  }

  @Test
  void aCallbackThatFailsAfterTheCommitLeavesTheTaskDone(CapturedOutput log) {
    long id =
        close(
            booking ->
                attempt -> {
                  fees.charge(booking);
                  TransactionSynchronizationManager.registerSynchronization(
                      new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                          throw new IllegalStateException("too late to matter");
                        }
                      });
                });
    await().until(() -> log.getOut().contains("a callback after its commit failed"));
    assertThat(awaitState(tasks, CloseBooking.class, id, DONE).attempts()).isEqualTo(1);
    assertThat(feesOf(id)).isEqualTo(1);
  }

  @Test
  void aCaughtExceptionOfAServiceFailsTheTaskWithTheReason() {
    long id =
        close(
            booking ->
                attempt -> {
                  fees.charge(booking);
                  assertThatThrownBy(fees::refuse).hasMessage("refused");
                });
    assertThat(awaitState(tasks, CloseBooking.class, id, QUARANTINED).lastFailure().orElseThrow())
        .contains("rollback-only");
    assertThat(feesOf(id)).isZero();
  }

  @Test
  void requiresNewCommitsInEveryAttempt() {
    long id =
        close(
            booking ->
                attempt -> {
                  fees.chargeApart(booking);
                  throw new IOException("always");
                });
    awaitState(tasks, CloseBooking.class, id, QUARANTINED);
    assertThat(feesOf(id)).isEqualTo(3);
  }

  @Test
  void aSecondManagerOfTheDataSourceCannotCommitTheTasksConnection() {
    TransactionTemplate second =
        new TransactionTemplate(new JdbcTransactionManager(CONTEXT.getBean(DataSource.class)));
    long id =
        close(
            booking ->
                attempt -> {
                  fees.charge(booking);
                  bookings.flush();
                  second.executeWithoutResult(status -> {});
                  throw new IOException("always");
                });
    awaitState(tasks, CloseBooking.class, id, QUARANTINED);
    assertThat(feesOf(id)).isZero();
  }

  @Test
  void aSnoozeRollsBackAndUsesNoTry() {
    long id =
        close(
            booking ->
                attempt -> {
                  fees.charge(booking);
                  bookings.flush();
                  if (attempt.attempt() < 5) {
                    throw new Snooze(Duration.ofMillis(10));
                  }
                });
    // The kind allows three tries.
    assertThat(awaitState(tasks, CloseBooking.class, id, DONE).attempts()).isEqualTo(5);
    assertThat(feesOf(id)).isEqualTo(1);
  }

  @Test
  void slowWorkRunsBeforeTheTransactionAndItsWritesInIt() {
    List<Boolean> heldSomething = new CopyOnWriteArrayList<>();
    long id =
        scripted(
            booking ->
                attempt ->
                    heldSomething.add(
                        !TransactionSynchronizationManager.getResourceMap().isEmpty()));
    tasks.schedule(new Render(id), id(id));
    awaitState(tasks, Render.class, id, DONE);
    assertThat(heldSomething).containsExactly(false, false);
    assertThat(feesOf(id)).isEqualTo(1);
  }

  @Test
  void anUnreadablePayloadIsQuarantinedWithTheReasonAndWithoutRetries() {
    for (Record task :
        List.of(new OtherClose("soon"), new OtherBatched("soon"), new OtherRender("soon"))) {
      long id = newId();
      tasks.schedule(task, id(id));
      TaskStatus<?> status = awaitState(tasks, task.getClass(), id, QUARANTINED);
      assertThat(status.attempts()).isEqualTo(1);
      assertThat(status.lastFailure().orElseThrow()).contains("can't be read", "soon");
    }
  }

  @TaskKind("booking.close")
  record OtherClose(String id) {}

  @TaskKind("booking.batch")
  record OtherBatched(String id) {}

  @TaskKind("booking.render")
  record OtherRender(String id) {}

  private static long close(LongFunction<Script> script) {
    long id = scripted(script);
    tasks.schedule(new CloseBooking(id), id(id));
    return id;
  }
}
