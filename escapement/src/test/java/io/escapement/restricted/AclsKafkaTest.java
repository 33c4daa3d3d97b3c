package io.escapement.restricted;

import static io.escapement.restricted.RestrictedBroker.createTopics;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.client.EscapementClient;
import io.escapement.client.Outcome;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
import io.escapement.doctor.Finding;
import io.escapement.doctor.KafkaAccess;
import io.escapement.e2e.Distribution;
import io.escapement.kafka.Topics;
import io.escapement.ledger.DocumentedAcls;
import io.escapement.ledger.TestLedger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.internals.SecurityUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What users are told about ACLs that they lack. */
@Tag("long")
@Order(4)
class AclsKafkaTest {

  private static final String PREFIX = "acls";

  @TempDir private static Path scratch;
  private static RestrictedBroker broker;
  private static TestLedger db;

  @BeforeAll
  static void start() {
    broker = new RestrictedBroker(scratch.resolve("kafka"), null, Map.of());
    db = TestLedger.create();
    createTopics(broker.superuser(PREFIX));
    Topics.createForViews(broker.superuser(PREFIX));
  }

  @AfterAll
  static void stop() {
    db.drop();
    broker.close();
  }

  @Test
  void theDoctorNamesEachDocumentedAclThatIsMissingAndNoOther() throws Exception {
    record Case(AffectedPart part, AclBinding missing) {}
    Map<String, Case> cases = new LinkedHashMap<>();
    List<AclBinding> granted = new ArrayList<>();
    for (AffectedPart checked : EnumSet.complementOf(EnumSet.of(AffectedPart.CONSOLE))) {
      String part = checked.command();
      assertThat(KafkaAccess.check(user(part, acl -> false), checked, List.of()))
          .as(part)
          .isEmpty();
      for (int i = 0; i < DocumentedAcls.of(part, "User:any", PREFIX).size(); i++) {
        String user = broker.newUser();
        List<AclBinding> acls = new ArrayList<>(DocumentedAcls.of(part, "User:" + user, PREFIX));
        cases.put(user, new Case(checked, acls.remove(i)));
        granted.addAll(acls);
      }
    }
    broker.grant(granted);
    Set<String> topics = broker.admin().listTopics().names().get();

    cases.forEach(
        (user, one) -> {
          ResourcePattern pattern = one.missing().pattern();
          String acl = pattern.name() + (pattern.patternType() == PatternType.PREFIXED ? "*" : "");
          String operation = SecurityUtils.operationName(one.missing().entry().operation());
          assertThat(
                  KafkaAccess.check(
                      Config.of(broker.settings(user, PREFIX)), one.part(), List.of()))
              .as("%s", one)
              .singleElement()
              .extracting(Finding::line)
              .asString()
              .contains("denies this user " + operation + ", which " + one.part().command())
              .endsWith("ACL on " + acl);
        });
    assertThat(broker.admin().listTopics().names().get()).isEqualTo(topics);
  }

  @Test
  void setupGivesAnApplicationAllThatItNeedsToRunTheServer() throws Exception {
    String login = "Acl's \\ $$ shop?";
    String user = broker.newUser();
    TestLedger own = TestLedger.create();
    try {
      Distribution escapement =
          Distribution.slim(scratch)
              .with("ESCAPEMENT_LEDGER_URL", own.config().url() + "?password=admin-secret")
              .with("ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS", broker.openServer())
              .with("ESCAPEMENT_KAFKA_TIMEOUT", "2m")
              .with("ESCAPEMENT_TOPICS_PREFIX", "setup")
              .with("ESCAPEMENT_TOPICS_PARTITIONS", "1");
      String principal = "--kafka-principal=User:" + user;
      String[] setup = {
        "setup", "My Shop", "--login", login, "--with-server", "--topic=orders.*", principal
      };
      assertThat(escapement.call(setup).err()).contains("there is no login").hasLineCount(1);
      assertThat(escapement.call("setup", "shop", "--kafka-principal=shop").err())
          .contains("write User:NAME");
      String script = escapement.call("setup", "acls_printed", "--print", principal).out();
      assertThat(script)
          .contains("--topic setup.dispatch.acls_printed ")
          .contains(
              user
                  + " --group setup-dispatcher- --resource-pattern-type prefixed --operation Read\n")
          .doesNotContain("secret", "--operation Write");
      assertThat(broker.admin().listTopics().names().get()).doesNotContain("setup.requests");
      String logins = "select login from escapement.kind_grants";
      assertThat(own.column(logins)).isEmpty();
      own.execute(script);
      assertThat(own.column(logins)).containsExactly("acls_printed");

      Distribution.Result first = escapement.with("APPLICATION_PASSWORD", "secret").call(setup);
      assertThat(first.exit()).as(first.err()).isZero();
      assertThat(first.out() + first.err()).doesNotContain("secret");
      assertThat(first.out().lines().filter(line -> !line.startsWith("#")))
          .containsExactly(
              "",
              "escapement.tasks.source=/my-shop",
              "escapement.tasks.queue=my-shop",
              "escapement.topics.prefix=setup",
              "escapement.server.enabled=true");
      assertThat(own.column("select unnest(topics) from escapement.kinds"))
          .containsExactly("orders.*");
      assertThat(escapement.call("setup", "shop", "--topic=setup.later").err())
          .contains("a topic of your own")
          .hasLineCount(1);
      String password = "select rolpassword from pg_authid where rolname like 'Acl%'";
      String before = own.column(password).getFirst();
      assertThat(escapement.with("APPLICATION_PASSWORD", "other").call(setup).out())
          .isEqualTo(first.out());
      assertThat(own.column(password).getFirst()).startsWith("SCRAM").isEqualTo(before);

      Config application =
          Config.of(broker.settings(user, "setup"))
              .with(Key.LEDGER_URL, own.config().url())
              .with(Key.LEDGER_USER, login)
              .with(Key.RELAY_SLOT, "setup")
              .with(Key.DISPATCHER_QUEUES, "my-shop")
              .with(Key.INGEST_COMMANDS, "false");
      Set<AffectedPart> parts =
          Set.of(AffectedPart.INGEST, AffectedPart.RELAY, AffectedPart.DISPATCHER);
      assertThat(new Doctor(application).examine(parts).findings())
          .noneMatch(one -> one.line().matches("error.*|.*denies.*"));
      assertThat(KafkaAccess.check(application, AffectedPart.SUBMIT, List.of())).isNotEmpty();
    } finally {
      own.drop();
    }
  }

  /** Companies watch the log of denials. */
  @Test
  void checkingAPartThatHasItsAclsIsDeniedNothing() throws Exception {
    var log = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("kafka.authorizer.logger");
    ListAppender<ILoggingEvent> denials = new ListAppender<>();
    denials.list = new CopyOnWriteArrayList<>();
    denials.start();
    log.setLevel(Level.INFO);
    log.addAppender(denials);
    try {
      for (AffectedPart part :
          List.of(
              AffectedPart.INGEST,
              AffectedPart.RELAY,
              AffectedPart.DISPATCHER,
              AffectedPart.VIEWS)) {
        new Doctor(withLedger(user(part.command(), acl -> false))).examine(Set.of(part));
      }
      // The negative control.
      new Doctor(withLedger(user("ingest", on("acls.commands"))))
          .examine(Set.of(AffectedPart.INGEST));

      assertThat(denials.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .filteredOn(line -> line.contains(":" + PREFIX))
          .isNotEmpty()
          .allMatch(line -> line.contains("acls.commands"));
    } finally {
      log.detachAppender(denials);
      log.setLevel(null);
    }
  }

  @Test
  void whatKafkaDoesNotReportIsSaidToBeUncheckedAndStopsNothing() throws Exception {
    String user = RestrictedBroker.UNREPORTED;
    broker.grant(DocumentedAcls.of("submit", "User:" + user, PREFIX));
    Config config = Config.of(broker.settings(user, PREFIX));

    assertThat(KafkaAccess.check(config, AffectedPart.SUBMIT, List.of()))
        .singleElement()
        .extracting(Finding::line)
        .asString()
        .startsWith("warning")
        .contains("could not be checked", "Write on topic acls.requests");
    assertThat(KafkaAccess.checkSubmit(config, "acls.requests")).isEmpty();
  }

  @Test
  void aPartThatCannotWorkNamesTheResourceAndTheOperationAtItsStart() throws Exception {
    assertThatThrownBy(assembly("ingest", on("acls.requests"))::startIngest)
        .hasMessageContainingAll("topic acls.requests:", "denies this user Read")
        .hasMessageNotContainingAny("not exist", "no topic");
    assertThatThrownBy(assembly("relay", on("acls-relay-"))::startRelay)
        .hasMessageContainingAll("transactional-id acls-relay-", "denies this user Write");
    assertThatThrownBy(assembly("relay", on("acls.outcomes", AclOperation.WRITE))::startRelay)
        .hasMessageContainingAll("topic acls.outcomes:", "denies this user Write");
    Assembly dispatch = assembly("dispatch", on("acls.dispatch."));
    assertThatThrownBy(() -> dispatch.startDispatcher(List.of(), List.of()))
        .hasMessageContainingAll("topic acls.dispatch.default:", "denies this user Read");
    assertThatThrownBy(assembly("views", on("acls-views"))::startViews)
        .hasMessageContainingAll("group acls-views:", "denies this user Read");
    assertThat(KafkaAccess.checkSubmit(user("submit", on("acls.requests")), "acls.requests"))
        .singleElement()
        .extracting(Finding::line)
        .asString()
        .contains("topic acls.requests:", "denies this user Write");
  }

  @Test
  void migrateNamesWhatItIsDeniedAndNeedsNoMoreThanItsRow() throws Exception {
    Config noCreate = user("migrate", "fresh", on("fresh.", AclOperation.CREATE));
    assertThatThrownBy(() -> createTopics(noCreate))
        .hasMessageContaining("denies this user Create on topic fresh.requests");
    Config noDescribe = user("migrate", "fresh", on("fresh.", AclOperation.DESCRIBE));
    assertThatThrownBy(() -> createTopics(noDescribe))
        .hasMessageContaining("denies this user Describe on topic fresh.");
    assertThat(createTopics(user("migrate", "fresh", acl -> false)))
        .isNotEmpty()
        .allMatch(Topics.Present::created);
    broker.admin().deleteTopics(List.of("fresh.delayed", "fresh.published")).all().get();
    await().until(() -> !broker.admin().listTopics().names().get().contains("fresh.delayed"));
    try (Warnings warnings = new Warnings("io.escapement.kafka")) {
      assertThat(createTopics(noCreate)).as("an upgrade").isNotEmpty();
      assertThat(warnings.about("only a Kafka channel needs the topics fresh.later")).hasSize(1);
    }
    Config blind = user("migrate", "blind", on("blind.", AclOperation.DESCRIBE_CONFIGS));
    try (Warnings warnings = new Warnings("io.escapement.kafka")) {
      assertThat(createTopics(blind.with(Key.TOPICS_REPLICATION, "1")))
          .isNotEmpty()
          .allMatch(Topics.Present::created);
      assertThat(warnings.about("keep the broker's min.insync.replicas")).hasSize(1);
    }
  }

  @Test
  void theDoctorMissesTheTopicsOfAMistypedPrefix() {
    for (AffectedPart part : List.of(AffectedPart.SUBMIT, AffectedPart.VIEWS)) {
      assertThat(new Doctor(broker.superuser("mistyped")).examine(Set.of(part)).findings())
          .extracting(Finding::line)
          .anyMatch(line -> line.startsWith("error  topic mistyped.receipts: it does not exist"));
    }
  }

  @Test
  void aTenantsTopicThatIsDeniedOrCompactedDisturbsNoOther() throws Exception {
    try (RestrictedIngest ingest = new RestrictedIngest(broker, "tenants")) {
      String tenant = "tenants.requests.acme";
      NewTopic compacted =
          new NewTopic(tenant, 2, (short) 1).configs(Map.of("cleanup.policy", "compact"));
      broker.admin().createTopics(List.of(compacted)).all().get();
      ingest.send(tenant, 3);
      assertThat(new Doctor(ingest.config()).examine(Set.of(AffectedPart.INGEST)).findings())
          .extracting(Finding::line)
          .anyMatch(line -> line.startsWith("error  topic " + tenant + ": cleanup.policy"));
      ingest.start();
      ingest.awaitDecided(tenant, 3);

      try (Warnings warnings = new Warnings("io.escapement.ingest")) {
        AclBinding denial = ingest.denyRead(ResourceType.TOPIC, tenant);
        ingest.awaitTrouble("DEGRADED", "topic " + tenant + ": Kafka denies this user Read");
        ingest.send(tenant, 4);
        ingest.send("tenants.requests", 5);
        ingest.awaitDecided("tenants.requests", 5);
        assertThat(ingest.decided(tenant)).isEqualTo(3);

        broker.revoke(denial);
        ingest.awaitDecided(tenant, 7);
        ingest.awaitRunning();
        assertThat(warnings.about(tenant)).singleElement().asString().contains("denies");
      }
    }
  }

  @Test
  @Tag("production")
  void ingestWaitsWhileItsSharedTopicOrItsGroupIsDenied() throws Exception {
    try (RestrictedIngest ingest = new RestrictedIngest(broker, "shared")) {
      String topic = "shared.requests";
      ingest.start();
      ingest.send(topic, 1);
      ingest.awaitDecided(topic, 1);

      AclBinding denial = ingest.denyRead(ResourceType.TOPIC, topic);
      ingest.awaitTrouble("WAITING", "topic shared.requests: Kafka denies this user Read");
      ingest.send(topic, 1);
      broker.revoke(denial);
      ingest.awaitDecided(topic, 2);
      ingest.awaitRunning();

      // Without its only ACL, the topic is hidden too, and its partitions are taken away.
      List<AclBinding> acls = ingest.acls().stream().filter(on(topic)).toList();
      for (AclBinding acl : acls) {
        broker.revoke(acl);
      }
      await()
          .during(Duration.ofSeconds(15))
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(
              () -> ingest.assertTrouble("WAITING", "topic shared.requests: Kafka denies"));
      ingest.send(topic, 1);
      broker.grant(acls);
      ingest.awaitDecided(topic, 3);
      ingest.awaitRunning();

      denial = ingest.denyRead(ResourceType.GROUP, "shared-ingest");
      ingest.send(topic, 1);
      ingest.awaitTrouble("WAITING", "group shared-ingest: Kafka denies this user Read");
      ingest.send(topic, 1);
      broker.revoke(denial);
      ingest.awaitDecided(topic, 5);
      ingest.awaitRunning();
    }
  }

  /** The relay has the ACLs that the released versions list, without DescribeConfigs. */
  @Test
  @SuppressWarnings("try")
  void aClientWithoutThePressureAndTheOutcomesGetsItsReceiptsAndOneWarning() throws Exception {
    Predicate<AclBinding> optional =
        acl ->
            acl.entry().operation() == AclOperation.DESCRIBE_CONFIGS
                || (acl.entry().operation() == AclOperation.READ
                    && !acl.pattern().name().endsWith("relay-position"));
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger(EscapementClient.class.getName());
    log.setFilter(
        record -> !record.getMessage().contains("acls.") || warnings.add(record.getMessage()));
    try (Part ingest = assembly("ingest", acl -> false).startIngest();
        Part relay = assembly("relay", optional).startRelay()) {
      for (boolean visible : List.of(false, true)) {
        warnings.clear();
        try (EscapementClient client = client(on("acls.pressure"), visible)) {
          assertThat(client.submit(Request.of("undefined")).join())
              .isInstanceOf(Receipt.Invalid.class);
          Outcome outcome = client.run(Request.of("undefined"), Duration.ofMinutes(1)).join();
          if (!visible) {
            assertThat(outcome.receipt().toString()).contains("Read on topic acls.outcomes");
          }
          assertThat(client.submit(Request.of("undefined")).join())
              .isInstanceOf(Receipt.Invalid.class);
        }
        assertThat(warnings).singleElement().asString().contains("Read on topic acls.pressure");
      }
    } finally {
      log.setFilter(null);
    }
  }

  @Test
  void aClientNamesADeniedTopicOfRequestsOrReceipts() throws Exception {
    assertThatThrownBy(() -> client(on("acls.receipts"), false))
        .hasMessageContaining("denies this user Read on topic acls.receipts");
    try (EscapementClient client = client(on("acls.requests"), false)) {
      for (int i = 0; i < 2; i++) {
        assertThat(client.submit(Request.of("work")).join())
            .isInstanceOfSatisfying(
                Receipt.Unsent.class,
                unsent -> assertThat(unsent.reason()).contains("Write on topic acls.requests"));
      }
    }
  }

  /** If the topics are visible, Kafka denies only the fetches. */
  private static EscapementClient client(Predicate<AclBinding> without, boolean visible)
      throws Exception {
    String user = grant("submit", PREFIX, without);
    if (visible) {
      broker.grant(
          List.of(
              new AclBinding(
                  new ResourcePattern(ResourceType.TOPIC, PREFIX, PatternType.PREFIXED),
                  new AccessControlEntry(
                      "User:" + user, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW))));
    }
    Assembly assembly = new Assembly(Config.of(broker.settings(user, PREFIX)));
    return EscapementClient.create(assembly.clientConfig().withDeadline(Duration.ofMinutes(2)));
  }

  private static Assembly assembly(String part, Predicate<AclBinding> without) throws Exception {
    return new Assembly(withLedger(user(part, without)));
  }

  private static Config withLedger(Config config) {
    return config.with(Key.LEDGER_URL, db.config().url()).with(Key.LEDGER_USER, db.config().user());
  }

  private static Config user(String part, Predicate<AclBinding> without) throws Exception {
    return user(part, PREFIX, without);
  }

  private static Config user(String part, String prefix, Predicate<AclBinding> without)
      throws Exception {
    return Config.of(broker.settings(grant(part, prefix, without), prefix));
  }

  /** Returns a new user with the documented ACLs of a part, except some. */
  private static String grant(String part, String prefix, Predicate<AclBinding> without)
      throws Exception {
    String user = broker.newUser();
    List<AclBinding> acls = DocumentedAcls.of(part, "User:" + user, prefix);
    broker.grant(acls.stream().filter(without.negate()).toList());
    return user;
  }

  private static Predicate<AclBinding> on(String name) {
    return acl -> acl.pattern().name().equals(name);
  }

  private static Predicate<AclBinding> on(String name, AclOperation operation) {
    return on(name).and(acl -> acl.entry().operation() == operation);
  }
}
