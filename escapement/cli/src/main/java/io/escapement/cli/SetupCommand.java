package io.escapement.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.doctor.ApplicationAcls;
import io.escapement.doctor.Doctor;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.TopicPlan;
import io.escapement.kafka.Topics;
import io.escapement.ledger.ApplicationSetup;
import io.escapement.ledger.Kind;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "setup",
    description = {
      "Prepares a database, a login and Kafka for an application, and prints its properties.",
      "Run it with an administrator as ledger.user. It includes migrate, and can be repeated."
    })
final class SetupCommand extends ConfiguredCommand {

  private static final String PASSWORD = "APPLICATION_PASSWORD";
  private static final String RESERVED_LOGINS =
      "|public|none|pg_.*|escapement(_(ingest|relay|dispatcher|operator|reader|app))?";

  @Parameters(paramLabel = "APPLICATION", description = "Its name, as in spring.application.name.")
  private String application = "";

  @Option(
      names = "--login",
      paramLabel = "NAME",
      description =
          "The application's database login. An existing one keeps its password; a missing one is"
              + " created with the password in $"
              + PASSWORD
              + ". Default: APPLICATION.")
  private @Nullable String login;

  @Option(
      names = "--with-server",
      description = "Also let the application run ingest and, with Kafka, the relay.")
  private boolean withServer;

  @Option(
      names = "--print",
      description =
          "Change nothing, and print a SQL script for an administrator, with Kafka's commands and"
              + " the properties as comments. Any login of the database will do as ledger.user.")
  private boolean printOnly;

  @Option(
      names = "--kafka-principal",
      paramLabel = "User:NAME",
      description = "Create the ACLs that the application needs, for this principal.")
  private @Nullable String principal;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "Let the application publish records to this topic, or to a prefix followed by *. Producers"
              + " of delayed records may then use it too. Can be repeated.")
  private List<String> topics = List.of();

  SetupCommand() {
    super(Group.LEDGER, Group.KAFKA, Group.TOPICS, Group.RELAY);
  }

  @Override
  protected void addOptions(CommandSpec ownSpec) {
    addNoKafka(ownSpec, "Set up for PostgreSQL alone: no topics, and no right to replicate.");
  }

  @Override
  public Integer call() {
    ApplicationSetup setup = checkedArguments();
    Config given = config();
    ApplicationSetup.State state = setup.state(given.directLedger());
    Config config =
        state.readable() && !new Assembly(given).migratesWithKafka()
            ? given.with(Key.KAFKA_ENABLED, "false")
            : given;
    if (principal != null || !topics.isEmpty()) {
      KafkaMode.require(config, principal != null ? "--kafka-principal" : "--topic");
    }
    String output = printOnly ? script(config, setup, state) : run(config, setup, state);
    out().writeBytes(output.getBytes(UTF_8));
    out().flush();
    new Doctor(config).examineForSetup().forEach(finding -> progress(finding.line()));
    return DONE;
  }

  /** Validates the arguments early. The servers would refuse them only after the migration. */
  private ApplicationSetup checkedArguments() {
    // The same as in setup_application().
    String name =
        application
            .replaceAll("[^A-Za-z0-9_-]+", "-")
            .replaceAll("^[_-]+|-+$", "")
            .toLowerCase(Locale.ROOT);
    if (name.isEmpty() || name.length() > 100) {
      throw new ConfigException(
          "APPLICATION needs a letter from a to z or a digit, and at most 100 characters");
    }
    String user = login == null ? application : login;
    if (user.matches(RESERVED_LOGINS)
        || user.getBytes(UTF_8).length > 63
        || user.chars().anyMatch(Character::isISOControl)) {
      throw new ConfigException(
          "the login's name is reserved, has a control character, or does not have 1 to 63 bytes;"
              + " name another with --login");
    }
    if (principal != null && !principal.matches("\\w+:\\P{Cc}+")) {
      throw new ConfigException("--kafka-principal needs a type and a name; write User:NAME");
    }
    for (String topic : topics) {
      if (!topic.matches("[A-Za-z0-9._-]{1,249}\\*?") || config().topics().owns(topic)) {
        throw new ConfigException(
            "--topic needs the name of a topic of your own, or a prefix followed by *, such as 'orders.*'");
      }
    }
    return new ApplicationSetup(name, user, withServer, topics);
  }

  private String run(Config config, ApplicationSetup setup, ApplicationSetup.State state) {
    String password = state.login() ? "" : variable(PASSWORD);
    if (!state.login() && password.isEmpty()) {
      throw new ConfigException(
          "there is no login '%s'; name the application's with --login, or set the environment variable %s to create it"
              .formatted(setup.login(), PASSWORD));
    }
    LedgerConfig ledger = config.directLedger();
    // First, so that wrong settings for Kafka leave the database as it is.
    try (Cluster cluster = KafkaMode.isOff(config) ? null : Cluster.connect(config)) {
      Migrator.Result result =
          setup.run(ledger, config.text(Key.RELAY_SLOT), password, () -> storeMode(config));
      progress(MigrateCommand.describe(result, ledger));
      result.repairs().forEach(this::progress);
      progress("login " + setup.login() + (state.login() ? ": set up" : ": created"));
      if (cluster != null) {
        setUpKafka(config, setup, cluster);
      }
    }
    // Begin with a line break, because the output may be appended to a file that ends without one.
    return "\n" + String.join("\n", properties(config, setup)) + "\n";
  }

  private void storeMode(Config config) {
    Assembly assembly = new Assembly(config);
    boolean kafka = !KafkaMode.isOff(config);
    if (kafka && !Migrator.settings(config.directLedger()).kafka()) {
      // First, so that a ledger stays without Kafka if that can't be used.
      assembly.createTopics(List.of());
    }
    MigrateCommand.describeMode(assembly.storeMode(), kafka).ifPresent(this::progress);
  }

  private void setUpKafka(Config config, ApplicationSetup setup, Cluster cluster) {
    LedgerConfig ledger = config.directLedger();
    Migrator.TopicNeeds needs = Migrator.topicNeeds(ledger);
    Topics creator = new Topics(cluster, config);
    creator.claim(Migrator.settings(ledger), false);
    creator
        .create(queues(setup, needs), List.of(), needs.maxPayloadBytes())
        .forEach(topic -> progress(MigrateCommand.describe(topic)));
    Set<String> existing = topics.isEmpty() ? Set.of() : cluster.topics();
    for (String topic : topics) {
      boolean missing = !topic.endsWith("*") && !existing.contains(topic);
      progress(
          "topic "
              + topic
              + ": allowed"
              + (missing ? "; create it, its records wait until then" : ""));
    }
    if (principal != null) {
      progress(
          cluster.createAcls(new ApplicationAcls(config, principal, withServer, topics).bindings())
              ? "ACLs of " + principal + ": set up"
              : "ACLs: none created, because Kafka has no authorizer");
    }
  }

  private String script(Config config, ApplicationSetup setup, ApplicationSetup.State state) {
    LedgerConfig ledger = config.directLedger();
    Migrator.TopicNeeds needs = new Migrator.TopicNeeds(List.of(), 0);
    String migrate = "let its owner run escapement migrate first";
    if (state.readable()) {
      if (!Migrator.schema(ledger).pending().isEmpty()) {
        throw new CommandFailure(
            "the ledger is of another version, and --print writes no upgrade; " + migrate);
      }
      needs = Migrator.topicNeeds(ledger);
    }
    List<String> notes = new ArrayList<>();
    notes.add("As an administrator, run: psql -v ON_ERROR_STOP=1 -f THIS_FILE DATABASE");
    if (state.ledger() && !state.readable()) {
      notes.add("The database has a ledger. If that is of an earlier version, " + migrate + ".");
    }
    if (!state.login()) {
      notes.add("Then give the new login " + setup.login() + " a password, with \\password.");
    }
    if (!KafkaMode.isOff(config)) {
      notes.addAll(List.of("", "For Kafka, with --command-config if it needs a login:"));
      notes.addAll(kafkaCommands(config, setup, needs));
    }
    notes.addAll(List.of("", "The application's properties:"));
    notes.addAll(properties(config, setup));
    return String.join("\n", notes).replaceAll("(?m)^", "-- ")
        + "\n\n"
        + KafkaMode.setting(config())
            .map(kafka -> setup.script(!state.ledger(), kafka, config.text(Key.RELAY_SLOT)))
            .orElseGet(() -> setup.script(!state.ledger()));
  }

  private List<String> kafkaCommands(
      Config config, ApplicationSetup setup, Migrator.TopicNeeds needs) {
    String servers = Texts.shellWord(config.text(Key.KAFKA_BOOTSTRAP_SERVERS));
    int replicas = config.number(Key.TOPICS_REPLICATION);
    List<String> commands = new ArrayList<>();
    for (TopicPlan plan :
        TopicPlan.installation(
            config.topics(),
            config.number(Key.TOPICS_PARTITIONS),
            queues(setup, needs),
            List.of(),
            needs.maxPayloadBytes())) {
      StringBuilder command =
          new StringBuilder(
              "kafka-topics.sh --bootstrap-server %s --create --if-not-exists --topic %s --partitions %s"
                  .formatted(servers, plan.name(), plan.partitions()));
      if (replicas > 0 && !config.isDefault(Key.TOPICS_REPLICATION)) {
        command.append(" --replication-factor ").append(replicas);
      }
      Map<String, String> settings = new TreeMap<>(plan.required());
      settings.putAll(plan.tuning());
      settings.forEach((name, value) -> command.append(" --config " + name + "=" + value));
      commands.add(command.toString());
    }
    if (principal == null) {
      commands.add("If Kafka has ACLs, --kafka-principal adds their commands.");
    } else {
      for (String arguments :
          new ApplicationAcls(config, principal, withServer, topics).arguments()) {
        commands.add("kafka-acls.sh --bootstrap-server " + servers + " " + arguments);
      }
    }
    return commands;
  }

  private static Set<String> queues(ApplicationSetup setup, Migrator.TopicNeeds needs) {
    Set<String> queues = new TreeSet<>(List.of(Kind.DEFAULT_QUEUE, setup.application()));
    queues.addAll(needs.queues());
    return queues;
  }

  /**
   * Addresses are commented out, because they would replace the application's own addresses and TLS
   * settings.
   */
  private List<String> properties(Config config, ApplicationSetup setup) {
    List<String> lines = new ArrayList<>();
    lines.add("escapement.tasks.source=/" + setup.application());
    lines.add("escapement.tasks.queue=" + setup.application());
    boolean kafka = !KafkaMode.isOff(config);
    lines.add(
        kafka
            ? "escapement.topics.prefix=" + config.topics().prefix()
            : "escapement.kafka.enabled=false");
    if (withServer) {
      lines.add("escapement.server.enabled=true");
      if (!config.isDefault(Key.RELAY_SLOT)) {
        lines.add("escapement.relay.slot=" + config.text(Key.RELAY_SLOT));
      }
      if (!config.text(Key.LEDGER_DIRECT_URL).isEmpty()) {
        lines.add(
            "# Behind a pooler, %s needs this, with your parameters for TLS:"
                .formatted(kafka ? "the relay" : "the server"));
        lines.add("#escapement.ledger.direct-url=" + address(config, Key.LEDGER_DIRECT_URL));
      }
    }
    lines.add("# Only if the application has no spring.datasource.* yet:");
    lines.add("#spring.datasource.url=" + address(config, Key.LEDGER_URL));
    lines.add("#spring.datasource.username=" + setup.login());
    lines.add("#spring.datasource.password=${" + PASSWORD + "}");
    if (kafka) {
      lines.add("# Only if it has no spring.kafka.*:");
      lines.add(
          "#escapement.kafka.bootstrap-servers="
              + config.text(Key.KAFKA_BOOTSTRAP_SERVERS).replaceAll("\\s", ""));
    }
    return lines;
  }

  /** Drops the URL's parameters, which can hold the administrator's name, password and key. */
  private static String address(Config config, Key url) {
    return LedgerUrl.of(config.text(url)).withoutSecrets().replaceFirst("(?s)\\?.*", "");
  }
}
