package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientPasswordsTest {

  private final ClientConfig config =
      ClientConfig.of(
          Map.of(
              "bootstrap.servers", "127.0.0.1:1",
              "security.protocol", "SASL_PLAINTEXT",
              "sasl.mechanism", "PLAIN",
              "sasl.jaas.config",
                  "org.apache.kafka.common.security.plain.PlainLoginModule required"
                      + " username=me password=open sesame;"));

  @Test
  void aLoginThatCannotBeParsedIsNotQuoted() {
    assertThatThrownBy(() -> EscapementClient.create(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("sasl.jaas.config can't be parsed")
        .hasMessageNotContaining("sesame")
        .hasNoCause();
  }

  @Test
  void theSettingsPrintNoValuesOfKafkas() {
    assertThat(config.toString()).contains("sasl.jaas.config").doesNotContain("sesame");
  }
}
