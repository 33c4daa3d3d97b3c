package com.example.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.hibernate.annotations.DynamicUpdate;

/** Only changed columns are written, so that paying and closing can't hide each other. */
@Entity
@DynamicUpdate
class Booking {
  @Id long id;
  boolean paid;
  boolean closed;

  Booking() {}

  Booking(long id) {
    this.id = id;
  }
}
