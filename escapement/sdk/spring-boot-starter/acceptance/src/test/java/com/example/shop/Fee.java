package com.example.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import java.util.UUID;

/** Nothing prevents a second fee for a booking. It is inserted at the next flush. */
@Entity
class Fee {
  @Id @GeneratedValue UUID id;
  long bookingId;
  int cents;

  Fee() {}

  Fee(long bookingId, int cents) {
    this.bookingId = bookingId;
    this.cents = cents;
  }
}
