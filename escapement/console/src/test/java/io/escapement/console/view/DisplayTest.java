package io.escapement.console.view;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DisplayTest {

  @Test
  void longTimesAreNotInMilliseconds() {
    assertThat(Display.millis(9_999)).isEqualTo("10.0 s");
    assertThat(Display.millis(999)).isEqualTo("999 ms");
    assertThat(Display.millis(215_292)).isEqualTo("3 min");
  }

  @Test
  void intervalsAreInWords() {
    assertThat(Display.interval("1 day 01:30:00.5"))
        .isEqualTo("1 day 1 hour 30 minutes 0.5 seconds");
    assertThat(Display.period("00:01:00")).isEqualTo("minute");
    assertThat(Display.period("2 days")).isEqualTo("2 days");
  }
}
