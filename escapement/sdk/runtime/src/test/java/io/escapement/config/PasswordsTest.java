package io.escapement.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUrl;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings that contain a password, which always begins with "hunter". */
class PasswordsTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql://me:hunter2@db:5432/x",
        "jdbc:postgresql://me:hunter?2@db/x",
        "jdbc:postgresql://me:hunter/2@db/x",
        "jdbc:postgresql:me:hunter2@db/x",
        "postgres://me:hunter2@db/x",
        "me:hunter2@db/x",
        "host=db password=hunter2",
        "jdbc:mysql://db/x?password=hunter2",
        "jdbc:postgresql://db?password=hunter2",
        "jdbc:postgresql://db/x/y?password=hunter2",
        "jdbc:postgresql://db:port/x?sslpassword=hunter2",
        "jdbc:postgresql://db/x&password=hunter2",
        "jdbc:postgresql://db/x;Password=hunter2",
        "jdbc:postgresql://db/x?sslmode=require;password=hunter2",
        "jdbc:postgresql://db/x?user=me?password=hunter2",
        "jdbc:postgresql://db/x?password=100%hunter",
        "jdbc:aws-wrapper:postgresql://db/x?password=hunter2"
      })
  void aUrlThatCannotBeUsedIsRefusedWithoutItsPassword(String url) {
    for (String key : List.of("ledger.url", "ledger.direct-url")) {
      assertThat(trace(catchThrowable(() -> Config.of(Map.of(key, url)))))
          .contains("ConfigException: " + key + " is '")
          .doesNotContain("hunter");
    }
    assertThat(trace(catchThrowable(() -> LedgerConfig.of(url, "me", ""))))
        .doesNotContain("hunter");
  }

  @Test
  void validSettingsAreShownWithoutPasswordsAndUsedWithThem() {
    String url =
        "jdbc:postgresql://a,[::1]:5433/x?user=me@corp&password=hunter%262&sslpassword=hunter3";
    Config config = Config.of(Map.of("ledger.url", url, "ledger.direct-url", url));
    assertThat(config + " " + config.ledger() + " " + config.directLedger())
        .contains("ledger.url=jdbc:postgresql://a,[::1]:5433/x ")
        .doesNotContain("hunter");
    LedgerUrl direct = LedgerUrl.of(config.directLedger().url());
    assertThat(direct.setting()).isEqualTo("ledger.direct-url");
    assertThat(direct.withoutSecrets()).contains("user=me@corp").doesNotContain("hunter");
    assertThat(direct.secrets())
        .isEqualTo(Map.of("password", "hunter&2", "sslpassword", "hunter3"));
  }

  @Test
  void theWrappersUrlNeedsItsJar() {
    assertThatThrownBy(() -> Config.of(Map.of("ledger.url", "jdbc:aws-wrapper:postgresql://db/x")))
        .hasMessageContaining("software.amazon.jdbc:aws-advanced-jdbc-wrapper on the class path");
  }

  @ParameterizedTest
  @ValueSource(strings = {"password=my hunter2;", "password=\"my\"hunter2\";", "hunter2;"})
  void aMalformedJaasLineIsRefusedWithoutItsPassword(String end) {
    String start = "org.apache.kafka.common.security.plain.PlainLoginModule required username=me ";
    assertThat(trace(catchThrowable(() -> withJaas(start + end))))
        .contains("ConfigException: kafka.sasl.jaas.config")
        .doesNotContain("hunter");
    assertThat(withJaas(start + "password=\"my hunter2\";").toString()).doesNotContain("hunter");
  }

  private static Config withJaas(String line) {
    return Config.of(Map.of("kafka.security.protocol", "SASL_SSL", "kafka.sasl.jaas.config", line));
  }

  private static String trace(Throwable failure) {
    assertThat(failure).isNotNull();
    StringWriter text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    return text.toString();
  }
}
