package com.example.booking;

import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;

@Entity
class Booking {

  enum State {
    OPEN,
    PAID,
    CLOSED
  }

  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  private Long id;

  private String guest;

  @Enumerated(EnumType.STRING)
  private State state = State.OPEN;

  protected Booking() {}

  Booking(String guest) {
    this.guest = guest;
  }

  long id() {
    return id;
  }

  State state() {
    return state;
  }

  void pay() {
    state = State.PAID;
  }

  void close() {
    state = State.CLOSED;
  }
}
