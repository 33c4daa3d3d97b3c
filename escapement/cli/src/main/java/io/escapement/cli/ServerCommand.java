package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key.Group;
import io.escapement.console.Console;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.ProcessReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

@Command(
    name = "server",
    description = {
      "Runs ingest, a relay, a dispatcher, the views and the console in one process.",
      "Run migrate first. For high availability, run two of these processes. If the ledger runs"
          + " without Kafka, the relay and the views are left out."
    })
final class ServerCommand extends PartCommand {

  @Option(
      names = "--without",
      paramLabel = "PART",
      split = ",",
      description = "Parts to leave out: ingest, relay, dispatch, views, console.")
  private List<String> without = List.of();

  private final List<String> addresses = new ArrayList<>();

  ServerCommand() {
    super("server", Group.INGEST, Group.RELAY, Group.DISPATCHER, Group.VIEWS, Group.CONSOLE);
  }

  /** They stop in the reverse order, so the relay still sends the last receipts and outcomes. */
  @Override
  List<Start> starts() {
    Map<String, Start> all = new LinkedHashMap<>();
    all.put("relay", RELAY);
    all.put("console", new Start("console", null, this::startConsole));
    all.put("views", VIEWS);
    all.put("dispatch", DISPATCH);
    all.put("ingest", INGEST);
    for (String part : without) {
      if (!all.containsKey(part)) {
        throw new ConfigException(
            "--without is '%s'; write ingest, relay, dispatch, views or console".formatted(part));
      }
    }
    without.forEach(all::remove);
    if (all.isEmpty()) {
      throw new ConfigException("--without leaves nothing to run; name fewer parts");
    }
    return List.copyOf(all.values());
  }

  @Override
  protected void addOptions(CommandSpec ownSpec) {
    addNoKafka(ownSpec, "Run on PostgreSQL alone, without relay and views.");
  }

  /** The views need no database. The dispatcher is preferred, because it is the first to wait. */
  @Override
  Optional<Start> modeReader(List<Start> starts) {
    return starts.contains(DISPATCH)
        ? Optional.of(DISPATCH)
        : starts.reversed().stream().filter(start -> !start.equals(VIEWS)).findFirst();
  }

  @Override
  List<Start> select(List<Start> starts, Config config) {
    List<Start> others =
        starts.stream().filter(start -> !start.equals(RELAY) && !start.equals(VIEWS)).toList();
    // If nothing else is left, these two refuse to start and say why.
    return KafkaMode.isOff(config) && !others.isEmpty() ? others : starts;
  }

  @Override
  List<String> addresses() {
    return addresses;
  }

  private Part startConsole(Assembly assembly) {
    Console console = assembly.openConsole();
    addresses.add("console: " + console.address());
    return new Part(
        "console",
        () -> ProcessReport.of("RUNNING", 1, List.of()),
        Optional::empty,
        console::close);
  }
}
