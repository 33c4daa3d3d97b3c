package io.escapement.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class EventDataTest {

  @Test
  void inBinaryModeTheDataIsTheValue() throws Exception {
    byte[] value = "{\"data\":1}".getBytes(UTF_8);
    assertThat(EventData.of("application/json", value).bytes()).isSameAs(value);
    assertThat(EventData.of(null, value).contentType()).isNull();
  }

  @Test
  void jsonDataIsCutOutOfTheEvent() throws Exception {
    String data = "{\"amount\":12500000.50, \"fee\":19.90,\"tokens\":1.234567890123456789}";
    assertThat(read("{\"data\": " + data + " ,\"id\":\"é\"}"))
        .isEqualTo("application/json " + data);
    assertThat(read("{\"data\":" + "7".repeat(1_200) + "}"))
        .isEqualTo("application/json " + "7".repeat(1_200));
    assertThat(read("{\"data\":null}")).isEqualTo("application/json null");
  }

  @Test
  void aStringIsJsonUnlessTheContentTypeSaysOtherwise() throws Exception {
    assertThat(read("{\"data\":\"room 12\"}")).isEqualTo("application/json \"room 12\"");
    assertThat(read("{\"data\":\"a\",\"datacontenttype\":\"\"}"))
        .isEqualTo("application/json \"a\"");
    assertThat(read("{\"data\":\"a\\n\",\"datacontenttype\":\"a/b+JSON;v=1\"}"))
        .isEqualTo("a/b+JSON;v=1 \"a\\n\"");
    assertThat(read("{\"data\":\"a\\n\",\"datacontenttype\":\"text/plain\"}"))
        .isEqualTo("text/plain a\n");
    assertThat(read("{\"data\":null,\"datacontenttype\":\"text/plain\"}")).isEqualTo("text/plain ");
  }

  @Test
  void binaryDataAndNoDataAreNotCalledJson() throws Exception {
    assertThat(read("{\"data_base64\":\"aGVsbG8=\"}")).isEqualTo("null hello");
    assertThat(read("{\"data_base64\":\"aGVsbG8\",\"data\":null}")).isEqualTo("null hello");
    assertThat(read("{\"id\":\"1\"}")).isEqualTo("null ");
  }

  @Test
  void whatIsNoEventIsRefusedWithTheCause() {
    assertThatThrownBy(() -> read("{\"a\":\"b"))
        .hasMessage("not well-formed JSON: it ends too early");
    assertThatThrownBy(() -> read("{\"a\":1,}"))
        .hasMessage("not well-formed JSON near character 8");
    assertThatThrownBy(() -> read("{\"data\":" + "[".repeat(1_000) + "]".repeat(1_000) + "}"))
        .hasMessage("JSON nested deeper than 1000 levels");
  }

  private static String read(String event) throws MalformedEventException {
    EventData data =
        EventData.of(JsonEvent.CONTENT_TYPE + "; charset=utf-8", event.getBytes(UTF_8));
    return data.contentType() + " " + new String(data.bytes(), UTF_8);
  }
}
