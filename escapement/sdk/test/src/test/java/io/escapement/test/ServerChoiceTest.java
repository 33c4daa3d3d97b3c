package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Properties;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerChoiceTest {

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
        .isThrownBy(() -> ServerChoice.of(properties))
        .withMessageContaining(fix);
  }
}
