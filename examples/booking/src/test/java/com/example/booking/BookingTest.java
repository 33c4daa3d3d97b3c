package com.example.booking;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.booking.Booking.State;
import io.escapement.embedded.stub.StubCounts;
import io.escapement.test.EscapementTest;
import io.escapement.test.TestEscapement;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;

@EscapementTest(sql = "/channels.sql", stubChannels = "hotel")
class BookingTest {

  @Autowired TestEscapement escapement;
  @Autowired Bookings bookings;

  @Test
  void anUnpaidBookingIsClosedAfterHalfAnHour() {
    long id = bookings.book("anna");
    escapement.advance(ofMinutes(29));
    assertThat(bookings.state(id)).isEqualTo(State.OPEN);
    escapement.advance(ofMinutes(1));
    assertThat(bookings.state(id)).isEqualTo(State.CLOSED);
    assertThat(bookings.pay(id)).isFalse();
  }

  @Test
  void aPaidBookingStays() {
    long id = bookings.book("ben");
    assertThat(bookings.pay(id)).isTrue();
    escapement.advance(ofHours(1));
    assertThat(bookings.state(id)).isEqualTo(State.PAID);
  }

  @Test
  void closedBookingsAreDeletedAtNight(@Autowired BookingRepository repository) {
    long unpaid = bookings.book("dora");
    long paid = bookings.book("emil");
    bookings.pay(paid);
    escapement.advance(ofDays(2));
    assertThat(repository.existsById(unpaid)).isFalse();
    assertThat(repository.existsById(paid)).isTrue();
  }

  @Test
  void theHotelHearsOfAPaymentOnceEvenIfItsAnswerIsLost() {
    escapement.provider().defaultScript(List.of("accept-drop", "accept"), List.of());
    bookings.pay(bookings.book("carla"));
    escapement.advance(ofHours(1));
    assertThat(escapement.provider().all().values())
        .singleElement()
        .returns(2, StubCounts::calls)
        .returns(1, StubCounts::delivered);
  }

  @Test
  void healthAndMetricsShowTheDispatcher(
      @Autowired HealthEndpoint health, @Autowired MeterRegistry meters) {
    assertThat(health.healthForPath("escapement").getStatus()).isEqualTo(Status.UP);
    assertThat(meters.get("escapement.dispatcher.slots").tag("queue", "shop").gauges()).hasSize(1);
  }
}
