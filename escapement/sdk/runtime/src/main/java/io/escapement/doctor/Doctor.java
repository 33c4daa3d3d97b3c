package io.escapement.doctor;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.doctor.TopicRules.Scope;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.operations.ServerChecks;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the database, its schema and limits, Kafka's topics and the settings of its clients. */
public final class Doctor {

  private static final Logger LOG = LoggerFactory.getLogger(Doctor.class);

  /** The parts that were checked, and what is wrong. */
  public record Report(List<AffectedPart> parts, List<Finding> findings) {}

  private final Config config;

  public Doctor(Config config) {
    this.config = config;
  }

  /**
   * Tries what parts need. A server that can't be used is a finding.
   *
   * @param named if empty: the servers, and the parts whose roles the login has
   */
  public Report examine(Set<AffectedPart> named) {
    LedgerAccess ledger = LedgerAccess.examine(config, named);
    List<Finding> found = new ArrayList<>(ledger.findings());
    if (ledger.usesKafka() && !named.equals(Set.of(AffectedPart.CONSOLE))) {
      try {
        examineKafka(named, ledger, found);
      } catch (KafkaUnavailableException e) {
        found.add(
            new Finding(
                Finding.Severity.ERROR, Finding.ALL, "Kafka", String.valueOf(e.getMessage())));
      }
    }
    Set<String> lines = new HashSet<>();
    found.removeIf(finding -> !lines.add(finding.line()));
    return new Report(List.copyOf(ledger.parts()), found);
  }

  /** What {@code setup} can't change about PostgreSQL. Needs neither a ledger nor a role. */
  public List<Finding> examineForSetup() {
    ServerChecks server = new ServerChecks(config.directLedger());
    Findings found = new Findings().about("PostgreSQL");
    if (!KafkaMode.isOff(config)) {
      ServerChecks.WalSettings wal = server.walSettings();
      LedgerRules.checkWal(wal.level(), wal.maxSlotKeepMegabytes(), found);
      found.all().addAll(RelayAccess.checkSlot(server, config.text(Key.RELAY_SLOT)));
    }
    found.all().addAll(LedgerRules.checkSharedDatabase(server));
    return found.all();
  }

  private void examineKafka(Set<AffectedPart> named, LedgerAccess ledger, List<Finding> found) {
    Set<AffectedPart> users =
        EnumSet.complementOf(EnumSet.of(AffectedPart.CONSOLE, AffectedPart.MIGRATE));
    if (!named.isEmpty()) {
      users.retainAll(named);
    }
    found.addAll(checkKafka(users, ledger.queues(), ledger.maxPayloadBytes(), Scope.WITH_TENANTS));
    if (users.contains(AffectedPart.INGEST)) {
      found.addAll(IngestRules.checkSettings(config));
    }
    ledger.settings().ifPresent(settings -> found.addAll(IngestRules.checkOwner(config, settings)));
    if (ledger.publishes()) {
      try (Cluster cluster = Cluster.connect(config)) {
        found.addAll(
            topicRules(ledger.queues(), ledger.maxPayloadBytes()).checkPublishing(cluster, users));
      }
    }
    boolean publishes = ledger.publishes() && users.contains(AffectedPart.DISPATCHER);
    found.addAll(KafkaVersionRules.check(config, publishes));
    if (publishes) {
      found.addAll(ClientRefusals.checkPublishing(config.kafkaClient()));
    }
    for (AffectedPart part : ledger.parts()) {
      if (part != AffectedPart.CONSOLE) {
        found.addAll(ledger.judged(KafkaAccess.check(config, part, ledger.queues())));
        if (ledger.publishes()) {
          found.addAll(ledger.judged(KafkaAccess.checkPublishing(config, part)));
        }
      }
    }
  }

  /**
   * Returns the errors that affect a part, one in each line; empty if it can start. Logs warnings.
   *
   * @param ledger connected with the part's role
   * @throws io.escapement.ledger.LedgerUnavailableException if the relay's two URLs disagree
   */
  public String errors(AffectedPart part, Ledger ledger) {
    return errors(part, ledger, true);
  }

  /** The same without Kafka's errors. */
  public String ledgerErrors(AffectedPart part, Ledger ledger) {
    return errors(part, ledger, false);
  }

  private String errors(AffectedPart part, Ledger ledger, boolean withKafka) {
    List<Finding> found = new ArrayList<>();
    if (LedgerAccess.checkLedger(config, ledger, found)) {
      if (part == AffectedPart.RELAY) {
        found.addAll(RelayAccess.checkAtStart(config));
      }
      Set<String> queues = Set.copyOf(ledger.queues());
      LedgerSettings settings = ledger.settings();
      if (withKafka && KafkaMode.usesKafka(config, settings)) {
        if (part == AffectedPart.INGEST || part == AffectedPart.RELAY) {
          found.addAll(IngestRules.checkOwner(config, settings));
        }
        found.addAll(
            checkKafka(Set.of(part), queues, settings.maxPayloadBytes(), Scope.WITHOUT_TENANTS));
        found.addAll(KafkaAccess.checkAtStart(config, part, queues));
      }
    }
    found.removeIf(finding -> !finding.concerns(Set.of(part)));
    found.stream()
        .filter(finding -> finding.severity() == Finding.Severity.WARNING)
        .forEach(finding -> LOG.info("{}", finding.line()));
    return found.stream()
        .filter(finding -> finding.stops(part))
        .map(finding -> finding.subject() + ": " + finding.message())
        .collect(Collectors.joining(System.lineSeparator()));
  }

  private List<Finding> checkKafka(
      Set<AffectedPart> parts, Set<String> queues, int maxPayloadBytes, Scope scope) {
    TopicRules rules = topicRules(queues, maxPayloadBytes);
    List<Finding> found = new ArrayList<>(ClientRules.check(config.kafkaClient(), maxPayloadBytes));
    try (Cluster cluster = Cluster.connect(config)) {
      found.addAll(rules.check(cluster, parts, scope));
    }
    found.removeIf(finding -> !finding.concerns(parts));
    return found;
  }

  private TopicRules topicRules(Set<String> queues, int maxPayloadBytes) {
    return new TopicRules(
        config.topics(),
        config.names(Key.DISPATCHER_QUEUES),
        queues,
        Boolean.parseBoolean(config.text(Key.INGEST_COMMANDS)),
        maxPayloadBytes);
  }
}
