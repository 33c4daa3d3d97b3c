package io.escapement.demo;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.assembly.Monitoring;
import io.escapement.cli.OptionalCommand;
import io.escapement.cli.StopSignal;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.cli.base.Logging;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.console.Console;
import io.escapement.demo.LocalEscapement.Extra;
import io.escapement.demo.sample.SampleHandler;
import io.escapement.demo.sample.SampleTraffic;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.embedded.stub.StubProvider;
import io.escapement.kafka.KafkaMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

@Command(
    name = "up",
    description = {
      "Runs PostgreSQL, a Kafka broker, and all parts of Escapement on this machine, for trying and"
          + " developing.",
      "The servers listen on loopback ports and keep their data in a directory, so accepted tasks are"
          + " still there after a restart. Ctrl-C finishes running tasks and stops; a second Ctrl-C"
          + " stops immediately."
    })
public final class UpCommand extends ConfiguredCommand implements OptionalCommand {

  static final String DATABASE = "escapement";

  @Option(
      names = "--json",
      description = "Print only the addresses, as one line of JSON, when everything is ready.")
  private boolean json;

  @Option(
      names = "--sample",
      description =
          "Send a few sample requests a second, so that the console has something to show. Some"
              + " fail on purpose. The next start without this option cancels what is left of them.")
  private boolean sample;

  /** For escapement-dev and escapement-test. Implies --json. */
  @Option(names = "--attached", hidden = true)
  private AttachedRun.@Nullable Mode attached;

  public UpCommand() {
    super(
        Group.UP,
        Group.TOPICS,
        Group.INGEST,
        Group.RELAY,
        Group.DISPATCHER,
        Group.CONSOLE,
        Group.MONITORING);
  }

  @Override
  protected void addOptions(CommandSpec ownSpec) {
    addNoKafka(
        ownSpec,
        "Start no broker. The data directory keeps this mode, until --set kafka.enabled=true.");
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config config = config();
    if (attached != null) {
      new AttachedRun(this::print).run(attached, config);
      return DONE;
    }
    EmbeddedStack.Config servers = servers(config);
    StopSignal stop = StopSignal.install();
    if (sample) {
      Logging.hideFromConsole(SampleHandler::isExpected);
    }
    Set<Extra> extras = sample ? Set.of(Extra.CONSOLE, Extra.SAMPLE) : Set.of(Extra.CONSOLE);
    try (StubProvider provider = StubProvider.start(StubProvider.Config.ephemeral());
        LocalEscapement local =
            stop.whileStarting(
                () ->
                    LocalEscapement.start(
                        config, servers, provider.url(), extras, this::printProgress));
        Monitoring monitoring = Monitoring.open(config, local.parts())) {
      logTo(servers.directory().resolve("logs"));
      if (json) {
        print(
            Addresses.json(
                local.assembly().config(), local.consoleAddress(), monitoring.address()));
      } else {
        printIntroduction(local, monitoring.address(), local.consoleAddress());
      }
      SampleTraffic traffic =
          sample ? DemoSetup.startSample(local.stack(), local.assembly()) : null;
      try (traffic) {
        local.parts().await(stop.requested());
      }
      printProgress("", "finishing running tasks and stopping");
    }
    printProgress("stopped; the data is in " + servers.directory());
    return DONE;
  }

  static EmbeddedStack.Config servers(Config config) {
    return new EmbeddedStack.Config(
        Path.of(config.text(Key.DATA_DIR)).toAbsolutePath().normalize(),
        DATABASE,
        config.number(Key.UP_POSTGRES_PORT),
        config.number(Key.UP_KAFKA_PORT),
        false);
  }

  private void printProgress(String... lines) {
    if (!json) {
      print(lines);
    }
  }

  /**
   * Any user of this machine can change the embedded database, so the console allows changes too.
   */
  static Console openConsole(Config config) {
    return new Assembly(
            config.text(Key.CONSOLE_OPERATOR_USER).isEmpty()
                ? config.with(Key.CONSOLE_OPERATOR_USER, EmbeddedDatabase.USER)
                : config)
        .openConsole();
  }

  static void logTo(Path logs) {
    try {
      Files.createDirectories(logs);
    } catch (IOException e) {
      throw new CommandFailure("data.dir: " + logs + " can't be written: " + e.getMessage(), e);
    }
    Logging.addFile(logs.resolve("escapement.log"));
  }

  private void printIntroduction(LocalEscapement local, String monitoring, String console) {
    EmbeddedStack stack = local.stack();
    Config config = local.assembly().config();
    boolean kafka = !KafkaMode.isOff(config);
    print(
        "",
        "Escapement is up.",
        "  console     " + console,
        "  Kafka       " + (kafka ? stack.bootstrapServers() : "not used"),
        "  PostgreSQL  %s user %s; passwords are not checked"
            .formatted(stack.jdbcUrl(), EmbeddedDatabase.USER),
        "  metrics     " + (monitoring.isEmpty() ? "off" : monitoring + "/metrics"),
        "  log         " + stack.directory().resolve("logs").resolve("escapement.log"));
    String status = "  " + launcher() + " status" + flag(" --ledger-url=", stack.jdbcUrl());
    String psql =
        "  psql -h 127.0.0.1 -p %s -U %s %s -c "
            .formatted(stack.postgresPort(), EmbeddedDatabase.USER, DATABASE);
    if (kafka) {
      printKafkaExamples(stack.bootstrapServers(), config.topics().requests(), status, psql);
    } else {
      print(
          "",
          "Try in another terminal:",
          psql + "\"select escapement.enqueue('/me', '1', 'demo.reminder.send', '{}', 'north')\"",
          status);
    }
    print("", "Ctrl-C stops it.");
  }

  private void printKafkaExamples(String bootstrap, String requests, String status, String psql) {
    print(
        "  sample      "
            + (sample
                ? "on; some tasks fail on purpose, and only the log file has their warnings"
                : "off; start with --sample to see traffic in the console"),
        "",
        "Try in another terminal:",
        "  " + launcher() + " submit " + example() + flag(" --kafka-bootstrap-servers=", bootstrap),
        status,
        psql + "'table escapement.backlog'",
        "  kafka-console-producer.sh --bootstrap-server " + bootstrap + " --topic " + requests,
        "    and enter: {\"specversion\":\"1.0\",\"source\":\"/me\",\"id\":\"1\",\"tenant\":\"north\","
            + "\"type\":\"demo.reminder.send\",\"delayms\":3000}");
  }

  /** The flag that another command needs; empty if its default is right. */
  private static String flag(String flag, String value) {
    Config defaults = Config.defaults();
    boolean isDefault =
        value.equals(defaults.text(Key.KAFKA_BOOTSTRAP_SERVERS))
            || value.equals(defaults.text(Key.LEDGER_URL));
    return isDefault ? "" : flag + value;
  }
}
