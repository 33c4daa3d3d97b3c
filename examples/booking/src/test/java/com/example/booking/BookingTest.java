package com.example.booking;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.stub.StubCounts;
import io.escapement.test.EscapementExtension;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@DirtiesContext // ends its dispatcher, which would take the tasks of other tests
@SpringBootTest
class BookingTest {

  @RegisterExtension
  static final EscapementExtension escapement = EscapementExtension.withSql("/setup.sql");

  @Autowired private Bookings bookings;

  @DynamicPropertySource
  static void servers(DynamicPropertyRegistry properties) {
    properties.add("spring.datasource.url", escapement::jdbcUrl);
    properties.add("escapement.kafka.bootstrap-servers", escapement::bootstrapServers);
    properties.add("escapement.topics.prefix", escapement::topicsPrefix);
    properties.add("escapement.channels.hotel.url", () -> escapement.provider().messages());
  }

  @Test
  void anUnpaidBookingIsClosedAfterHalfAnHour() {
    long id = bookings.book("anna");
    escapement.advance(Duration.ofMinutes(29));
    assertThat(bookings.state(id)).isEqualTo("open");
    escapement.advance(Duration.ofMinutes(1));
    assertThat(bookings.state(id)).isEqualTo("closed");
  }

  @Test
  void aPaidBookingStays() {
    long id = bookings.book("ben");
    bookings.pay(id);
    escapement.advance(Duration.ofHours(1));
    assertThat(bookings.state(id)).isEqualTo("paid");
  }

  @Test
  void theHotelHearsOfAPaymentOnceEvenIfItsAnswerIsLost() {
    escapement.provider().defaultScript(List.of("accept-drop", "accept"), List.of());
    bookings.pay(bookings.book("carla"));
    escapement.advance(Duration.ofHours(1));
    assertThat(escapement.provider().all().values())
        .singleElement()
        .returns(2, StubCounts::calls)
        .returns(1, StubCounts::delivered);
  }

  @Test
  void healthAndMetricsShowTheDispatcher(
      @Autowired HealthEndpoint health, @Autowired MeterRegistry meters) {
    assertThat(health.healthForPath("escapement").getStatus()).isEqualTo(Status.UP);
    assertThat(meters.get("escapement.dispatcher.slots").gauge().value()).isPositive();
  }
}
