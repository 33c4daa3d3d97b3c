package io.escapement.boot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PropertyNamesTest {

  /** A {@code +} stands where the prefix belongs. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "+ledger.user, +ledger.password: rejected; or set +ingest.commands=false",
        "create it (or correct +topics.prefix), and reduce +ledger.pool.",
        "set +kafka.security.protocol=SSL and the +kafka.sasl settings",
        "unknown setting +kafka.lingr.ms (set by the application); did you mean +kafka.linger.ms?",
        "escapement.dispatcher.threads and spring.kafka.ssl.bundle",
        "no broker at kafka.internal:9092 or kafka.ssl.example.com:9093",
        "kind ingest.batch, ledger.close, ledger.pool-check, ingest.batch.records"
      })
  void onlySettingsGetThePrefixAndOnlyOnce(String marked) {
    String expected = marked.replace("+", "escapement.");

    assertThat(PropertyNames.in(marked.replace("+", ""))).isEqualTo(expected);
    assertThat(PropertyNames.in(expected)).isEqualTo(expected);
  }
}
