package io.escapement.restricted;

import static org.awaitility.Awaitility.await;

import io.escapement.config.Config;
import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.TestPorts;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.TestCertificates;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.jspecify.annotations.Nullable;

/**
 * A broker with Kafka's authorizer and {@link VendorPolicies}. One port has no login and allows
 * everything, one has SASL, and one has SASL and TLS.
 */
final class RestrictedBroker implements AutoCloseable {

  static final String PASSWORD = "open-sesame";

  /** A user for whom the broker reports no authorized operations. */
  static final String UNREPORTED = "unreported";

  private static final int USERS = 200;

  private final EmbeddedBroker broker;
  private final int saslPort = TestPorts.free();
  private final int tlsPort = TestPorts.free();
  private final AtomicInteger users = new AtomicInteger();
  private final Admin admin;
  private boolean closed;

  /** Without certificates, the port for TLS is closed. */
  RestrictedBroker(Path directory, @Nullable TestCertificates tls, Map<String, String> settings) {
    int openPort = TestPorts.free();
    int controllerPort = TestPorts.free();
    String listeners =
        "PLAINTEXT://127.0.0.1:%s,SASL_PLAINTEXT://127.0.0.1:%s".formatted(openPort, saslPort);
    String jaas =
        Stream.concat(Stream.of(UNREPORTED), IntStream.range(0, USERS).mapToObj(n -> "u" + n))
            .map(user -> "user_%s=\"%s\"".formatted(user, PASSWORD))
            .collect(Collectors.joining(" ", PlainLoginModule.class.getName() + " required ", ";"));
    Map<String, String> all = new HashMap<>(settings);
    if (tls != null) {
      listeners += ",SASL_SSL://127.0.0.1:" + tlsPort;
      all.put("ssl.keystore.type", "PEM");
      all.put("ssl.keystore.location", tls.keyAndCertificate().toString());
      all.put("listener.name.sasl_ssl.plain.sasl.jaas.config", jaas);
    }
    all.put("listeners", listeners + ",CONTROLLER://127.0.0.1:" + controllerPort);
    all.put("advertised.listeners", listeners);
    all.put("controller.quorum.voters", "1@127.0.0.1:" + controllerPort);
    all.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
    all.put("sasl.enabled.mechanisms", "PLAIN");
    all.put("listener.name.sasl_plaintext.plain.sasl.jaas.config", jaas);
    all.put("authorizer.class.name", Authorizer.class.getName());
    all.put("super.users", "User:ANONYMOUS");
    all.put("create.topic.policy.class.name", VendorPolicies.class.getName());
    broker = EmbeddedBroker.start(directory, openPort, all);
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
  }

  /** Kafka's own, except for {@link #UNREPORTED}. */
  public static final class Authorizer extends StandardAuthorizer {
    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext context, List<Action> actions) {
      // Only the questions for a report of authorized operations are never logged.
      boolean report = actions.stream().noneMatch(one -> one.logIfAllowed() || one.logIfDenied());
      return report && context.principal().getName().equals(UNREPORTED)
          ? actions.stream().map(action -> AuthorizationResult.DENIED).toList()
          : super.authorize(context, actions);
    }
  }

  Admin admin() {
    return admin;
  }

  String openServer() {
    return broker.bootstrapServers();
  }

  String saslServer() {
    return "127.0.0.1:" + saslPort;
  }

  int tlsPort() {
    return tlsPort;
  }

  /** Returns a user without ACLs. */
  String newUser() {
    return "u" + users.getAndIncrement();
  }

  /** The settings of a user who may do everything. */
  Config superuser(String prefix) {
    return Config.of(common(prefix, openServer()));
  }

  Map<String, String> settings(String user, String prefix) {
    Map<String, String> settings = common(prefix, saslServer());
    settings.put("kafka.security.protocol", "SASL_PLAINTEXT");
    settings.put("kafka.sasl.mechanism", "PLAIN");
    settings.put("kafka.sasl.jaas.config", login(user, PASSWORD));
    return settings;
  }

  static String login(String user, String password) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
        .formatted(user, password);
  }

  static List<Topics.Present> createTopics(Config config) {
    try (Cluster cluster = Cluster.connect(config)) {
      return new Topics(cluster, config).create(List.of("default"), List.of(), 1_024);
    }
  }

  private static Map<String, String> common(String prefix, String server) {
    return new HashMap<>(
        Map.of(
            "kafka.bootstrap-servers",
            server,
            "kafka.timeout",
            "2m",
            "topics.prefix",
            prefix,
            "topics.partitions",
            "1"));
  }

  void grant(Collection<AclBinding> acls) throws ExecutionException, InterruptedException {
    admin.createAcls(acls).all().get();
    await().until(() -> acls().containsAll(acls));
  }

  void revoke(AclBinding acl) throws ExecutionException, InterruptedException {
    admin.deleteAcls(List.of(acl.toFilter())).all().get();
    await().until(() -> !acls().contains(acl));
  }

  private Collection<AclBinding> acls() throws ExecutionException, InterruptedException {
    return admin.describeAcls(AclBindingFilter.ANY).values().get();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      admin.close();
      broker.close();
    }
  }
}
