package com.example.invoicing;

import com.example.Servers;
import static io.escapement.tasks.TaskOptions.id;

import com.example.invoicing.Billing.Quote;
import io.escapement.tasks.Tasks;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A web application with two tenants, a secured service, and the defaults of Boot and JPA. */
@SpringBootApplication
@EnableMethodSecurity
@RestController
class Invoicing {

  /** Requests wait here with their connections, until they hold all of the pool's. */
  static volatile CountDownLatch poolIsEmpty = new CountDownLatch(0);

  @Autowired Invoices invoices;
  @Autowired Tasks tasks;
  @Autowired TransactionTemplate transaction;

  @Bean
  static UserDetailsService users() {
    return name -> User.withUsername(name).password("{noop}secret").build();
  }

  @GetMapping("/quote")
  long quote(long customer) throws Exception {
    transaction.executeWithoutResult(
        status -> {
          var _ = invoices.findById(customer);
          tasks.schedule(new Quote(customer), id(customer));
        });
    awaitEmptyPool();
    long price =
        tasks.awaitResult(Quote.class, customer, Long.class, Duration.ofMinutes(1)).orElseThrow();
    // The request's entity manager still works.
    return price + invoices.countByCustomer(customer);
  }

  @GetMapping("/order")
  String order(long customer) {
    var _ = invoices.findById(customer);
    awaitEmptyPool();
    tasks.schedule(new Quote(customer), id(customer));
    return tasks.find(Quote.class, customer).orElseThrow().id();
  }

  static void awaitEmptyPool() {
    poolIsEmpty.countDown();
    Servers.await().until(() -> poolIsEmpty.getCount() == 0);
  }
}
