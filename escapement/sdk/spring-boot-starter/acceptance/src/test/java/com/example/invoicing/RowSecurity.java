package com.example.invoicing;

import static com.example.invoicing.Tenants.TENANT;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/** Tells PostgreSQL the tenant of each transaction, for requests and tasks alike. */
@Component
record RowSecurity(JdbcClient jdbc) implements TransactionExecutionListener {
  @Override
  public void afterBegin(TransactionExecution transaction, Throwable failure) {
    if (failure != null) {
      return;
    }
    try {
      jdbc.sql("select set_config('app.tenant', ?, true)").param(TENANT.get()).query().singleRow();
    } catch (RuntimeException e) {
      // After an exception, Spring would leave the transaction bound to the thread.
      transaction.setRollbackOnly();
    }
  }
}
