package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {

  @Test
  void valuesAreRead() {
    assertThat(
            Json.tryParse(
                " {\"a\" : [1, -2.5e1, true, null, {}], \"b\\n\\u00e9\":\"\\\"ü\"}\n"
                    .getBytes(UTF_8)))
        .isEqualTo(Map.of("a", Arrays.asList(1L, -25.0, true, null, Map.of()), "b\né", "\"ü"));
    assertThat(Json.tryParse("[]".getBytes(UTF_8))).isEqualTo(List.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{",
        "{\"a\"}",
        "[1 2]",
        "[1,",
        "\"a",
        "tru",
        "1 2",
        "{a:1}",
        "\"\\u12\"",
        "-"
      })
  void whatIsNotJsonIsNull(String text) {
    assertThat(Json.tryParse(text.getBytes(UTF_8))).isNull();
  }

  @Test
  void theLargestIdsAreExact() {
    assertThat(Json.tryParse(("" + Long.MAX_VALUE).getBytes(UTF_8))).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void quotedTextIsReadBack() {
    String text = "\"\\\n\0é😀";
    assertThat(Json.tryParse(Json.quote(text).getBytes(UTF_8))).isEqualTo(text);
  }

  @Test
  void deepNestingIsNotRead() {
    assertThat(Json.tryParse("[".repeat(100_000).getBytes(UTF_8))).isNull();
  }
}
