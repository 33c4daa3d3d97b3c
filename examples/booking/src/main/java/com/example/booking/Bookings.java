package com.example.booking;

import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofMinutes;

import io.escapement.spring.OnTask;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class Bookings {

  @TaskKind("booking.close")
  record CloseBooking(long id) {}

  @TaskKind(value = "booking.tell", channel = "hotel")
  record TellHotel(long id) {}

  @TaskKind("booking.purge")
  record PurgeBookings() {}

  private final BookingRepository repository;
  private final Tasks tasks;

  Bookings(BookingRepository repository, Tasks tasks) {
    this.repository = repository;
    this.tasks = tasks;
  }

  @Transactional
  long book(String guest) {
    long id = repository.save(new Booking(guest)).id();
    tasks.schedule(new CloseBooking(id), id(id).in(ofMinutes(30)));
    return id;
  }

  @Transactional
  boolean pay(long id) {
    if (tasks.cancel(CloseBooking.class, id) != Cancellation.CANCELLED) {
      return false; // the booking is closed
    }
    repository.findById(id).orElseThrow().pay();
    tasks.schedule(new TellHotel(id), id(id));
    return true;
  }

  @OnTask
  void close(CloseBooking task) {
    repository.findById(task.id()).orElseThrow().close();
  }

  @OnTask(cron = "30 2 * * *", zone = "Europe/Berlin")
  void purge(PurgeBookings task) {
    repository.deleteByState(Booking.State.CLOSED);
  }

  Booking.State state(long id) {
    return repository.findById(id).orElseThrow().state();
  }
}
