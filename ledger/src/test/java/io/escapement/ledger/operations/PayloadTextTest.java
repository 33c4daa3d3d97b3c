package io.escapement.ledger.operations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class PayloadTextTest {

  private static String formatted(String text) {
    return PayloadText.of(text.getBytes(UTF_8)).formatted();
  }

  @Test
  void jsonIsIndentedAndItsValuesStay() {
    assertThat(formatted("{\"a\":1.10,\"a\" : [\"\\\\\",\"x, \\\"{y}\"],\"b\":{}}"))
        .isEqualTo(
            """
            {
              "a": 1.10,
              "a": [
                "\\\\",
                "x, \\"{y}"
              ],
              "b": {}
            }""");
  }

  @Test
  void otherPayloadsAreReadable() {
    assertThat(formatted("a, b\n c")).isEqualTo("a, b\n c");
    assertThat(formatted("[WARN] disk is full")).isEqualTo("[WARN] disk is full");
    assertThat(PayloadText.of(new byte[] {-1, 0, 65}).formatted()).isEqualTo("ff 00 41\n");
    PayloadText cut =
        PayloadText.of(Arrays.copyOf(("a" + "é".repeat(9_000)).getBytes(UTF_8), 16_384));
    assertThat(cut.cut()).isTrue();
    assertThat(cut.formatted()).startsWith("aéé");
  }
}
