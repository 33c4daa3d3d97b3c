package com.example.shop;

import static com.example.Servers.admin;
import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.scripted;
import static com.example.shop.Shop.CONTEXT;
import static com.example.shop.Shop.bookings;
import static com.example.shop.Shop.fees;
import static com.example.shop.Shop.tasks;
import static com.example.shop.Shop.transaction;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.example.Servers;
import com.example.Servers.Script;
import com.example.shop.Fees.AfterCommit;
import com.example.shop.Shop.CloseBooking;
import com.example.shop.Shop.Shared;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.TaskStatus;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** A payment cancels the task that closes its booking, while that task runs. */
class PaymentRaceTest {

  private static final int RACES = Integer.getInteger("races", 400);

  enum Order {
    CANCEL_FIRST,
    CANCEL_LAST,
    CANCEL_AFTER_FLUSH
  }

  /** Returns whether the guest was told that the booking is paid. */
  private static boolean pay(long id, Order order) {
    return transaction.execute(
        status -> {
          if (order != Order.CANCEL_FIRST) {
            bookings.findById(id).orElseThrow().paid = true;
          }
          if (order == Order.CANCEL_AFTER_FLUSH) {
            bookings.flush();
          }
          Cancellation result = tasks.cancel(CloseBooking.class, id);
          assertThat(result).isIn(Cancellation.CANCELLED, Cancellation.TOO_LATE);
          if (result == Cancellation.TOO_LATE) {
            status.setRollbackOnly();
            return false;
          }
          bookings.findById(id).orElseThrow().paid = true;
          return true;
        });
  }

  /** It does not look whether the booking is paid: only the cancellation protects that. */
  private static void close(long id) {
    bookings.findById(id).orElseThrow().closed = true;
    fees.charge(id);
  }

  private static void book(long id) {
    bookings.save(new Booking(id));
    tasks.schedule(new CloseBooking(id), id(id));
  }

  static void awaitBlocked(String statement) {
    await()
        .until(
            () ->
                admin
                    .sql(
                        "select count(*) > 0 from pg_stat_activity"
                            + " where wait_event_type = 'Lock' and query like ?")
                    .param(statement + "%")
                    .query(Boolean.class)
                    .single());
  }

  @Test
  void aPaymentThatCancelsLastWinsOverAHandlerThatHasLockedTheBooking() {
    CompletableFuture<Void> locked = new CompletableFuture<>();
    CompletableFuture<Void> paymentWaits = new CompletableFuture<>();
    long id =
        scripted(
            booking ->
                attempt -> {
                  close(booking);
                  bookings.flush();
                  locked.complete(null);
                  paymentWaits.join();
                });
    book(id);
    await().until(locked::isDone);
    CompletableFuture<Boolean> paid =
        CompletableFuture.supplyAsync(() -> pay(id, Order.CANCEL_LAST));
    awaitBlocked("update booking");
    paymentWaits.complete(null);

    assertThat(paid.join()).isTrue();
    awaitState(tasks, CloseBooking.class, id, CANCELLED);
    assertThat(bookings.findById(id).orElseThrow()).matches(one -> one.paid && !one.closed);
    assertThat(feesOf(id)).isZero();
  }

  @Test
  void inHundredsOfRacesOneSideWinsAndBothAreToldTheTruth() throws Exception {
    long seed = Long.getLong("race.seed", System.nanoTime());
    System.out.println("race.seed=" + seed);
    Random seeds = new Random(seed);
    long deadlocksBefore = deadlocks();
    Map<Long, Future<Boolean>> payments = new ConcurrentHashMap<>();
    Set<Long> toldClosed = ConcurrentHashMap.newKeySet();
    List<Long> ids = new ArrayList<>();
    try (ExecutorService guests = Executors.newFixedThreadPool(8)) {
      for (int i = 0; i < RACES; i++) {
        Random random = new Random(seeds.nextLong());
        ids.add(scripted(id -> race(id, random, guests, payments, toldClosed)));
        transaction.executeWithoutResult(status -> book(ids.getLast()));
      }
      await().atMost(Duration.ofMinutes(8)).until(() -> payments.size() == RACES);
    }

    int paidCount = 0;
    for (long id : ids) {
      boolean paid = payments.get(id).get();
      paidCount += paid ? 1 : 0;
      TaskStatus<?> task = awaitState(tasks, CloseBooking.class, id, paid ? CANCELLED : DONE);
      assertThat(task.lastFailure().orElse("")).doesNotContain("deadlock");
      assertThat(bookings.findById(id).orElseThrow())
          .as("booking %d", id)
          .returns(paid, booking -> booking.paid)
          .returns(!paid, booking -> booking.closed);
      assertThat(feesOf(id)).isEqualTo(paid ? 0 : 1);
      assertThat(toldClosed.contains(id)).isEqualTo(!paid);
    }
    System.out.println("payments won " + paidCount + " of " + RACES + " races");
    assertThat(paidCount).isBetween(RACES / 10, RACES - RACES / 10);

    // A session reports its deadlocks at the latest when it ends.
    CONTEXT.getBean(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
    deadlockByWaitingForTheTask();
    assertThat(await().until(PaymentRaceTest::deadlocks, count -> count > deadlocksBefore))
        .isEqualTo(deadlocksBefore + 1);
  }

  /** The handler starts the payment. One of them then pauses, so that either can be ahead. */
  private static Script race(
      long id,
      Random random,
      ExecutorService guests,
      Map<Long, Future<Boolean>> payments,
      Set<Long> toldClosed) {
    Order order = Order.values()[random.nextInt(Order.values().length)];
    boolean flushes = random.nextBoolean();
    long leadNanos = random.nextLong(-10_000_000, 10_000_000);
    // On a busy machine, pauses alone might always favour the same side.
    boolean paymentWaits = random.nextInt(5) == 0;
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    return attempt -> {
      ExactlyOnceTest.whenEnded(() -> ended.complete(null));
      CONTEXT.publishEvent(new AfterCommit(() -> toldClosed.add(id)));
      payments.computeIfAbsent(
          id,
          first ->
              guests.submit(
                  () -> {
                    started.complete(null);
                    if (paymentWaits) {
                      ended.join();
                    }
                    LockSupport.parkNanos(leadNanos);
                    return pay(id, order);
                  }));
      started.join();
      close(id);
      if (flushes) {
        bookings.flush();
      }
      LockSupport.parkNanos(-leadNanos);
    };
  }

  /** The negative control: the same locks deadlock if the closing side waits for the task. */
  private static void deadlockByWaitingForTheTask() throws Exception {
    long id = scripted(booking -> attempt -> fees.refuse());
    bookings.save(new Booking(id));
    tasks.schedule(new Shared(id), id(id));
    await().until(() -> tasks.find(Shared.class, id).orElseThrow().lastFailure().isPresent());
    JdbcTasks plain = JdbcTasks.builder("shop").build();
    String update = "update booking set paid = true where id = " + id;
    try (Connection closing = Servers.unpooled(Servers.url()).getConnection();
        Connection paying = Servers.unpooled(Servers.url()).getConnection()) {
      closing.setAutoCommit(false);
      paying.setAutoCommit(false);
      closing.createStatement().execute(update);
      plain.on(paying).cancel(Shared.class, id);
      CompletableFuture<Throwable> payment =
          CompletableFuture.supplyAsync(
              () -> catchThrowable(() -> paying.createStatement().execute(update)));
      awaitBlocked("update booking");
      Throwable handler = catchThrowable(() -> plain.on(closing).cancel(Shared.class, id));
      assertThat(handler + " " + payment.join()).contains("deadlock");
    }
  }

  private static long deadlocks() {
    return admin
        .sql("select deadlocks from pg_stat_database where datname = current_database()")
        .query(Long.class)
        .single();
  }
}
