package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.Topics;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Migrator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

@Command(
    name = "migrate",
    description = {
      "Updates the ledger's schema to this version and creates missing topics.",
      "Run it before the first start, after each upgrade and after a restore. It recreates missing"
          + " roles, grants and the publication. Existing topics are not changed.",
      "Whether the ledger uses Kafka changes only if kafka.enabled is set: --kafka-enabled=true adds"
          + " Kafka to a ledger that runs without it."
    })
final class MigrateCommand extends ConfiguredCommand {

  @Option(names = "--skip-topics", description = "Create no topics.")
  private boolean skipTopics;

  @Option(
      names = "--tenant-topic",
      paramLabel = "TENANT",
      description =
          "Also create a requests topic for this tenant; can be repeated. All requests on it belong"
              + " to the tenant, so Kafka ACLs can control who may send them.")
  private List<String> tenants = List.of();

  @Option(
      names = "--take-over-topics",
      description =
          "Claim the topics although they belong to another ledger. Stop that ledger's servers first."
              + " This ledger then decides all records that the topics still have and that it does not know.")
  private boolean takeOver;

  MigrateCommand() {
    super(Group.LEDGER, Group.KAFKA, Group.TOPICS, Group.RELAY);
  }

  @Override
  protected void addOptions(CommandSpec ownSpec) {
    addNoKafka(ownSpec, "Store that the ledger runs on PostgreSQL alone, and create no topics.");
  }

  @Override
  public Integer call() {
    if (skipTopics && takeOver) {
      throw CommandFailure.usageError(
          "give only one of --skip-topics and --take-over-topics", null);
    }
    Assembly assembly = new Assembly(config());
    if (takeOver || !tenants.isEmpty()) {
      KafkaMode.require(assembly.config(), "a topic");
    }
    LedgerConfig ledger = assembly.config().directLedger();
    Migrator.Result result = Migrator.run(ledger, assembly.config().text(Key.RELAY_SLOT));
    print(describe(result, ledger));
    result.repairs().forEach(this::print);
    if (!skipTopics) {
      assembly.createTopics(tenants, takeOver).forEach(topic -> print(describe(topic)));
    }
    // After the topics, so that a ledger stays without Kafka if that can't be used.
    describeMode(assembly.storeMode(), assembly.migratesWithKafka()).ifPresent(this::print);
    return DONE;
  }

  static Optional<String> describeMode(boolean changed, boolean kafka) {
    if (!kafka) {
      return Optional.of("Kafka: not used");
    }
    return Optional.of("Kafka: added; restart each process, without kafka.enabled=false")
        .filter(_ -> changed);
  }

  static String describe(Migrator.Result result, LedgerConfig ledger) {
    if (result.applied() > 0) {
      return "schema: " + result.applied() + " migrations applied";
    }
    return Migrator.schema(ledger).isNewer()
        ? "schema: newer than this program, and not changed; update this program"
        : "schema: current";
  }

  static String describe(Topics.Present topic) {
    return "topic %s: %s, partitions: %s"
        .formatted(topic.topic(), topic.created() ? "created" : "exists", topic.partitions());
  }
}
