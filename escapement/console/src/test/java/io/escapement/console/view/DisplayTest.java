package io.escapement.console.view;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DisplayTest {

  @Test
  void longTimesAreNotInMilliseconds() {
    assertThat(Display.millis(9_999)).isEqualTo("9,999 ms");
    assertThat(Display.millis(215_292)).isEqualTo("3 min");
  }
}
