package com.example.invoicing;

import java.util.concurrent.Semaphore;
import io.escapement.tasks.Tasks;
import io.escapement.tasks.TaskOptions;
import io.escapement.api.SendResult;
import io.escapement.spring.ChannelContract;
import io.escapement.spring.OnSend;
import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;

/** The handlers. */
@Component
class Billing {

  @TaskKind("invoicing.bill")
  record Bill(long customer) {}

  @TaskKind("invoicing.bill-many")
  record BillMany(long customer) {}

  @TaskKind("invoicing.close")
  record CloseMonth(long customer) {}

  @TaskKind(value = "invoicing.rates", lease = "3s")
  record FetchRates() {}

  @TaskKind("invoicing.quote")
  record Quote(long customer) {}

  @TaskKind(value = "invoicing.charge", channel = "cards", formerNames = "invoicing.debit")
  record Charge(long customer) {}

  @TaskKind(value = "invoicing.remind", formerNames = "invoicing.dun")
  record Remind(long customer) {}

  record Card(String number, ZonedDateTime validFrom) {}

  @TaskKind("invoicing.envelope")
  record Envelope<T>(long customer, T body) {}

  sealed interface Payment {}

  record Transfer(String account) implements Payment {}

  @TaskKind("invoicing.pay")
  record Pay(Payment payment) {}

  /** What the handlers without writes have seen, by customer. */
  final Map<Long, Object> seen = new ConcurrentHashMap<>();

  final Semaphore ratesArrive = new Semaphore(0);

  private final Accounting accounting;
  private final Tasks tasks;

  Billing(Accounting accounting, Tasks tasks) {
    this.tasks = tasks;
    this.accounting = accounting;
  }

  @OnTask
  void bill(Bill task) {
    accounting.bill(task.customer());
  }

  @OnTask
  void close(CloseMonth task) {
    tasks.schedule(new Charge(task.customer()), TaskOptions.id(task.customer()));
  }

  @OnTask(acrossTenants = true)
  void billMany(List<BillMany> tasks) {
    tasks.forEach(task -> accounting.bill(task.customer()));
  }

  @OnTask
  long quote(Quote task) {
    return 2 * task.customer();
  }

  @OnSend(contract = ChannelContract.OPAQUE)
  SendResult charge(Charge task) {
    seen.put(task.customer(), accounting.login());
    return new SendResult.Accepted(null);
  }

  @OnTask
  void remind(Remind task) {
    seen.put(task.customer(), task);
  }

  @OnTask
  void open(Envelope<Card> task) {
    seen.put(task.customer(), task.body().validFrom());
  }

  @OnTask
  void fetch(FetchRates task) {
    // Like the read of a socket without a timeout, it ignores the interrupt.
    ratesArrive.acquireUninterruptibly();
  }

  @OnTask
  void pay(Pay task) {}
}
