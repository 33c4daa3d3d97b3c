package com.example.store;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import java.time.Instant;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;

@Entity
class Purchase {
  record Details(String customer, Instant placedAt) {}

  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  private Long id;

  @JdbcTypeCode(SqlTypes.JSON)
  private Details details;

  int confirmations;

  Purchase() {}

  Purchase(String customer) {
    details = new Details(customer, Instant.now());
  }

  long id() {
    return id;
  }

  Details details() {
    return details;
  }

  void confirm() {
    confirmations++;
  }
}
