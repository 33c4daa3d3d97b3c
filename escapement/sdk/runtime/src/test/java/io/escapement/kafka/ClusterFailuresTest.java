package io.escapement.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFailuresTest {

  private final Config config = Config.defaults().with(Key.KAFKA_TIMEOUT, "1s");

  @Test
  void aTimeoutAfterConnectingNamesTheOperationAndIsAnOutage() {
    for (Exception cause :
        List.of(new TimeoutException("late"), new java.util.concurrent.TimeoutException())) {
      assertThat(new ClusterFailures(config).of("Create", "topic a.requests", cause))
          .hasMessageContaining("not answered Create on topic a.requests within 1000 ms")
          .hasMessageNotContaining("check the brokers, the network")
          .matches(Cluster::isOutage);
    }
  }

  @Test
  void aTimeoutWhileConnectingSaysThatNoBrokerAnsweredAndIsAnOutage() throws IOException {
    Config closed = config.with(Key.KAFKA_BOOTSTRAP_SERVERS, closedPort());
    assertThatThrownBy(() -> Cluster.connect(closed).close())
        .hasMessageContainingAll("no Kafka broker answered", "check the brokers, the network")
        .matches(Cluster::isOutage);
  }

  /** Config checks a login itself, unless it comes from a provider. */
  @Test
  void aMalformedLoginFromAConfigProviderIsNotQuoted(@TempDir Path directory) throws IOException {
    Path secrets =
        Files.writeString(
            directory.resolve("secrets"),
            "login=" + PlainLoginModule.class.getName() + " required password=open sesame;");
    Config provided =
        Config.of(
            Map.of(
                "kafka.bootstrap-servers",
                closedPort(),
                "kafka.security.protocol",
                "SASL_PLAINTEXT",
                "kafka.sasl.mechanism",
                "PLAIN",
                "kafka.config.providers",
                "file",
                "kafka.config.providers.file.class",
                FileConfigProvider.class.getName(),
                "kafka.sasl.jaas.config",
                "${file:" + secrets + ":login}"));
    assertThatThrownBy(() -> Cluster.connect(provided).close())
        .hasMessageNotContaining("sesame")
        .hasMessageContaining("kafka.sasl.jaas.config can't be parsed")
        .hasNoCause();
  }

  private static String closedPort() {
    return "127.0.0.1:" + TestPorts.free();
  }
}
