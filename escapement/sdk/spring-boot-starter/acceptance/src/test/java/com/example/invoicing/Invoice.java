package com.example.invoicing;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.hibernate.annotations.TenantId;

@Entity
class Invoice {
  @Id long id;
  @TenantId String tenant;
  long customer;

  Invoice() {}

  Invoice(long id, long customer) {
    this.id = id;
    this.customer = customer;
  }
}
