package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.Servers;
import io.escapement.config.Config;
import io.escapement.config.Key;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.util.ClassUtils;

/** Settings that only Boot's own beans know. Their packages differ between Boot 3.5 and 4. */
@Tag("both-boots")
class BootSettingsTest {

  @Test
  void theDatabaseOfAnotherPoolAndAJaasLoginCarryOver() {
    Map<String, Object> servers = Servers.properties();
    new ApplicationContextRunner()
        .withConfiguration(autoConfigurations("Escapement|DataSource|Kafka"))
        .withPropertyValues(
            servers.keySet().stream()
                .map(key -> key + "=" + servers.get(key))
                .toArray(String[]::new))
        .withPropertyValues(
            "spring.datasource.type=" + SimpleDriverDataSource.class.getName(),
            "spring.datasource.username=shop",
            "spring.datasource.password=shop",
            "spring.kafka.jaas.enabled=true",
            "spring.kafka.jaas.options.username=billing")
        .run(
            context -> {
              Config config = context.getBean(Config.class);
              assertThat(config.text(Key.LEDGER_URL)).isEqualTo(Servers.url());
              assertThat(config.text(Key.LEDGER_USER)).isEqualTo("shop");
              assertThat(config.kafkaClient().get("sasl.jaas.config")).contains("\"billing\"");
            });
  }

  private static AutoConfigurations autoConfigurations(String names) {
    return AutoConfigurations.of(
        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
            .filter(name -> name.matches(".*\\.(" + names + ")AutoConfiguration"))
            .map(name -> ClassUtils.resolveClassName(name, null))
            .toArray(Class<?>[]::new));
  }
}
