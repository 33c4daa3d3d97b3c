package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.errors.KafkaErrors;
import io.escapement.kafka.ListenerProbe.Transport;
import java.util.Locale;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;

/** Turns failures of Kafka's admin client into one line with the cause and the fix. */
final class ClusterFailures {

  private final Config config;

  ClusterFailures(Config config) {
    this.config = config;
  }

  static String denial(String operation, String resource) {
    return KafkaErrors.denial(operation, resource, "topics.prefix");
  }

  /**
   * Explains a failed request.
   *
   * @param operation as ACLs name it
   */
  KafkaUnavailableException of(String operation, String resource, Throwable cause) {
    String message =
        switch (cause) {
          case Throwable e when KafkaErrors.isTimeout(e) -> timeout(operation, resource);
          case Throwable e when KafkaErrors.isDenial(e) -> denial(operation, resource);
          case Throwable e when KafkaErrors.isAuthenticationFailure(e) ->
              servers() + ": " + KafkaErrors.authentication(e, "kafka.");
          case InvalidReplicationFactorException e -> replication(e);
          default -> "Kafka request for " + resource + " failed: " + cause;
        };
    return new KafkaUnavailableException(message, cause);
  }

  /**
   * Throws if a client without TLS would meet a port with it. That client would take the TLS alert
   * for the size of an answer, and allocate 336 MB.
   */
  void requireNoUnexpectedTls() {
    if (protocol().endsWith("PLAINTEXT") && probe() == Transport.TLS) {
      throw wrongTransport("requires TLS", "SSL or SASL_SSL");
    }
  }

  /** Explains a first request that got no answer, with what the broker's port tells. */
  KafkaUnavailableException ofSilence(KafkaUnavailableException timeout) {
    Transport port = probe();
    if (port == Transport.UNKNOWN) {
      String fix =
          config.isDefault(Key.KAFKA_BOOTSTRAP_SERVERS)
              ? "; set it to your brokers, or run escapement up"
              : "; check the brokers, the network and this setting";
      return new KafkaUnavailableException(silence() + fix, timeout.getCause());
    }
    if (usesTls() != (port == Transport.TLS)) {
      return usesTls()
          ? wrongTransport("has no TLS", "PLAINTEXT or SASL_PLAINTEXT")
          : wrongTransport("requires TLS", "SSL or SASL_SSL");
    }
    String mechanism = config.kafkaClient().getOrDefault("sasl.mechanism", "");
    if (protocol().startsWith("SASL")
        && mechanism.startsWith("SCRAM")
        && config.kafkaClient().getOrDefault("sasl.jaas.config", "").contains("PlainLoginModule")) {
      // The client can't begin the login, and tries again until its timeout.
      return new KafkaUnavailableException(
          "kafka.sasl.mechanism is %s, but kafka.sasl.jaas.config has the PlainLoginModule; write %s"
              .formatted(mechanism, "org.apache.kafka.common.security.scram.ScramLoginModule"));
    }
    String login =
        protocol().startsWith("SASL")
            ? ""
            : "if it requires a login, set kafka.security.protocol=%s and the kafka.sasl settings; otherwise "
                .formatted(usesTls() ? "SASL_SSL" : "SASL_PLAINTEXT");
    return new KafkaUnavailableException(
        "%s, although the port is open; %scheck the broker's log and its advertised.listeners"
            .formatted(silence(), login),
        timeout.getCause());
  }

  /** Has no timeout as its cause, because waiting does not help. */
  private KafkaUnavailableException wrongTransport(String port, String fitting) {
    return new KafkaUnavailableException(
        "%s: the broker's port %s, but kafka.security.protocol is %s; set it to %s, or use another port"
            .formatted(servers(), port, protocol(), fitting));
  }

  private Transport probe() {
    return ListenerProbe.transport(config.text(Key.KAFKA_BOOTSTRAP_SERVERS));
  }

  private boolean usesTls() {
    return protocol().endsWith("SSL");
  }

  private String protocol() {
    String protocol = config.kafkaClient().getOrDefault("security.protocol", "PLAINTEXT");
    return protocol.strip().toUpperCase(Locale.ROOT);
  }

  /** Explains why the client could not be created. */
  KafkaUnavailableException ofSettings(RuntimeException failure) {
    String detail = KafkaErrors.wrongSetting(failure, "kafka.");
    if (KafkaErrors.mayQuotePassword(failure)) {
      return new KafkaUnavailableException(detail);
    }
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    if (String.valueOf(cause.getMessage()).contains("bootstrap")) {
      return new KafkaUnavailableException(
          "%s: the name in %s can't be resolved; correct the setting"
              .formatted(servers(), config.text(Key.KAFKA_BOOTSTRAP_SERVERS)),
          failure);
    }
    if (detail.contains("No serviceName")) {
      return new KafkaUnavailableException(
          "kafka.sasl.mechanism is GSSAPI, the default, without a Kerberos service name; set it to"
              + " the broker's mechanism, or set kafka.sasl.kerberos.service.name",
          failure);
    }
    return new KafkaUnavailableException(
        "Kafka's client rejects its settings: " + detail + "; correct the kafka.* settings",
        failure);
  }

  private String replication(InvalidReplicationFactorException failure) {
    return config.isDefault(Key.TOPICS_REPLICATION) || config.number(Key.TOPICS_REPLICATION) < 1
        ? "Kafka refuses the default number of replicas: %s; set topics.replication, or start more brokers"
            .formatted(failure.getMessage())
        : "Kafka refuses %s: %s; change it, or start more brokers"
            .formatted(config.describe(Key.TOPICS_REPLICATION), failure.getMessage());
  }

  private String timeout(String operation, String resource) {
    return "Kafka has not answered %s on %s within %s ms; check the brokers and the controller, or raise kafka.timeout"
        .formatted(operation, resource, config.time(Key.KAFKA_TIMEOUT).toMillis());
  }

  private String silence() {
    return "%s: no Kafka broker answered at %s within %s ms"
        .formatted(
            servers(),
            config.text(Key.KAFKA_BOOTSTRAP_SERVERS),
            config.time(Key.KAFKA_TIMEOUT).toMillis());
  }

  private String servers() {
    return config.describe(Key.KAFKA_BOOTSTRAP_SERVERS);
  }
}
