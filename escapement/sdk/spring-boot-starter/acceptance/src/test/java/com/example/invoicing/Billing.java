package com.example.invoicing;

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

  private final Accounting accounting;

  Billing(Accounting accounting) {
    this.accounting = accounting;
  }

  @OnTask
  void bill(Bill task) {
    accounting.bill(task.customer());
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
  void pay(Pay task) {}
}
