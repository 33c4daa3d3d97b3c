package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A task that was stored before its record was changed, as in docs/guides/tasks.md. */
class ChangedRecordsTest {
  private static final byte[] STORED = "{\"id\":7,\"line\":{\"sku\":\"a\"}}".getBytes(UTF_8);

  record Line(String sku, int count) {}

  record Added(long id, Line line, boolean gift, double price, String note) {}

  record Renamed(@JsonAlias("id") long order) {}

  record Required(long id, @JsonProperty(required = true) boolean gift) {}

  static List<PayloadCodec> codecs() {
    return List.of(
        new Jackson2Codec(),
        new Jackson3Codec(),
        new Jackson2Codec(
            new ObjectMapper()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void addedComponentsGetTheirDefaultsUnlessTheyAreRequired(PayloadCodec codec) throws IOException {
    assertThat(codec.read(STORED, Added.class))
        .isEqualTo(new Added(7, new Line("a", 0), false, 0, null));
    assertThatException()
        .isThrownBy(() -> codec.read(STORED, Required.class))
        .withMessageContaining("gift");
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aComponentCanBeRemovedOrRenamedWithAnAlias(PayloadCodec codec) throws IOException {
    assertThat(codec.read(STORED, Renamed.class)).isEqualTo(new Renamed(7));
  }
}
