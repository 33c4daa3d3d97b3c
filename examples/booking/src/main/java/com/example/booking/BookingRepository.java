package com.example.booking;

import org.springframework.data.repository.CrudRepository;

interface BookingRepository extends CrudRepository<Booking, Long> {

  void deleteByState(Booking.State state);
}
