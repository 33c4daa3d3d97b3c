package com.example.shop;

import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.newId;
import static com.example.shop.Shop.CONTEXT;
import static com.example.shop.Shop.fees;
import static com.example.shop.Shop.tasks;
import static com.example.shop.Shop.transaction;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.QUARANTINED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers;
import com.example.shop.Fees.AfterCommit;
import com.example.shop.Shop.CloseBooking;
import com.example.shop.Shop.Count;
import com.example.shop.Shop.Price;
import com.example.shop.Shop.Print;
import com.example.shop.Shop.Quote;
import com.example.shop.Shop.Remind;
import com.example.shop.Shop.TellHotel;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.NewTask;
import io.escapement.tasks.Rescheduling;
import io.escapement.tasks.TaskConflictException;
import io.escapement.tasks.TaskQuery;
import io.escapement.tasks.TaskStatus;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.propagation.ContextPropagators;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

class TasksBeanTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void theDispatcherFindsSpringsServersAndIsUp() {
    long id = newId();
    tasks.schedule(new CloseBooking(id), id(id));
    awaitState(tasks, CloseBooking.class, id, DONE);
    await()
        .untilAsserted(() -> assertThat(Servers.health(CONTEXT)).startsWith("UP {state=RUNNING"));
  }

  /** Setting it would fail if an earlier task had made the global one a no-op. */
  @Test
  void anOpenTelemetryThatIsRegisteredLateIsUsed() {
    long before = newId();
    tasks.schedule(new CloseBooking(before), id(before));
    awaitState(tasks, CloseBooking.class, before, DONE);
    AtomicBoolean asked = new AtomicBoolean();
    GlobalOpenTelemetry.set(
        new OpenTelemetry() {
          @Override
          public TracerProvider getTracerProvider() {
            asked.set(true);
            return TracerProvider.noop();
          }

          @Override
          public ContextPropagators getPropagators() {
            return ContextPropagators.noop();
          }
        });
    tasks.schedule(new CloseBooking(newId()));
    await().untilTrue(asked);
  }

  @Test
  void allCallsAreRolledBackWithTheCallersTransaction() {
    long known = newId();
    long added = newId();
    tasks.schedule(new CloseBooking(known), id(known).in(HOUR));
    transaction.executeWithoutResult(
        status -> {
          tasks.schedule(new CloseBooking(added), id(added));
          assertThat(tasks.find(CloseBooking.class, added)).isPresent();
          assertThat(tasks.reschedule(CloseBooking.class, known, HOUR.multipliedBy(48)))
              .isEqualTo(Rescheduling.RESCHEDULED);
          assertThat(tasks.cancel(CloseBooking.class, known)).isEqualTo(Cancellation.CANCELLED);
          status.setRollbackOnly();
        });
    assertThat(tasks.find(CloseBooking.class, added)).isEmpty();
    assertThat(tasks.find(CloseBooking.class, known).orElseThrow().dueAt().orElseThrow())
        .isBefore(Instant.now().plus(HOUR.multipliedBy(2)));
  }

  @Test
  void aTransactionListsWhatItHasScheduledWithTheApplicationsRecords() {
    long id = newId();
    String guest = "guest-" + id;
    List<Record> both = List.of(new CloseBooking(id), new TellHotel(id));
    TaskQuery<Record> ofGuest = TaskQuery.allKinds().subject(guest);
    transaction.executeWithoutResult(
        status -> {
          tasks.scheduleAll(both.stream().map(one -> new NewTask(one, id(id).subject(guest))).toList());
          assertThat(tasks.list(ofGuest).tasks().stream().map(TaskStatus::task))
              .containsExactlyInAnyOrderElementsOf(both);
          status.setRollbackOnly();
        });
    assertThat(tasks.list(ofGuest).tasks()).isEmpty();
  }

  @Test
  void aConflictLeavesTheCallersTransactionUsable() {
    long id = newId();
    tasks.schedule(new CloseBooking(id), id(id).in(HOUR));
    transaction.executeWithoutResult(
        status -> {
          assertThatThrownBy(() -> tasks.schedule(new CloseBooking(-1), id(id)))
              .isInstanceOf(TaskConflictException.class);
          fees.charge(id);
        });
    assertThat(feesOf(id)).isEqualTo(1);
  }

  @Test
  void aListenerAfterTheCommitCanSchedule() {
    long id = newId();
    transaction.executeWithoutResult(
        status ->
            CONTEXT.publishEvent(
                new AfterCommit(
                    () ->
                        transaction.executeWithoutResult(
                            joined -> tasks.schedule(new CloseBooking(id), id(id))))));
    awaitState(tasks, CloseBooking.class, id, DONE);
  }

  @Test
  void aTransactionOnAnotherDataSourceIsRefusedInsteadOfBypassed() {
    long id = newId();
    new TransactionTemplate(new JdbcTransactionManager(Servers.unpooled(Servers.url())))
        .executeWithoutResult(
            status ->
                assertThatThrownBy(() -> tasks.schedule(new CloseBooking(id), id(id)))
                    .isInstanceOf(IllegalTransactionStateException.class)
                    .hasMessageContaining("'transactionManager'"));
    assertThat(tasks.find(CloseBooking.class, id)).isEmpty();
  }

  @Test
  @Tag("both-boots")
  void payloadsGoThroughTheApplicationsMapper() {
    long id = newId();
    tasks.schedule(new Remind(7, Instant.parse("2030-01-02T03:04:05Z")), id(id));
    assertThat(awaitState(tasks, Remind.class, id, QUARANTINED).lastFailure().orElseThrow())
        .contains("2030-01-02T03:04:05Z from {", "\"booking_id\":7");
  }

  @Test
  void whatAMethodReturnsIsItsResultAndGoesThroughTheApplicationsMapper() throws Exception {
    long id = newId();
    tasks.schedule(new Price(id, 2), id(id));
    assertThat(tasks.awaitResult(Price.class, id, Quote.class, HOUR)).contains(new Quote(id, "xx"));
    assertThat(tasks.result(Price.class, id, Map.class).orElseThrow().toString())
        .contains("booking_id=" + id);

    String none = tasks.schedule(new Price(id, 0)).id();
    assertThat(tasks.awaitResult(Price.class, none, Quote.class, HOUR)).isEmpty();
    tasks.schedule(new Print(id), id(id));
    assertThat(tasks.awaitResult(Print.class, id, Long.class, HOUR)).contains(id);
    assertThat(feesOf(id)).isEqualTo(3);
  }

  @Test
  void aResultThatIsTooLargeRollsTheWritesBackAndQuarantinesAtOnce() {
    long id = newId();
    tasks.schedule(new Price(id, 262_144), id(id));
    assertThatThrownBy(() -> tasks.awaitResult(Price.class, id, Quote.class, HOUR))
        .hasMessageContainingAll("is QUARANTINED", "the limit is 262144");
    assertThat(tasks.find(Price.class, id).orElseThrow().attempts()).isOne();
    assertThat(feesOf(id)).isZero();
  }

  @Test
  void aBatchReturnsOneResultForEachTask() throws Exception {
    long id = newId();
    transaction.executeWithoutResult(
        status -> {
          for (int letters : List.of(1, 0, 262_144, 2)) {
            tasks.schedule(new Count(id, letters), id(id + "/" + letters));
          }
        });
    assertThat(tasks.awaitResult(Count.class, id + "/1", String.class, HOUR)).contains("x");
    assertThat(tasks.awaitResult(Count.class, id + "/0", String.class, HOUR)).isEmpty();
    assertThat(tasks.awaitResult(Count.class, id + "/2", String.class, HOUR)).contains("xx");
    assertThatThrownBy(() -> tasks.awaitResult(Count.class, id + "/262144", String.class, HOUR))
        .hasMessageContaining("is QUARANTINED");
    assertThat(feesOf(id)).isEqualTo(3);
  }

  @Test
  void aTransactionCannotWaitForItsOwnTask() {
    transaction.executeWithoutResult(
        status -> {
          String id = tasks.schedule(new Print(newId())).id();
          assertThatThrownBy(() -> tasks.awaitResult(Print.class, id, Long.class, HOUR))
              .hasMessageContaining("commit first");
          status.setRollbackOnly();
        });
  }

  @Test
  void moreCallersCanWaitThanThePoolHasConnections() throws Exception {
    long id = newId();
    Callable<Optional<Long>> wait = () -> tasks.awaitResult(Print.class, id, Long.class, HOUR);
    List<FutureTask<Optional<Long>>> waits =
        Stream.generate(() -> new FutureTask<>(wait)).limit(25).toList();
    for (Thread thread : waits.stream().map(Thread.ofPlatform().daemon()::start).toList()) {
      await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    }
    tasks.schedule(new Print(id), id(id));
    for (FutureTask<Optional<Long>> one : waits) {
      assertThat(one.get()).contains(id);
    }
  }

  @Test
  void aRecordThatNamesAChannelNeedsNoHandler() {
    long id = newId();
    tasks.schedule(new TellHotel(id), id(id));
    awaitState(tasks, TellHotel.class, id, DONE);
    assertThat(Servers.hotel().all()).hasSize(1);
  }
}
