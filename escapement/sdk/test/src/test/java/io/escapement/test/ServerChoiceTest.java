package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerChoiceTest {

  @Test
  void aSystemPropertyOverridesWhetherTheApplicationWantsKafka() {
    Properties properties = new Properties();
    properties.setProperty("escapement-test.servers", "given");
    properties.setProperty("escapement-test.ledger.url", "x");
    assertThat(ServerChoice.of(properties, false).hasKafka()).as("needs no broker").isFalse();
    properties.setProperty("escapement-test.kafka.bootstrap-servers", "x");
    properties.setProperty("escapement-test.kafka.enabled", "true");
    assertThat(ServerChoice.of(properties, false).hasKafka()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "servers=docker | use embedded, containers or given",
        "servers=given | add -Descapement-test.ledger.url",
        "servers=given ledger.url=x | add -Descapement-test.kafka.bootstrap-servers",
        "ledger.url=x | use -Descapement-test.servers=given",
        "servers=containers ledger.user=x | escapement-test.ledger.user is only for given servers"
      })
  void anUnclearChoiceIsRefusedWithTheFix(String assignments, String fix) {
    Properties properties = new Properties();
    for (String assignment : assignments.split(" ", -1)) {
      String[] sides = assignment.split("=", 2);
      properties.setProperty("escapement-test." + sides[0], sides[1]);
    }

    assertThatIllegalStateException()
        .isThrownBy(() -> ServerChoice.of(properties, true))
        .withMessageContaining(fix);
  }
}
