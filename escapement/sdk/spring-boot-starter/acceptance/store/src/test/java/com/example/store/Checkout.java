package com.example.store;

import static io.escapement.tasks.TaskOptions.id;

import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The code of docs/start/existing.md. */
@RestController
class Checkout {
  @TaskKind("purchase.confirm")
  record ConfirmPurchase(long id) {}

  @TaskKind(value = "purchase.ship", channel = "warehouse")
  record ShipPurchase(long id) {}

  @Autowired Purchases purchases;
  @Autowired Tasks tasks;

  @PostMapping("/checkout")
  @Transactional
  long checkout(String customer) {
    MDC.put("customer", customer);
    long id = purchases.save(new Purchase(customer)).id();
    tasks.schedule(new ConfirmPurchase(id), id(id));
    MDC.remove("customer");
    return id;
  }

  @OnTask
  void confirm(ConfirmPurchase task) {
    LoggerFactory.getLogger(Checkout.class).info("confirming for {}", MDC.get("customer"));
    purchases.findById(task.id()).orElseThrow().confirm();
    tasks.schedule(new ShipPurchase(task.id()), id(task.id()));
  }
}
