package com.example.shop;

import static com.example.Servers.admin;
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
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.SCHEDULED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers.Script;
import com.example.shop.Fees.AfterCommit;
import com.example.shop.Shop.Batched;
import com.example.shop.Shop.CloseBooking;
import com.example.shop.Shop.Shared;
import io.escapement.tasks.TaskStatus;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.orm.jpa.SharedEntityManagerCreator;

class SharedTransactionTest {

  private static final int TASKS = 100;

  @Test
  void ifAFlushFailsOnlyThatTaskFails() {
    onlyTheCulpritFails(Shared::new, id -> attempt -> fees.chargeNothing(id), "fee_cents_check");
  }

  @Test
  void ifAServiceMarksRollbackOnlyOnlyThatTaskFails() {
    onlyTheCulpritFails(
        Shared::new,
        id -> attempt -> assertThatThrownBy(fees::refuse).hasMessage("refused"),
        "rollback-only");
  }

  @Test
  void inABatchOnlyTheTaskWithAFailedResultFails() {
    onlyTheCulpritFails(Batched::new, id -> attempt -> Integer.parseInt("none"), "none");
  }

  @Test
  void ifTheFlushOfABatchFailsOnlyThatTaskFails() {
    onlyTheCulpritFails(Batched::new, id -> attempt -> fees.chargeNothing(id), "fee_cents_check");
  }

  /** Repeats until the culprit had neighbours, which depends on the dispatcher's timing. */
  private static void onlyTheCulpritFails(
      LongFunction<Record> payload, LongFunction<Script> fault, String reason) {
    Class<? extends Record> kind = payload.apply(0).getClass();
    AtomicInteger runs = new AtomicInteger();
    do {
      runs.set(0);
      List<Long> ids =
          IntStream.range(0, TASKS)
              .mapToObj(i -> scripted(i == 37 ? fault : id -> attempt -> runs.incrementAndGet()))
              .toList();
      transaction.executeWithoutResult(
          status -> ids.forEach(id -> tasks.schedule(payload.apply(id), id(id))));
      long culprit = ids.get(37);
      for (long id : ids) {
        if (id != culprit) {
          assertThat(awaitState(tasks, kind, id, DONE).lastFailure()).isEmpty();
          assertThat(feesOf(id)).isEqualTo(1);
        }
      }
      TaskStatus<?> failed =
          await()
              .until(
                  () -> tasks.find(kind, culprit).orElseThrow(),
                  task -> task.lastFailure().isPresent());
      assertThat(failed.state()).isEqualTo(SCHEDULED);
      assertThat(failed.lastFailure().orElseThrow()).contains(reason);
      assertThat(feesOf(culprit)).isZero();
    } while (runs.get() < TASKS);
  }

  @Test
  @Tag("both-boots")
  void anOptimisticLockModeAppliesAtTheCommit() {
    EntityManager entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            CONTEXT.getBean(EntityManagerFactory.class));
    long id =
        scripted(
            account ->
                attempt ->
                    entities.find(Account.class, account, LockModeType.OPTIMISTIC_FORCE_INCREMENT));
    admin.sql("insert into shop.account values (?, 0)").param(id).update();
    tasks.schedule(new Shared(id), id(id));
    awaitState(tasks, Shared.class, id, DONE);
    assertThat(entities.find(Account.class, id).version).isEqualTo(1);
  }

  @Test
  @Tag("both-boots")
  void aTaskSeesTheWritesOfItsNeighboursAndNoneOfTheirEntities() {
    assertThat(reusesEntitiesAfter(attempt -> {})).containsOnly(false);
  }

  /** Scheduling adds a callback for its wake-ups, which holds no entity. */
  @Test
  void entitiesAreDetachedAfterATaskThatHasScheduledAnother() {
    assertThat(
            reusesEntitiesAfter(attempt -> tasks.schedule(new CloseBooking(newId()), id(newId()))))
        .containsOnly(false);
  }

  @Test
  void entitiesStayAttachedAfterATaskThatHasAddedACallbackOfItsOwn() {
    assertThat(reusesEntitiesAfter(attempt -> CONTEXT.publishEvent(new AfterCommit(() -> {}))))
        .containsOnly(true);
  }

  /**
   * Runs tasks that load one entity and then run the script, until some have shared a transaction.
   * Returns whether each of those got the instance of the task before it.
   */
  private static List<Boolean> reusesEntitiesAfter(Script script) {
    long booking = bookings.save(new Booking(newId())).id;
    JdbcClient jdbc = CONTEXT.getBean(JdbcClient.class);
    Map<Long, Booking> loadedIn = new ConcurrentHashMap<>();
    List<Boolean> reused = new CopyOnWriteArrayList<>();
    List<Integer> feesSeen = new CopyOnWriteArrayList<>();
    Script loads =
        attempt -> {
          long shared = jdbc.sql("select txid_current()").query(Long.class).single();
          Booking loaded = bookings.findById(booking).orElseThrow();
          Booking earlier = loadedIn.put(shared, loaded);
          if (earlier != null) {
            reused.add(earlier == loaded);
            feesSeen.add(
                jdbc.sql("select count(*) from fee where written_in = txid_current()")
                    .query(Integer.class)
                    .single());
          }
          script.run(attempt);
        };
    while (reused.isEmpty()) {
      List<Long> ids = IntStream.range(0, TASKS).mapToObj(i -> scripted(id -> loads)).toList();
      transaction.executeWithoutResult(
          status -> ids.forEach(id -> tasks.schedule(new Shared(id), id(id))));
      ids.forEach(id -> awaitState(tasks, Shared.class, id, DONE));
    }
    assertThat(feesSeen).doesNotContain(0);
    return reused;
  }
}
