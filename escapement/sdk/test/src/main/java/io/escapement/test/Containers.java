package io.escapement.test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.lifecycle.Startables;

/**
 * Starts PostgreSQL and Kafka with Testcontainers, which removes them when this JVM ends. No other
 * class may use that optional dependency.
 */
final class Containers {

  private static final int POSTGRES_PORT = 5432;

  private Containers() {}

  /** Returns the settings with the servers' addresses. */
  static Map<String, String> start(boolean withKafka) {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      throw new IllegalStateException(
          "Testcontainers finds no Docker engine; start one, or use"
              + " -Descapement-test.servers=given");
    }
    GenericContainer<?> postgres =
        new GenericContainer<>("postgres:18")
            .withEnv("POSTGRES_DB", "escapement")
            // As on the embedded server, so that the same tests pass.
            .withEnv("POSTGRES_HOST_AUTH_METHOD", "trust")
            .withCommand("postgres -c wal_level=logical -c max_connections=200 -c fsync=off")
            .withExposedPorts(POSTGRES_PORT)
            // The image starts the server once more after it has created the database.
            .waitingFor(Wait.forLogMessage(".*ready to accept connections.*", 2));
    boolean local = DockerClientFactory.instance().dockerHostIpAddress().equals("localhost");
    if (local) {
      // Docker would publish the port, and its superuser, to the whole network.
      postgres.setPortBindings(List.of("127.0.0.1::" + POSTGRES_PORT));
    }
    Map<String, String> addresses = new HashMap<>();
    if (withKafka) {
      KafkaContainer kafka = new KafkaContainer("apache/kafka:4.4.0");
      Startables.deepStart(postgres, kafka).join();
      addresses.put(ServerChoice.KAFKA, kafka.getBootstrapServers());
    } else {
      postgres.start();
    }
    addresses.put(
        ServerChoice.LEDGER_URL,
        "jdbc:postgresql://%s:%s/escapement"
            .formatted(
                local ? "127.0.0.1" : postgres.getHost(), postgres.getMappedPort(POSTGRES_PORT)));
    return addresses;
  }
}
