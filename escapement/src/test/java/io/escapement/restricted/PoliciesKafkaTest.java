package io.escapement.restricted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.TopicPlan;
import io.escapement.kafka.Topics;
import io.escapement.ledger.DocumentedAcls;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TopicNames;
import io.escapement.views.Views;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Topics and views on a broker with the policies of managed services. It has the defaults of a
 * cluster of three, which it can't meet alone, so a topic that gets them is refused.
 */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PoliciesKafkaTest {

  @TempDir private static Path scratch;
  private static RestrictedBroker broker;

  @BeforeAll
  static void start() {
    broker =
        new RestrictedBroker(
            scratch, null, Map.of("default.replication.factor", "3", "min.insync.replicas", "2"));
  }

  @AfterAll
  static void stop() {
    broker.close();
  }

  @Test
  void topicsGetTheBrokersReplicationUnlessOneIsSet() throws Exception {
    assertThatThrownBy(() -> create(broker.superuser("open"), 1_024))
        .hasMessageContainingAll("default number of replicas", "factor of 3", "topics.replication");

    try (Warnings warnings = new Warnings("io.escapement.kafka")) {
      migrate("open");
      assertThat(warnings.about("get min.insync.replicas=1")).isNotEmpty();
    }
    assertThat(settings("open.budgets"))
        .containsEntry("min.insync.replicas", "1")
        .containsEntry("segment.bytes", "16777216");
  }

  @Test
  void refusedTuningIsLeftOutAndNamed() throws Exception {
    try (Warnings warnings = new Warnings("io.escapement.kafka")) {
      migrate("confluent");
      assertThat(settings("confluent.budgets"))
          .containsEntry("cleanup.policy", "compact,delete")
          .containsEntry("retention.ms", "86400000")
          .containsKeys("segment.ms", "min.cleanable.dirty.ratio")
          .doesNotContainKeys("segment.bytes", "compression.type");
      assertThat(warnings.about("confluent.budgets"))
          .singleElement()
          .asString()
          .contains("without compression.type=producer, segment.bytes=16777216,");
      assertThat(warnings.about("confluent.dispatch")).isEmpty();

      migrate("serverless1");
      assertThat(settings("serverless1.relay-position"))
          .isEqualTo(Map.of("cleanup.policy", "compact"));
      assertThat(settings("serverless1.requests"))
          .containsEntry("compression.type", "uncompressed");
      assertThat(warnings.about("serverless1.dispatch.default"))
          .singleElement()
          .asString()
          .contains("segment.ms");
    }
  }

  @Test
  void aRequiredSettingIsNeverLeftOut() throws Exception {
    Config config = broker.superuser("serverless2").with(Key.TOPICS_REPLICATION, "1");
    assertThatThrownBy(() -> create(config, 8 << 20))
        .hasMessageContainingAll("serverless2.requests", "max.message.bytes=", "at most 8 MiB");
    assertThat(broker.admin().listTopics().names().get())
        .noneMatch(topic -> topic.startsWith("serverless2"));
  }

  @Test
  void theViewsTopicsInTheCodeAndTheDocsAreThoseThatKafkaStreamsCreates() throws Exception {
    Config config = migrate("streams");
    broker
        .admin()
        .createPartitions(Map.of("streams.outcomes", NewPartitions.increaseTo(2)))
        .all()
        .get();
    await().until(() -> partitions("streams.outcomes") == 2);
    try (Views views = new Views(config.kafkaClient(), config.topics(), 0, 1)) {
      views.start();
      await().until(() -> views.report().state().equals("RUNNING"));
    }

    List<TopicPlan> plans = TopicPlan.views(config.topics(), 1, 2);
    assertThat(broker.admin().listTopics().names().get())
        .filteredOn(topic -> topic.startsWith("streams-views"))
        .containsExactlyInAnyOrderElementsOf(plans.stream().map(TopicPlan::name).toList());
    List<String> rows = new ArrayList<>();
    for (TopicPlan plan : plans) {
      Map<String, String> planned = new TreeMap<>(plan.required());
      planned.putAll(plan.tuning());
      assertThat(settings(plan.name())).as(plan.name()).isEqualTo(planned);
      assertThat(partitions(plan.name())).as(plan.name()).isEqualTo(plan.partitions());
      rows.add(
          "| `%s` | %s | %s |"
              .formatted(
                  plan.name().replace("streams", TopicNames.DEFAULT_PREFIX),
                  plan.partitions() == 1 ? "`budgets`" : "`receipts` or `outcomes`",
                  new TreeMap<>(plan.required())
                      .entrySet().stream()
                          .map(one -> "`" + one + "`")
                          .collect(Collectors.joining(", "))));
    }
    assertThat(Files.readAllLines(Path.of("../docs/reference/views.md")))
        .filteredOn(line -> line.startsWith("| `escapement-views-"))
        .isEqualTo(rows);
  }

  @Test
  void viewsWithoutCreateNameItAndStartOnceTheirTopicsExist() throws Exception {
    Config superuser = migrate("ahead");
    String user = broker.newUser();
    broker.grant(
        DocumentedAcls.of("views", "User:" + user, "ahead").stream()
            .filter(acl -> acl.entry().operation() != AclOperation.CREATE)
            .toList());
    Assembly assembly = new Assembly(Config.of(broker.settings(user, "ahead")));
    assertThatThrownBy(assembly::startViews)
        .hasMessageContainingAll("Create on topic ahead-views-", "docs/reference/views.md");

    Topics.createForViews(superuser);
    try (Part views = assembly.startViews()) {
      await().until(views::isReady);
    }
  }

  /** Last, because it stops the broker. */
  @Test
  @Tag("production")
  @Order(Integer.MAX_VALUE)
  void viewsWorkWhereTheSettingsOfKafkaStreamsAreRefusedAndSayWhenTheyCannot() throws Exception {
    String prefix = "serverless3";
    migrate(prefix);
    String user = broker.newUser();
    List<AclBinding> acls = DocumentedAcls.of("views", "User:" + user, prefix);
    broker.grant(acls);
    Config config = Config.of(broker.settings(user, prefix));
    Topics.createForViews(config);
    Assembly assembly = new Assembly(config.with(Key.KAFKA_TIMEOUT, "3s"));
    List<Part> all = new ArrayList<>();
    try {
      // There are three tasks, so one process has none.
      for (int i = 0; i < 4; i++) {
        all.add(assembly.startViews());
      }
      report(prefix, "first");
      awaitPressure(prefix, "first");
      await().until(() -> all.stream().allMatch(Part::isReady));

      broker.revoke(
          acls.stream()
              .filter(acl -> acl.pattern().name().equals(prefix + ".pressure"))
              .findFirst()
              .orElseThrow());
      report(prefix, "second");
      await()
          .untilAsserted(
              () ->
                  assertThat(all)
                      .anySatisfy(
                          views ->
                              assertWaits(
                                  views,
                                  "topic serverless3.pressure: Kafka denies this user Write")));

      broker.close();
      await()
          .untilAsserted(
              () ->
                  assertThat(all)
                      .allSatisfy(views -> assertWaits(views, ProcessReport.KAFKA_AWAY)));
    } finally {
      all.parallelStream().forEach(Part::close);
    }
  }

  private static void assertWaits(Part views, String cause) {
    ProcessReport report = views.report();
    assertThat(report.state()).isEqualTo(ProcessReport.WAITING);
    assertThat(report.troubles()).anyMatch(trouble -> trouble.startsWith(cause));
  }

  private static void report(String prefix, String tenant) throws Exception {
    String budget =
        "{\"tenant\":\"%s\",\"usedTasks\":1,\"maxTasks\":9,\"usedBytes\":1,\"maxBytes\":9}"
            .formatted(tenant);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.openServer());
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(prefix + ".budgets", tenant, budget)).get();
    }
  }

  private static void awaitPressure(String prefix, String tenant) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", broker.openServer(),
            "auto.offset.reset", "earliest",
            "isolation.level", "read_committed");
    List<String> tenants = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(prefix + ".pressure", 0)));
      await()
          .until(
              () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> tenants.add(record.key()));
                return tenants.contains(tenant);
              });
    }
  }

  /** Returns settings without {@code topics.replication}. */
  private static Config migrate(String prefix) {
    create(broker.superuser(prefix).with(Key.TOPICS_REPLICATION, "1"), 1_024);
    return broker.superuser(prefix);
  }

  private static void create(Config config, int maxPayloadBytes) {
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(List.of("default"), List.of(), maxPayloadBytes);
    }
  }

  private static int partitions(String topic) throws Exception {
    var described = broker.admin().describeTopics(List.of(topic)).allTopicNames().get();
    return described.get(topic).partitions().size();
  }

  /** Those that are set on the topic itself. */
  private static Map<String, String> settings(String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return broker
        .admin()
        .describeConfigs(List.of(resource))
        .all()
        .get()
        .get(resource)
        .entries()
        .stream()
        .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }
}
