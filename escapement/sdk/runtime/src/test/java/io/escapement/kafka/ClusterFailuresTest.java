package io.escapement.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.config.Config;
import io.escapement.config.Key;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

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
    Config closed;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      closed = config.with(Key.KAFKA_BOOTSTRAP_SERVERS, "127.0.0.1:" + socket.getLocalPort());
    }
    assertThatThrownBy(() -> Cluster.connect(closed).close())
        .hasMessageContainingAll("no Kafka broker answered", "check the brokers, the network")
        .matches(Cluster::isOutage);
  }
}
