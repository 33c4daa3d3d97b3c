package com.example.shop;

import static com.example.Servers.script;

import com.example.Servers;
import com.example.providers.Bank;
import com.example.providers.Mailer;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.spring.InTransaction;
import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** One application with JPA and Flyway for most tests. They say what its handlers do. */
final class Shop {

  @TaskKind(value = "booking.close", backoff = "100ms", maxAttempts = 3)
  record CloseBooking(long id) {}

  @TaskKind(value = "booking.shared", backoff = "1h")
  record Shared(long id) {}

  @TaskKind(value = "booking.batch", backoff = "1h")
  record Batched(long id) {}

  @TaskKind(value = "booking.render", backoff = "100ms")
  record Render(long id) {}

  @TaskKind(value = "booking.hurry", timeout = "3s", lease = "3s", maxAttempts = 1)
  record Hurry(long id) {}

  @TaskKind("booking.remind")
  record Remind(long bookingId, Instant sentAt) {}

  @TaskKind("booking.quote")
  record Price(long id, int letters) {}

  record Quote(long bookingId, String text) {}

  @TaskKind("booking.count")
  record Count(long id, int letters) {}

  @TaskKind("booking.print")
  record Print(long id) {}

  @TaskKind("shop.legacy")
  record Legacy(long id) {}

  @TaskKind(value = "booking.tell", channel = "hotel")
  record TellHotel(long id) {}

  @EnableAutoConfiguration
  @Import({Fees.class, Fees.Listener.class})
  static class Services {}

  static class Handlers {
    private final Fees fees;

    Handlers(Fees fees) {
      this.fees = fees;
    }

    @OnTask
    void close(CloseBooking task, Task attempt) throws Exception {
      script(task.id()).run(attempt);
    }

    /** Gives this bean a proxy, whose own fields are null. */
    @Transactional
    @OnTask(tasksPerTransaction = 50)
    void share(Shared task, Task attempt) throws Exception {
      fees.charge(task.id());
      script(task.id()).run(attempt);
    }

    @OnTask
    List<HandlerResult> batch(List<Batched> tasks, List<Task> attempts) {
      List<HandlerResult> results = new ArrayList<>();
      for (int i = 0; i < tasks.size(); i++) {
        fees.charge(tasks.get(i).id());
        try {
          script(tasks.get(i).id()).run(attempts.get(i));
          results.add(HandlerResult.done(null));
        } catch (Exception e) {
          results.add(HandlerResult.failed(e.getMessage()));
        }
      }
      return results;
    }

    @OnTask
    InTransaction render(Render task, Task attempt) throws Exception {
      script(task.id()).run(attempt);
      return () -> {
        fees.charge(task.id());
        if (attempt.attempt() == 1) {
          throw new Exception("the first attempt fails after its write");
        }
      };
    }

    @OnTask
    void hurry(Hurry task, Task attempt) throws Exception {
      script(task.id()).run(attempt);
    }

    @OnTask
    HandlerResult remind(Remind task, Task attempt) {
      return HandlerResult.poisoned(task.sentAt() + " from " + attempt.text());
    }

    @OnTask
    Quote price(Price task) {
      fees.charge(task.id());
      return task.letters() == 0 ? null : new Quote(task.id(), "x".repeat(task.letters()));
    }

    @OnTask
    List<String> count(List<Count> tasks) {
      tasks.forEach(task -> fees.charge(task.id()));
      return tasks.stream()
          .map(task -> task.letters() == 0 ? null : "x".repeat(task.letters()))
          .toList();
    }

    @OnTask
    InTransaction print(Print task) {
      return InTransaction.withResult(
          () -> {
            fees.charge(task.id());
            return task.id();
          });
    }
  }

  /** The negative control: Spring's transactions are not the task's. */
  static class LegacyHandler implements TransactionalHandler {
    @Override
    public String kind() {
      return "shop.legacy";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      script(Long.parseLong(task.text().replaceAll("\\D", ""))).run(task);
      return HandlerResult.done(null);
    }
  }

  static final ConfigurableApplicationContext CONTEXT =
      Servers.application(Services.class, Handlers.class, LegacyHandler.class)
          .sources(Mailer.class, Bank.class)
          .run(
              "--spring.datasource.hikari.maximum-pool-size=20",
              // Longer handlers must not be cut short by it.
              "--spring.transaction.default-timeout=25s",
              // Tests set the port of their mock.
              "--spring.mail.host=127.0.0.1",
              "--management.health.mail.enabled=false",
              "--escapement.channels.hotel.contract=idempotent",
              "--escapement.channels.hotel.url=" + Servers.hotel().messages());

  static final Tasks tasks = CONTEXT.getBean(Tasks.class);
  static final Fees fees = CONTEXT.getBean(Fees.class);
  static final BookingRepository bookings = CONTEXT.getBean(BookingRepository.class);
  static final TransactionTemplate transaction = CONTEXT.getBean(TransactionTemplate.class);

  private Shop() {}
}
