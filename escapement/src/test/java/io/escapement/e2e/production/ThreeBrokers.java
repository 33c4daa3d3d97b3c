package io.escapement.e2e.production;

import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;

/**
 * Three Kafka processes, each a broker and a controller. Clients need TLS, SCRAM and ACLs. The
 * brokers and this class use other listeners, as the only super user.
 *
 * <p>Failures are detected with Kafka's default timeouts.
 */
final class ThreeBrokers implements KafkaServers, AutoCloseable {

  static final List<Integer> IDS = List.of(1, 2, 3);

  private static final String SUPER_USER =
      ("org.apache.kafka.common.security.plain.PlainLoginModule required"
              + " username=\"kafka\" password=\"%s\" user_kafka=\"%1$s\";")
          .formatted(Uuid.randomUuid());

  private record Listeners(int client, int internal, int controller) {}

  private final String clusterId = Uuid.randomUuid().toString();
  private final Map<Integer, Listeners> ports = new HashMap<>();
  private final Map<Integer, JavaProcess> processes = new HashMap<>();
  private final List<Path> logFiles = new ArrayList<>();
  private final Path data;
  private final Path logs;
  private final TestCertificates tls;
  private final Admin admin;

  ThreeBrokers(Path data, Path logs, TestCertificates tls) {
    this.data = data;
    this.logs = logs;
    this.tls = tls;
    for (int id : IDS) {
      ports.put(id, new Listeners(TestPorts.free(), TestPorts.free(), TestPorts.free()));
    }
    admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                each(id -> "127.0.0.1:" + ports.get(id).internal()),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                SUPER_USER));
  }

  /** Starts those that do not run, and waits until every replica is in sync. */
  void start() throws IOException {
    List<JavaProcess> started = new ArrayList<>();
    for (int id : IDS) {
      if (!processes.containsKey(id)) {
        started.add(start(id));
      }
    }
    started.forEach(broker -> broker.awaitLine(BrokerMain.STARTED::equals));
    await("three brokers, and every replica in sync")
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions()
        .until(
            () ->
                admin.describeCluster().nodes().get().size() == IDS.size()
                    && partitions().stream().allMatch(p -> p.isr().size() == p.replicas().size()));
  }

  void kill(int id) {
    processes.remove(id).kill();
  }

  /** It has one partition, which the first of these brokers leads. */
  void createTopic(String name, List<Integer> replicas) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, Map.of(0, replicas)))).all().get();
  }

  /** Those of all topics, also of internal ones. */
  List<TopicPartitionInfo> partitions() throws Exception {
    Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin.describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }

  @Override
  public void admit(Collection<String> users, Collection<AclBinding> acls) throws Exception {
    ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    List<UserScramCredentialAlteration> credentials = new ArrayList<>();
    for (String user : users) {
      credentials.add(new UserScramCredentialUpsertion(user, scram, Manual.password(user)));
    }
    admin.alterUserScramCredentials(credentials).all().get();
    admin.createAcls(acls).all().get();
    await("the ACLs")
        .until(() -> admin.describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
  }

  @Override
  public String bootstrapServers() {
    return each(id -> "127.0.0.1:" + ports.get(id).client());
  }

  @Override
  public Map<String, Object> client(String user) {
    return Map.of(
        "bootstrap.servers",
        bootstrapServers(),
        "security.protocol",
        "SASL_SSL",
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        jaas(user),
        "ssl.truststore.type",
        "PEM",
        "ssl.truststore.location",
        tls.authority().toString());
  }

  static String jaas(String user) {
    return "org.apache.kafka.common.security.scram.ScramLoginModule required"
        + " username=\"%s\" password=\"%s\";".formatted(user, Manual.password(user));
  }

  /** What the authorizers have denied so far, without times and repetitions. */
  List<String> denials() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path file : logFiles) {
      lines.addAll(Files.readAllLines(file));
    }
    return lines.stream()
        .filter(line -> line.contains(" is Denied "))
        .map(line -> line.substring(line.indexOf("Principal")))
        .distinct()
        .toList();
  }

  @Override
  public void close() {
    processes.values().forEach(JavaProcess::kill);
    admin.close(Duration.ZERO);
  }

  private JavaProcess start(int id) throws IOException {
    Path file = Files.writeString(data.resolve("broker-" + id + ".properties"), settings(id));
    Path log = logs.resolve("broker-%d-start-%d.log".formatted(id, logFiles.size()));
    logFiles.add(log);
    JavaProcess broker =
        JavaProcess.of(BrokerMain.class, file, clusterId)
            .name("broker " + id)
            .heap("384m")
            .options(Installation.QUICK_START.toArray(String[]::new))
            .log(log)
            .start();
    processes.put(id, broker);
    return broker;
  }

  private String settings(int id) {
    Listeners own = ports.get(id);
    return """
        process.roles=broker,controller
        node.id=%d
        log.dirs=%s
        controller.quorum.voters=%s
        listeners=CLIENT://127.0.0.1:%d,INTERNAL://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d
        listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
        controller.listener.names=CONTROLLER
        inter.broker.listener.name=INTERNAL
        sasl.enabled.mechanisms=PLAIN
        sasl.mechanism.inter.broker.protocol=PLAIN
        sasl.mechanism.controller.protocol=PLAIN
        listener.name.internal.plain.sasl.jaas.config=%7$s
        listener.name.controller.plain.sasl.jaas.config=%7$s
        listener.name.client.sasl.enabled.mechanisms=SCRAM-SHA-512
        listener.name.client.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        ssl.keystore.type=PEM
        ssl.keystore.location=%8$s
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        super.users=User:kafka
        auto.create.topics.enable=false
        default.replication.factor=3
        min.insync.replicas=2
        offsets.topic.num.partitions=6
        transaction.state.log.num.partitions=6
        num.network.threads=1
        num.io.threads=2
        log.cleaner.dedupe.buffer.size=16777216
        """
        .formatted(
            id,
            data.resolve("broker-" + id),
            each(voter -> voter + "@127.0.0.1:" + ports.get(voter).controller()),
            own.client(),
            own.internal(),
            own.controller(),
            SUPER_USER,
            tls.keyAndCertificate());
  }

  private static String each(Function<Integer, String> text) {
    return IDS.stream().map(text).collect(joining(","));
  }
}
