package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.TestPorts;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.IngestLedger;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What is wrong with the configuration is one line that names the setting and the cure. */
@Tag("long")
class IngestStartKafkaTest {

  private final IngestFixture fixture = new IngestFixture(1);
  private final IngestLedger ledger = fixture.database().ingest();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void noBroker() {
    int port = TestPorts.free();
    Map<String, Object> kafka = Map.of("bootstrap.servers", "127.0.0.1:" + port);
    IngestConfig impatient =
        new IngestConfig(fixture.group(), 100, Set.of(), Duration.ofSeconds(1));
    refused(kafka, fixture.topics().prefix(), impatient)
        .hasMessageContaining("kafka.bootstrap-servers is '127.0.0.1:" + port + "'")
        .hasMessageContaining("start Kafka there or correct the setting");
  }

  @Test
  void noHost() {
    refused(Map.of("bootstrap.servers", "no.such.host.invalid:9092"), fixture.topics().prefix())
        .hasMessageContaining("kafka: ")
        .hasMessageContaining("bootstrap.servers");
  }

  @Test
  void noTopic() {
    refused(fixture.kafka(), "missing")
        .hasMessageContaining("topics.prefix")
        .hasMessageContaining("'missing.requests'")
        .hasMessageContaining("create it with 'escapement migrate', or correct the prefix");
  }

  @Test
  void notASetting() {
    Map<String, Object> kafka = fixture.kafka();
    kafka.put("session.timeout.ms", "soon");
    refused(kafka, fixture.topics().prefix()).hasMessageContaining("session.timeout.ms");
  }

  @Test
  void whatIngestsPromisesDependOnCannotBeSet() {
    Map<String, Object> kafka = fixture.kafka();
    kafka.put("enable.auto.commit", true);
    kafka.put("auto.offset.reset", "latest");
    kafka.put("isolation.level", "read_uncommitted");
    fixture.produce(0, fixture.requests(0, 3));
    IngestAssembly ingest = fixture.ingest(kafka, ConsumerHooks.NONE);
    await().until(() -> ingest.health().decided() == 3);
  }

  @Test
  void theNewerGroupProtocolDoesAsWell() {
    fixture.produce(0, fixture.requests(0, 3));
    IngestAssembly ingest =
        fixture.ingest(
            Map.of("bootstrap.servers", IngestFixture.bootstrap(), "group.protocol", "consumer"),
            ConsumerHooks.NONE);
    await().until(() -> ingest.health().decided() == 3);
    assertThat(ingest.health().failures()).isZero();
  }

  private AbstractThrowableAssert<?, ? extends Throwable> refused(
      Map<String, Object> kafka, String prefix) {
    return refused(kafka, prefix, fixture.config());
  }

  private AbstractThrowableAssert<?, ? extends Throwable> refused(
      Map<String, Object> kafka, String prefix, IngestConfig config) {
    return assertThatThrownBy(
            () -> new IngestAssembly(ledger, kafka, new TopicNames(prefix), config).start())
        .isInstanceOf(IngestException.class)
        .satisfies(e -> assertThat(e.getMessage()).doesNotContain("\n"));
  }
}
