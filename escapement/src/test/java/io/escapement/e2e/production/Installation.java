package io.escapement.e2e.production;

import static io.escapement.e2e.production.PostgresServer.DATABASE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.CloseAll;
import io.escapement.e2e.Distribution;
import io.escapement.e2e.Distribution.Started;
import io.escapement.embedded.stub.StubProvider;
import io.escapement.ledger.DocumentedAcls;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Escapement as {@code docs/start/running.md} sets it up, with an application and its provider.
 * Each command runs with the login and the principal of its name.
 */
final class Installation implements AutoCloseable {

  /** Which database URLs a command gets. */
  enum Access {
    /** Both hosts, as in the manual's settings. */
    DIRECT,
    /** PgBouncer, and both hosts as the direct URL. */
    POOLED
  }

  /** Starting some 30 JVMs takes most of the test's CPU time. */
  static final List<String> QUICK_START =
      List.of(
          Distribution.JIT,
          "-XX:+UseSerialGC",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote");

  /** The lease is short so that the tasks of a killed process soon run again. */
  private static final String APPLICATION =
      """
      select escapement.setup_application('shop', '%s');
      select escapement.define_channel('mail', 'IDEMPOTENT', interval '4 seconds',
        p_key_retention => interval '24 hours');
      select escapement.define_kind('shop.mail', p_channels => '{mail}', p_lease => interval '10 seconds');
      select escapement.define_kind('shop.ship', p_lease => interval '10 seconds');
      """
          .formatted(Manual.password("shop"));

  private static final String TABLES =
      """
      create table shop.sale (id text not null);
      create table shop.effect (id text not null);
      """;

  private static final String GRANTS =
      """
      grant usage on schema shop to server, dispatch;
      grant insert on shop.effect to server, dispatch;
      """;

  private static final String NO_WAKE_UPS =
      """
      alter table escapement.wake_up disable trigger user;
      create or replace function escapement.internal_take_wake_ups() returns text
      language sql volatile return '';
      """;

  private final String prefix;
  private final KafkaServers brokers;
  private final @Nullable TestCertificates tls;
  private final Path files;
  private String javaOptions;
  private final FailoverPair database;
  private final StubProvider provider;
  private final Witness witness;
  private int commands;
  private boolean withKafka = true;

  /** Settings and logs go to {@code files}. Without certificates, nothing uses TLS or SCRAM. */
  Installation(
      String prefix, KafkaServers brokers, @Nullable TestCertificates tls, Path data, Path files)
      throws Exception {
    this.prefix = prefix;
    this.brokers = brokers;
    this.tls = tls;
    this.files = files;
    // The launcher lets the first command, migrate, create the archive. All others start faster.
    javaOptions =
        "%s -Xms64m -Xmx256m -XX:SharedArchiveFile=%s"
            .formatted(String.join(" ", QUICK_START), data.resolve("classes.jsa"));
    database = new FailoverPair(ServerPrograms.postgresql(), data, files, tls);
    provider = StubProvider.start(StubProvider.Config.ephemeral());
    witness = new Witness(brokers.client("consumer"), topics(), database, provider.url());
  }

  void setUp() throws Exception {
    List<String> principals = new ArrayList<>(DocumentedAcls.users());
    principals.add("server");
    List<AclBinding> acls = new ArrayList<>();
    principals.forEach(who -> acls.addAll(DocumentedAcls.of(who, "User:" + who, prefix)));
    for (String topic : List.of(topics().receipts(), topics().outcomes(), topics().rates())) {
      acls.add(allow("consumer", AclOperation.READ, topic));
    }
    acls.add(allow("forger", AclOperation.WRITE, topics().outcomes()));
    principals.addAll(List.of("consumer", "forger"));
    brokers.admit(principals, acls);

    database.start(List.of("server", "ingest", "relay", "dispatch", "console", "shop"));
    writeHandlerAndChannel();
    PostgresServer primary = database.primary();
    primary.psql("postgres", Manual.ownerSql());
    migrate();
    primary.psql(DATABASE, Manual.loginsSql());
    primary.psql(primary.port(), "owner", DATABASE, APPLICATION);
    primary.psql(primary.port(), "shop", DATABASE, TABLES);
    primary.psql(DATABASE, GRANTS);
    assertThat(primary.column("select rolname from pg_roles where rolsuper"))
        .containsExactly("postgres");
  }

  /** Whether the commands that follow leave out {@code kafka.enabled=false}. */
  void useKafka(boolean use) {
    withKafka = use;
  }

  boolean usesKafka() {
    return withKafka;
  }

  /** Only polls and sweeps are left, and with Kafka its hints. */
  void dropWakeUps() throws Exception {
    database.primary().psql(DATABASE, NO_WAKE_UPS);
  }

  /** Its processes start sooner with the classes that the other end-to-end tests have recorded. */
  void useRecordedClasses() throws Exception {
    javaOptions = Distribution.slim(files).javaOptionsOfParts() + " -Xms64m -Xmx256m";
  }

  FailoverPair database() {
    return database;
  }

  Witness witness() {
    return witness;
  }

  TopicNames topics() {
    return new TopicNames(prefix);
  }

  String providerUrl() {
    return provider.url() + "/messages";
  }

  /** The application's producer, and its connection through PgBouncer. */
  SteadyLoad load(String tenant, long seed) {
    String url = database.pooledUrl() + "&prepareThreshold=0";
    SteadyLoad load = new SteadyLoad(tenant, seed, topics().requests(), url);
    if (withKafka) {
      sendThroughKafka(load);
    }
    return load;
  }

  void sendThroughKafka(SteadyLoad load) {
    load.useKafka(brokers.client("submit"));
  }

  void migrate(String... flags) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("migrate", "--ledger-user", "owner"));
    arguments.addAll(List.of(flags));
    succeed(List.of(run("migrate", Access.POOLED, arguments.toArray(String[]::new))));
  }

  /** {@code doctor --part} must find no error for any of them. */
  void assertDoctorPasses(List<String> parts, Access access) throws Exception {
    List<Started> doctors = new ArrayList<>();
    for (String part : parts) {
      doctors.add(run(part, access, "doctor", "--part", part));
    }
    succeed(doctors);
  }

  void assertAuditFindsNothing() throws Exception {
    Started audit = run("console", Access.POOLED, "audit");
    succeed(List.of(audit));
    assertThat(audit.read().out()).isEqualTo("audit: nothing found\n");
  }

  RunningPart start(String name, List<String> arguments, Access access) throws IOException {
    return new RunningPart(name, arguments, distribution(arguments.getFirst(), name, access));
  }

  @Override
  public void close() throws IOException {
    try {
      CloseAll.of(database, provider, witness);
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  static AclBinding allow(String user, AclOperation operation, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }

  private Started run(String who, Access access, String... arguments) throws IOException {
    Started started = distribution(who, arguments[0] + "-as-" + who, access).start(arguments);
    Orphans.prevent(started.process().toHandle());
    return started;
  }

  private static void succeed(List<Started> commands) throws Exception {
    try {
      for (Started command : commands) {
        assertThat(command.process().waitFor())
            .as("%s: %s", command.out(), command.read())
            .isZero();
      }
    } finally {
      commands.forEach(command -> command.process().destroyForcibly());
    }
  }

  private Distribution distribution(String who, String name, Access access) throws IOException {
    Map<String, String> settings =
        Manual.settings(
            Map.of(
                "db-a:5432,db-b:5432",
                database.addresses(),
                "kafka-1:9093,kafka-2:9093,kafka-3:9093",
                brokers.bootstrapServers(),
                "/etc/escapement/ca.pem",
                tls == null ? "" : tls.authority().toString(),
                "sslmode=verify-full",
                tls == null ? "sslmode=disable" : "sslmode=verify-full",
                "ledger.user=server",
                "ledger.user=" + who));
    if (tls == null) {
      settings.keySet().removeIf(key -> key.matches("kafka\\.(security|sasl|ssl)\\..*"));
    }
    if (access == Access.POOLED) {
      settings.put("ledger.direct-url", settings.put("ledger.url", database.pooledUrl()));
    }
    settings.put("topics.prefix", prefix);
    if (!withKafka) {
      settings.put("kafka.enabled", "false");
    }
    boolean dispatches = who.matches("server|dispatch");
    if (dispatches) {
      settings.put("dispatcher.channels", files.resolve("channels").toString());
    }
    Path directory = Files.createDirectory(files.resolve("%02d-%s".formatted(++commands, name)));
    Path file =
        Files.writeString(
            directory.resolve("escapement.properties"),
            settings.entrySet().stream().map(setting -> setting + "\n").collect(joining()));
    Distribution distribution =
        Distribution.slim(directory).without("ESCAPEMENT_RELAY_POLL_INTERVAL");
    if (dispatches) {
      distribution.with("ESCAPEMENT_CLASSPATH", files.resolve("handler").toString());
    }
    if (tls != null) {
      distribution.with("ESCAPEMENT_KAFKA_SASL_JAAS_CONFIG", ThreeBrokers.jaas(who));
    }
    return distribution
        .with(Distribution.JAVA_OPTIONS, javaOptions)
        .with("ESCAPEMENT_CONFIG", file.toString())
        .with("ESCAPEMENT_LEDGER_PASSWORD", Manual.password(who.equals("migrate") ? "owner" : who));
  }

  private void writeHandlerAndChannel() throws IOException {
    String handler = OrderHandler.class.getName();
    String classFile = handler.replace('.', '/') + ".class";
    try (InputStream bytes = getClass().getResourceAsStream("/" + classFile)) {
      Files.copy(bytes, newFile("handler/" + classFile));
    }
    Files.writeString(newFile("handler/META-INF/services/io.escapement.api.TaskHandler"), handler);
    Files.writeString(
        newFile("channels/mail.properties"), "url = " + providerUrl() + "\nreplay = 200\n");
  }

  private Path newFile(String name) throws IOException {
    Path file = files.resolve(name);
    Files.createDirectories(file.getParent());
    return file;
  }
}
