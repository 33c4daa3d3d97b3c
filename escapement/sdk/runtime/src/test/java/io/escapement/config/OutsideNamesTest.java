package io.escapement.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Names and addresses that other programs make. */
class OutsideNamesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "PLAINTEXT://127.0.0.1:9092",
        "SASL_SSL://a:1, SASL_SSL://b_c:2",
        "[::1]:9092",
        "a:1,",
        " a:1 "
      })
  void brokersAreWrittenAsKafkasClientsAcceptThem(String brokers) {
    assertThat(Config.of(Map.of("kafka.bootstrap-servers", brokers)).kafkaClient())
        .containsEntry("bootstrap.servers", brokers.replaceAll(" |,$", ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", ",", "kafka", "a:1,b", "a:1;b:2 c", "a:65536", "a:99999999999", "a:1/path"})
  void otherBrokersAreRefused(String brokers) {
    assertThatThrownBy(() -> Config.of(Map.of("kafka.bootstrap-servers", brokers)))
        .hasMessageContainingAll("kafka.bootstrap-servers", "write host:port");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "VERSION",
        "KAFKA_VERSION",
        "IMAGE",
        "IMAGE_TAG",
        "GIT_COMMIT",
        "BUILD_NUMBER",
        "SHA256",
        "NAME",
        "DB_NAME",
        "ENV_JAVA_HOME",
        "KAFKA_ENV_LANG",
        "HOST",
        "DIR",
        "SERVER_PORT"
      })
  void variablesOfBuildsAndPlatformsAreIgnored(String name) {
    assertThat(withVariable(name).values()).isEqualTo(Config.defaults().values());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LEGDER_URL",
        "LEDGER_HOST",
        "LEDGER_USER_NAME",
        "CONSOLE_NAME",
        "DAT_DIR",
        "THREADS",
        "KAFKA_PORT_NUMBER"
      })
  void aMisspeltVariableIsRefused(String name) {
    assertThatThrownBy(() -> withVariable(name)).hasMessageContaining("unknown setting");
  }

  private static Config withVariable(String name) {
    return ConfigLoader.load(Optional.empty(), Map.of("ESCAPEMENT_" + name, "1"), List.of());
  }
}
