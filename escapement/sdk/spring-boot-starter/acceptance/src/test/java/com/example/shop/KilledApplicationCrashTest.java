package com.example.shop;

import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.newId;
import static com.example.shop.Shop.bookings;
import static com.example.shop.Shop.tasks;
import static com.example.shop.Shop.transaction;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.Servers;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.spring.InTransaction;
import io.escapement.spring.OnTask;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/** An application is killed with SIGKILL while its handlers have written, and is started again. */
class KilledApplicationCrashTest {

  @TaskKind(value = "killed.close", lease = "5s", backoff = "100ms", queue = "killed")
  record Close(long id) {}

  @TaskKind(value = "killed.batch", lease = "5s", backoff = "100ms", queue = "killed")
  record CloseMany(long id) {}

  @TaskKind(value = "killed.render", lease = "5s", backoff = "100ms", queue = "killed")
  record RenderSlowly(long id) {}

  @TaskKind("shop.killed-legacy")
  record CloseLegacy(long id) {}

  private static final String[] SETTINGS = {
    "--escapement.dispatcher.queues=killed", "--escapement.kafka.session.timeout.ms=6000"
  };

  static class Handlers implements TransactionalHandler {
    private final Fees service;
    private final BookingRepository repository;
    private final boolean hangs;

    Handlers(Fees service, BookingRepository repository, Environment environment) {
      this.service = service;
      this.repository = repository;
      this.hangs = environment.containsProperty("hang");
    }

    @OnTask
    void close(Close task) {
      repository.findById(task.id()).ifPresent(booking -> booking.closed = true);
      charge(task.id());
    }

    @OnTask
    void closeMany(List<CloseMany> batch) {
      batch.forEach(task -> charge(task.id()));
    }

    @OnTask
    InTransaction render(RenderSlowly task) {
      return () -> charge(task.id());
    }

    @Override
    public String kind() {
      return "shop.killed-legacy";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) {
      charge(Long.parseLong(task.text().replaceAll("\\D", "")));
      return HandlerResult.done(null);
    }

    private void charge(long id) {
      service.charge(id);
      repository.flush();
      if (hangs) {
        System.out.println("written " + id);
        new CompletableFuture<Void>().join();
      }
    }
  }

  /** The process that is killed. It also ends with the test's JVM. */
  static class Victim {
    public static void main(String[] arguments) throws IOException {
      SpringApplication.run(new Class<?>[] {Shop.Services.class, Handlers.class}, arguments);
      System.out.println("started");
      System.in.readAllBytes();
      Runtime.getRuntime().halt(1);
    }
  }

  @Test
  void eachFeeIsChargedOnceButTwiceByAPlainHandler() throws Exception {
    long single = newId();
    long batched = newId();
    long slow = newId();
    long paidFor = newId();
    long control = newId();
    Map<Long, Record> all =
        Map.of(
            single, new Close(single),
            batched, new CloseMany(batched),
            slow, new RenderSlowly(slow),
            paidFor, new Close(paidFor),
            control, new CloseLegacy(control));
    bookings.save(new Booking(paidFor));

    List<String> output = new CopyOnWriteArrayList<>();
    Process victim = startVictim(output);
    CompletableFuture<Cancellation> payment;
    try {
      await().untilAsserted(() -> assertThat(output).contains("started"));
      all.forEach((id, task) -> tasks.schedule(task, id(id)));
      List<String> written = all.keySet().stream().map(id -> "written " + id).toList();
      await().untilAsserted(() -> assertThat(output).containsAll(written));
      payment =
          CompletableFuture.supplyAsync(
              () ->
                  transaction.execute(
                      status -> {
                        bookings.findById(paidFor).orElseThrow().paid = true;
                        return tasks.cancel(Close.class, paidFor);
                      }));
      PaymentRaceTest.awaitBlocked("update booking");
    } finally {
      victim.destroyForcibly().waitFor();
    }
    assertThat(payment.join()).isEqualTo(Cancellation.CANCELLED);

    try (ConfigurableApplicationContext restarted =
        Servers.application(Shop.Services.class, Handlers.class).run(SETTINGS)) {
      Tasks again = restarted.getBean(Tasks.class);
      all.forEach(
          (id, task) -> awaitState(again, task.getClass(), id, id == paidFor ? CANCELLED : DONE));
    }
    assertThat(List.of(feesOf(single), feesOf(batched), feesOf(slow))).containsOnly(1);
    assertThat(feesOf(paidFor)).isZero();
    assertThat(bookings.findById(paidFor).orElseThrow()).matches(one -> one.paid && !one.closed);
    assertThat(feesOf(control)).isEqualTo(2);
  }

  private static Process startVictim(List<String> output) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:MetaspaceSize=256m",
                Victim.class.getName(),
                "--hang=true"));
    command.addAll(List.of(SETTINGS));
    Servers.properties().forEach((name, value) -> command.add("--" + name + "=" + value));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process victim = builder.start();
    Thread.ofPlatform().daemon().start(() -> victim.inputReader().lines().forEach(output::add));
    return victim;
  }
}
