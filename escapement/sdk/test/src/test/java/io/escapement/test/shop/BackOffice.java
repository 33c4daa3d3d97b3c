package io.escapement.test.shop;

import io.escapement.api.Task;
import io.escapement.spring.OnTask;
import io.escapement.tasks.KeyMode;
import io.escapement.tasks.TaskKind;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The shop's handlers with schedules, limits and keys. They record their runs. */
class BackOffice {

  record Run(Record task, Instant at, @Nullable Instant occurrence) {}

  @TaskKind("shop.purge")
  record Purge() {}

  @TaskKind("shop.poll")
  record Poll() {}

  @TaskKind("shop.report")
  record Report(long account) {}

  @TaskKind(value = "shop.sms", concurrency = 2, rate = "1/1h")
  record Sms(int number) {}

  @TaskKind(
      value = "shop.debit",
      key = KeyMode.ORDERED,
      keyGroup = "account",
      backoff = "1h",
      maxBackoff = "1h",
      maxAttempts = 3)
  record Debit(String name, int failures) {}

  @TaskKind(value = "shop.credit", key = KeyMode.ORDERED, keyGroup = "account")
  record Credit(String name) {}

  @TaskKind(value = "shop.index", key = KeyMode.REPLACE, maxWait = "10h")
  record Index(int version) {}

  @TaskKind(value = "shop.refund", maxAttempts = 1)
  record Refund() {}

  private final List<Run> runs = new CopyOnWriteArrayList<>();
  private final Clock clock;

  BackOffice(Clock clock) {
    this.clock = clock;
  }

  List<Run> runs(Class<?>... types) {
    return runs.stream().filter(run -> List.of(types).contains(run.task().getClass())).toList();
  }

  void forget() {
    runs.clear();
  }

  @OnTask(cron = "${shop.purge}", zone = "Asia/Kolkata")
  void purge(Purge purge, Task task) {
    ran(purge, task);
  }

  @OnTask(every = "${shop.poll:-}")
  void poll(Poll poll, Task task) {
    ran(poll, task);
  }

  @OnTask
  void report(Report report, Task task) {
    ran(report, task);
  }

  @OnTask
  void sms(Sms sms, Task task) {
    ran(sms, task);
  }

  @OnTask
  void debit(Debit debit, Task task) {
    if (task.attempt() <= debit.failures()) {
      throw new IllegalStateException("the bank is closed");
    }
    ran(debit, task);
  }

  @OnTask
  void credit(Credit credit, Task task) {
    ran(credit, task);
  }

  @OnTask
  void index(Index index, Task task) {
    ran(index, task);
  }

  @OnTask
  void refund(Refund refund) {
    throw new IllegalStateException("the bank is closed");
  }

  private void ran(Record payload, Task task) {
    runs.add(new Run(payload, clock.instant(), task.occurrenceTime().orElse(null)));
  }
}
