package io.escapement.dispatcher.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.apache.hc.core5.http.message.BasicHttpResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetryAfterTest {

  private static final String NOON = "Sun, 06 Nov 2033 12:00:00 GMT";
  private static final Instant CLAIMED_AT = Instant.parse("2033-11-06T12:01:00Z");

  @Test
  void secondsAreSeconds() {
    assertThat(parse("120", NOON)).isEqualTo(Duration.ofMinutes(2));
    assertThat(parse("0", NOON)).isEqualTo(Duration.ZERO);
    assertThat(parse("20.0", NOON)).isEqualTo(Duration.ofSeconds(20));
    assertThat(parse("1.1", null)).isEqualTo(Duration.ofMillis(1_100));
    assertThat(parse("99999999999", NOON)).isEqualTo(Duration.ofDays(7));
    assertThat(parse("9".repeat(400), NOON)).isEqualTo(Duration.ofDays(7));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Sun, 06 Nov 2033 12:01:30 GMT",
        "Sunday, 06-Nov-33 12:01:30 GMT",
        "Sun Nov  6 12:01:30 2033",
        "2033-11-06T13:01:30+01:00",
        "2014891290"
      })
  void aDateCountsFromTheResponsesOwnOrElseFromTheClaim(String date) {
    assertThat(parse(date, NOON)).isEqualTo(Duration.ofSeconds(90));
    assertThat(parse(date, null)).isEqualTo(Duration.ofSeconds(30));
    assertThat(parse(date, "today")).isEqualTo(Duration.ofSeconds(30));
  }

  @Test
  void whatIsPastOrCannotBeReadAsksForNothing() {
    assertThat(parse("Sun, 06 Nov 2033 11:00:00 GMT", NOON)).isNull();
    assertThat(parse("soon", NOON)).isNull();
    assertThat(parse("-5", NOON)).isNull();
    assertThat(parse("", NOON)).isNull();
    assertThat(parse(null, NOON)).isNull();
  }

  private static @Nullable Duration parse(@Nullable String retryAfter, @Nullable String date) {
    BasicHttpResponse response = new BasicHttpResponse(503);
    if (retryAfter != null) {
      response.addHeader("Retry-After", retryAfter);
    }
    if (date != null) {
      response.addHeader("Date", date);
    }
    return RetryAfter.of(response, CLAIMED_AT);
  }
}
