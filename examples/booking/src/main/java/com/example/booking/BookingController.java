package com.example.booking;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@RestController
class BookingController {

  private final Bookings bookings;

  BookingController(Bookings bookings) {
    this.bookings = bookings;
  }

  @PostMapping("/bookings")
  long book(@RequestParam String guest) {
    return bookings.book(guest);
  }

  @PostMapping("/bookings/{id}/payment")
  void pay(@PathVariable long id) {
    if (!bookings.pay(id)) {
      throw new ResponseStatusException(HttpStatus.CONFLICT, "the booking is not open");
    }
  }

  @GetMapping("/bookings/{id}")
  String state(@PathVariable long id) {
    return bookings.state(id).name();
  }
}
