package io.escapement.e2e.existing;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Servers without a ledger, which let the store in only with TLS, a client certificate and a login.
 */
record SecuredServers(
    Path tls, EmbeddedDatabase database, EmbeddedBroker broker, String securedBrokers)
    implements AutoCloseable {
  static final String DATABASE = "store";

  static SecuredServers start(Path directory) throws Exception {
    TestCertificates tls = TestCertificates.create(directory);
    Files.write(
        // The copy keeps the permissions, which the driver checks.
        Files.copy(tls.key(), tls.key().resolveSibling("client.pk8")),
        Base64.getMimeDecoder().decode(Files.readString(tls.key()).replaceAll("-----.*", "")));
    String secured = "127.0.0.1:" + TestPorts.free();
    EmbeddedBroker broker = broker(directory, tls, secured);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      admin.createTopics(List.of(new NewTopic("purchases", 1, (short) 1))).all().get();
    }
    return new SecuredServers(tls.key().getParent(), database(directory, tls), broker, secured);
  }

  private static EmbeddedDatabase database(Path directory, TestCertificates tls)
      throws IOException {
    Path rules =
        Files.writeString(
            directory.resolve("pg_hba.conf"),
            """
        host all postgres samehost trust
        hostssl all store samehost scram-sha-256 clientcert=verify-ca
        """);
    Map<String, String> settings = new HashMap<>(tls.postgresSettings());
    settings.put("ssl_ca_file", tls.authority().toString());
    settings.put("hba_file", rules.toString());
    EmbeddedDatabase database = EmbeddedDatabase.start(directory.resolve("postgres"), 0, settings);
    database.execute("postgres", "create role store login password 'the old password'");
    database.createDatabase(DATABASE);
    database.execute("postgres", "alter database store owner to store");
    return database;
  }

  private static EmbeddedBroker broker(Path directory, TestCertificates tls, String secured) {
    int port = TestPorts.free();
    String controller = "127.0.0.1:" + TestPorts.free();
    String listeners = "PLAINTEXT://127.0.0.1:" + port + ",SECURED://" + secured;
    Map<String, String> settings = new HashMap<>();
    settings.put("controller.quorum.voters", "1@" + controller);
    settings.put("listeners", listeners + ",CONTROLLER://" + controller);
    settings.put("advertised.listeners", listeners);
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURED:SASL_SSL");
    settings.put("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER");
    String modules = "org.apache.kafka.common.security.";
    Map.of(
            "ssl.client.auth",
            "required",
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.location",
            tls.keyAndCertificate().toString(),
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.location",
            tls.authority().toString(),
            "plain.sasl.jaas.config",
            modules + "plain.PlainLoginModule required user_store=secret;",
            "oauthbearer.sasl.jaas.config",
            modules + "oauthbearer.OAuthBearerLoginModule required;")
        .forEach((name, value) -> settings.put("listener.name.secured." + name, value));
    return EmbeddedBroker.start(directory.resolve("kafka"), port, settings);
  }

  String url() {
    return "jdbc:postgresql://127.0.0.1:" + database.port() + "/" + DATABASE;
  }

  long number(String sql) {
    return database.number(DATABASE, sql);
  }

  @Override
  public void close() throws IOException {
    try (database) {
      broker.close();
    }
  }
}
