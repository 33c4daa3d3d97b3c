package com.example.invoicing;

import com.example.Servers;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Service;

/** A secured service that knows nothing of tasks. */
@Service
@PreAuthorize("hasRole('BILLING')")
class Accounting {
  private final Invoices invoices;
  private final JdbcClient jdbc;

  Accounting(Invoices invoices, JdbcClient jdbc) {
    this.invoices = invoices;
    this.jdbc = jdbc;
  }

  /** Adds an invoice, and a note with how many invoices and notes were visible before. */
  void bill(long customer) {
    String seen =
        "%s saw %d invoices and %d notes"
            .formatted(
                login(),
                invoices.countByCustomer(customer),
                jdbc.sql("select count(*) from note where customer = ?")
                    .param(customer)
                    .query(Long.class)
                    .single());
    invoices.save(new Invoice(Servers.newId(), customer));
    jdbc.sql("insert into note (customer, text) values (?, ?)").params(customer, seen).update();
  }

  String login() {
    return SecurityContextHolder.getContext().getAuthentication().getName();
  }
}
