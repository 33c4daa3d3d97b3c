package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A record that Kafka refuses stops the relay, with an error that names the fix. The relay skips
 * nothing, backs off, and resumes when the cause is gone.
 */
@Tag("long")
class RelayRefusalKafkaTest {

  private static final AtomicInteger PREFIX = new AtomicInteger();
  private static final Map<String, String> AUTHORIZER =
      Map.of(
          "authorizer.class.name",
          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "allow.everyone.if.no.acl.found",
          "true");

  @TempDir static Path directory;
  private static EmbeddedBroker broker;
  private static Admin admin;

  private final List<AutoCloseable> open = new ArrayList<>();
  private TestLedger ledger;
  private TopicNames topics;
  private RelayConfig config;
  private OutboxWriter writer;
  private LoggedPauses pauses;

  @BeforeAll
  static void startBroker() {
    broker = EmbeddedBroker.start(directory, 0, AUTHORIZER);
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
  }

  @AfterAll
  static void stopBroker() {
    admin.close();
    broker.close();
  }

  @BeforeEach
  void prepare() throws Exception {
    ledger = TestLedger.create();
    topics = new TopicNames("refusal" + PREFIX.incrementAndGet());
    for (String topic :
        List.of(topics.receipts(), topics.outcomes(), topics.deadLetters(), topics.budgets())) {
      create(topic, Map.of());
    }
    create(topics.relayPosition(), Map.of("cleanup.policy", "compact"));
    RelayTuning d = RelayHarness.impatient();
    config =
        new RelayConfig(
            ledger.config(),
            Map.of("bootstrap.servers", broker.bootstrapServers()),
            topics,
            topics.prefix(),
            d);
    writer = new OutboxWriter(ledger, "w");
    open.add(writer);
    pauses = new LoggedPauses(topics.outcomes());
    open.add(pauses);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
    RelayHarness.dropSlot(ledger, config.slot());
    ledger.close();
  }

  @Test
  void aTopicThatItMayNotWriteIsNamedAndWaitedFor() throws Exception {
    EventReader reader = reader();
    Relay relay = relayOne(reader);
    AclBinding denied =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, topics.outcomes(), PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.DENY));
    create(denied);
    writeHeartbeats();
    writer.write(2);
    awaitError(relay, "denies Write on the topic '" + topics.outcomes() + "'", "ACL");
    keepsItsErrorAndBacksOff(relay);
    Awaitility.await().until(() -> relay.report().state().equals(ProcessReport.WAITING));
    admin.deleteAcls(List.of(denied.toFilter())).all().get();
    heals(relay, reader);

    int earlier = pauses.millis().size();
    create(denied);
    writer.write(1);
    Awaitility.await().until(() -> pauses.millis().size() > earlier);
    assertThat(pauses.millis().get(earlier))
        .as("the first pause after a recovery")
        .isLessThan(pauses.millis().get(earlier - 1));
  }

  @Test
  void aTopicThatIsDeletedIsNamedAndWaitedFor() throws Exception {
    EventReader before = reader();
    Relay relay = relayOne(before);
    admin.deleteTopics(List.of(topics.outcomes())).all().get();
    Awaitility.await().until(() -> !exists(topics.outcomes()));
    writeHeartbeats();
    int deleted = writer.committed().size();
    // If each event waited for its own timeout, the error would take ten minutes to appear.
    writer.write(200);
    awaitError(relay, "'" + topics.outcomes() + "' is missing", "escapement migrate");
    keepsItsErrorAndBacksOff(relay);
    create(topics.outcomes(), Map.of());
    EventReader reader = reader();
    reader.awaitAll(writer.committed().stream().skip(deleted).toList());
    reader.readToEnd();
    assertThat(reader.events()).hasSize(200);
    Awaitility.await().until(() -> relay.health().lastError() == null);
  }

  @Test
  void aDeniedTransactionalIdIsNamed() throws Exception {
    create(
        new AclBinding(
            new ResourcePattern(
                ResourceType.TRANSACTIONAL_ID, config.transactionalId(), PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.DENY)));
    Relay relay = RelayHarness.relay(config);
    open.add(relay);
    relay.start();
    awaitError(relay, "denies Write on the transactional id '" + config.transactionalId() + "'");
  }

  @Test
  void anIdleLeaderAndAStandbySayThatKafkaIsAwayUntilItIsBack() {
    EventReader reader = reader();
    Relay leader = relayOne(reader);
    Relay standby = RelayHarness.relay(config);
    open.add(standby);
    standby.start();
    // A broker that stops during a commit can lose a marker, and then copies are allowed.
    String id = config.transactionalId();
    Awaitility.await()
        .until(
            () -> admin.describeTransactions(List.of(id)).description(id).get().state(),
            TransactionState.COMPLETE_COMMIT::equals);
    broker.close();
    try {
      for (Relay relay : List.of(leader, standby)) {
        Awaitility.await()
            .untilAsserted(
                () -> {
                  ProcessReport report = relay.report();
                  assertThat(report.state()).isEqualTo(ProcessReport.WAITING);
                  assertThat(report.troubles().getFirst()).startsWith(ProcessReport.KAFKA_AWAY);
                });
      }
    } finally {
      broker = EmbeddedBroker.start(directory, broker.port(), AUTHORIZER);
    }
    writer.write(1);
    reader.awaitAll(writer.committed());
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(List.of(leader, standby))
                    .map(relay -> relay.report().state())
                    .containsExactlyInAnyOrder("LEADER", "STANDBY"));
    // A new leader checks what the broker has kept.
    leader.close();
    writer.write(1);
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.faults(writer)).isEmpty();
  }

  private Relay relayOne(EventReader reader) {
    Relay relay = RelayHarness.relay(config);
    open.add(relay);
    relay.start();
    for (int i = 0; i < 2; i++) {
      writer.write(1);
      reader.awaitAll(writer.committed());
    }
    return relay;
  }

  private void heals(Relay relay, EventReader reader) {
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.faults(writer)).isEmpty();
    Awaitility.await().until(() -> relay.health().lastError() == null);
  }

  /** Writes so many heartbeats that a retry commits some before it reaches the refused row. */
  private void writeHeartbeats() {
    ledger.execute(
        """
        do $$ begin
          for i in 1..3000 loop
            perform pg_logical_emit_message(true, 'escapement', 'heartbeat');
            set local synchronous_commit = off;
            commit;
          end loop;
        end $$
        """);
  }

  private void keepsItsErrorAndBacksOff(Relay relay) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .failFast(
            "the error is gone, but its cause is not", () -> relay.health().lastError() == null)
        .until(() -> pauses.millis().size() >= 3);
    assertThat(pauses.millis().subList(0, 3)).isSorted().doesNotHaveDuplicates();
  }

  private static void awaitError(Relay relay, String... words) {
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(Optional.ofNullable(relay.health().lastError()).orElse(""))
                    .contains(words));
  }

  private EventReader reader() {
    EventReader reader = new EventReader(broker.bootstrapServers(), List.of(topics.outcomes()));
    open.add(reader);
    return reader;
  }

  private static void create(String topic, Map<String, String> settings) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings))).all().get();
    Awaitility.await().until(() -> exists(topic));
  }

  private static void create(AclBinding acl) throws Exception {
    admin.createAcls(List.of(acl)).all().get();
    Awaitility.await().until(() -> !admin.describeAcls(acl.toFilter()).values().get().isEmpty());
  }

  private static boolean exists(String topic) throws Exception {
    try {
      admin.describeTopics(List.of(topic)).allTopicNames().get();
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return false;
      }
      throw e;
    }
  }
}
