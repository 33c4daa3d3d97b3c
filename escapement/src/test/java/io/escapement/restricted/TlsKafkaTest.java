package io.escapement.restricted;

import static io.escapement.restricted.RestrictedBroker.createTopics;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
import io.escapement.kafka.Cluster;
import io.escapement.ledger.DocumentedAcls;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TestLedger;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Right and wrong settings for a port with TLS and SASL. */
@Tag("long")
class TlsKafkaTest {
  @TempDir private static Path scratch;
  private static TestCertificates tls;
  private static RestrictedBroker broker;

  @BeforeAll
  static void start() {
    tls = TestCertificates.create(scratch, "ip:127.0.0.1");
    broker = new RestrictedBroker(scratch.resolve("kafka"), tls, Map.of());
  }

  @AfterAll
  static void stop() {
    broker.close();
  }

  @Test
  void wrongSettingsForTlsAndSaslAreNamedWithoutThePassword() {
    try (Cluster right = Cluster.connect(Config.of(secure()))) {
      assertThat(right.brokers()).isOne();
    }
    String wrong = RestrictedBroker.login("u0", RestrictedBroker.PASSWORD + "-2");
    String protocol = "kafka.security.protocol";
    String servers = "kafka.bootstrap-servers";
    Map<String, String> untrusting = secure();
    untrusting.keySet().removeIf(name -> name.contains("truststore"));
    assertRefused(untrusting, "not from a trusted authority");
    assertRefused(secure(servers, "localhost:" + broker.tlsPort()), "for another host name");
    assertRefused(secure("kafka.sasl.jaas.config", wrong), "Invalid username or password");
    String mechanism = "kafka.sasl.mechanism";
    assertRefused(secure(mechanism, "GSSAPI"), mechanism + " is GSSAPI");
    assertRefused(secure(mechanism, "SCRAM-SHA-512", "kafka.timeout", "1s"), mechanism);
    String scram = wrong.replace("plain.Plain", "scram.Scram");
    assertRefused(
        secure(mechanism, "SCRAM-SHA-512", "kafka.sasl.jaas.config", scram),
        "enabled mechanisms are [PLAIN]");
    assertRefused(secure(protocol, "PLAINTEXT"), "port requires TLS");
    assertRefused(secure(protocol, "SASL_PLAINTEXT"), "port requires TLS");
    assertRefused(secure(servers, broker.saslServer(), "kafka.timeout", "1s"), "port has no TLS");
    assertRefused(
        secure(servers, broker.openServer(), protocol, "SASL_PLAINTEXT"), "does not expect SASL");
    assertRefused(
        secure("kafka.ssl.truststore.location", scratch.resolve("absent.pem").toString()),
        "absent.pem");
    assertThatThrownBy(
            () -> Cluster.connect(Config.of(secure(protocol, "SSL", "kafka.timeout", "1s"))))
        .hasMessageContaining("if it requires a login, set kafka.security.protocol=SASL_SSL");
  }

  @Test
  void recordsArePublishedOverTlsAndEachMissingRightIsNamed() throws Exception {
    String prefix = "records";
    createTopics(broker.superuser(prefix));
    broker
        .admin()
        .createTopics(
            List.of(
                new NewTopic("allowed", 1, (short) 1).configs(Map.of("cleanup.policy", "compact")),
                new NewTopic("denied", 1, (short) 1)))
        .all()
        .get();
    String user = broker.newUser();
    broker.grant(DocumentedAcls.of("dispatch", "User:" + user, prefix));
    broker.grant(DocumentedAcls.of("ingest", "User:" + user, prefix));
    TestLedger own = TestLedger.create();
    Config config =
        Config.of(
            secure(
                "kafka.sasl.jaas.config",
                RestrictedBroker.login(user, RestrictedBroker.PASSWORD),
                "topics.prefix",
                prefix,
                "ledger.url",
                own.config().url(),
                "ledger.user",
                own.config().user(),
                "dispatcher.sweep",
                "200ms",
                "dispatcher.outage-calls",
                "0"));
    String problems =
        "select detail || next_step from escapement.problems() where problem = 'NOT_PUBLISHED'";
    String states = "select state from escapement.requests order by event_id";
    try (Part ingest = new Assembly(config).startIngest();
        Part dispatcher = new Assembly(config).startDispatcher(List.of(), List.of())) {
      own.execute(
          """
          select escapement.define_kafka_channel('kafka', '{allowed, denied}');
          select escapement.define_kind('kafka', p_backoff_cap => '1 s');
          select escapement.publish('/t', '1', 'denied', 'v'), escapement.publish('/t', '2', 'allowed', 'no key'),
            escapement.publish('/t', '3', 'allowed', 'v', 'k')""");
      await().until(() -> own.column(problems).toString().contains("records-publisher-*"));
      assertThat(
              new Doctor(config)
                  .examine(EnumSet.of(AffectedPart.INGEST, AffectedPart.DISPATCHER))
                  .toString())
          .contains("records.delayed", "records.published", "records-publisher-*");

      broker.grant(DocumentedAcls.of("dispatch with a Kafka channel", "User:" + user, prefix));
      broker.grant(List.of(mayWrite(user, "allowed")));
      await().untilAsserted(() -> assertThat(own.column(states)).endsWith("FAILED", "DONE"));
      await()
          .until(() -> dispatcher.report().troubles().toString().contains("denied: Kafka denies"));
      broker.grant(List.of(mayWrite(user, "denied")));
      await().untilAsserted(() -> assertThat(own.column(states)).startsWith("DONE"));
      assertThat(ingest.report().troubles()).as("without the delayed topic").isEmpty();
    } finally {
      own.drop();
    }
  }

  private static AclBinding mayWrite(String user, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", AclOperation.WRITE, AclPermissionType.ALLOW));
  }

  private static void assertRefused(Map<String, String> settings, String cause) {
    Throwable failure = catchThrowable(() -> Cluster.connect(Config.of(settings)).close());
    assertThat(failure).hasMessageContaining(cause).hasMessageNotContaining("\n");
    assertThat(Cluster.isOutage(failure)).as("waits for: %s", cause).isFalse();
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString()).doesNotContain(RestrictedBroker.PASSWORD);
  }

  /** The right settings for the port with TLS, and names and values that replace them. */
  private static Map<String, String> secure(String... changes) {
    Map<String, String> settings = broker.settings("u0", "tls");
    settings.put("kafka.bootstrap-servers", "127.0.0.1:" + broker.tlsPort());
    settings.put("kafka.security.protocol", "SASL_SSL");
    settings.put("kafka.ssl.truststore.type", "PEM");
    settings.put("kafka.ssl.truststore.location", tls.authority().toString());
    for (int i = 0; i < changes.length; i += 2) {
      settings.put(changes[i], changes[i + 1]);
    }
    return settings;
  }
}
