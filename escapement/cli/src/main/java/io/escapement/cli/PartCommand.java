package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Monitoring;
import io.escapement.assembly.Part;
import io.escapement.assembly.Parts;
import io.escapement.assembly.WaitingStart;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Runs parts until a signal stops them. */
abstract class PartCommand extends ConfiguredCommand {

  /**
   * How to start a part.
   *
   * @param role null for a part that needs no database
   */
  record Start(String name, @Nullable Role role, Function<Assembly, Part> start) {}

  static final Start INGEST = new Start("ingest", Role.INGEST, Assembly::startIngest);
  static final Start RELAY = new Start("relay", Role.RELAY, Assembly::startRelay);
  static final Start DISPATCH = new Start("dispatcher", Role.DISPATCHER, Assembly::startDispatcher);
  static final Start VIEWS = new Start("views", null, Assembly::startViews);

  private final String name;

  PartCommand(String name, Group... ownGroups) {
    super(
        Stream.concat(
                Stream.of(Group.LEDGER, Group.KAFKA, Group.TOPICS, Group.MONITORING, Group.START),
                Stream.of(ownGroups))
            .toArray(Group[]::new));
    this.name = name;
  }

  /** The parts in the order of their start. They stop in the reverse order. */
  abstract List<Start> starts();

  /**
   * Returns the part whose role reads the ledger's mode before any part starts; empty if each part
   * does so itself.
   */
  Optional<Start> modeReader(List<Start> starts) {
    return Optional.empty();
  }

  /** Those of the parts that run with these settings. */
  List<Start> select(List<Start> starts, Config config) {
    return starts;
  }

  /** Lines that follow the announcement. */
  List<String> addresses() {
    return List.of();
  }

  @Override
  public final Integer call() throws InterruptedException {
    StopSignal stop = StopSignal.install();
    Config given = config();
    List<Start> wanted = starts();
    Parts parts = new Parts();
    // Monitors are answered until the last part has stopped.
    try (Monitoring monitoring = Monitoring.open(given, parts);
        parts) {
      Config config =
          modeReader(wanted)
              .flatMap(reader -> resolveMode(reader, given, stop, parts, monitoring))
              .orElse(given);
      Assembly assembly = new Assembly(config);
      List<Start> starts = select(wanted, config);
      // The dispatcher runs without Kafka, and ingest works while it waits for it.
      boolean waits = Boolean.parseBoolean(config.text(Key.START_WAIT));
      Comparator<Start> order =
          Comparator.comparingInt(one -> waits ? -List.of(INGEST, DISPATCH).indexOf(one) : 0);
      for (Start start : starts.stream().sorted(order).toList()) {
        if (!stop.requested().isDone()) {
          start(start, assembly, stop, parts, monitoring)
              .ifPresent(part -> parts.add(part, starts.indexOf(start)));
        }
      }
      if (!stop.requested().isDone()) {
        parts.started();
        announce("runs", monitoring);
        parts.await(stop.requested());
      }
      monitoring.stopping();
      print("stopping");
    }
    print("stopped");
    return DONE;
  }

  /** Empty after a request to stop. */
  private Optional<Part> start(
      Start start, Assembly assembly, StopSignal stop, Parts parts, Monitoring monitoring) {
    if (!Boolean.parseBoolean(assembly.config().text(Key.START_WAIT))) {
      return Optional.of(start.start().apply(assembly));
    }
    return new WaitingStart(assembly, start.name(), start.role(), stop.requested())
        .run(start.start(), cause -> reportWaiting(start, cause, parts, monitoring));
  }

  /** Empty after a request to stop. */
  private Optional<Config> resolveMode(
      Start reader, Config config, StopSignal stop, Parts parts, Monitoring monitoring) {
    Role role = Objects.requireNonNullElse(reader.role(), Role.READER);
    if (!Boolean.parseBoolean(config.text(Key.START_WAIT))) {
      return Optional.of(KafkaMode.resolve(config, role));
    }
    return new WaitingStart(new Assembly(config), reader.name(), role, stop.requested())
        .resolveMode(cause -> reportWaiting(reader, cause, parts, monitoring));
  }

  private void reportWaiting(Start start, String cause, Parts parts, Monitoring monitoring) {
    parts.setWaiting(start.name(), cause);
    announce("waits for PostgreSQL or Kafka", monitoring);
  }

  private void announce(String state, Monitoring monitoring) {
    print(name + " " + state + "; Ctrl-C or SIGTERM stops it, a second one stops it immediately");
    if (!monitoring.address().isEmpty()) {
      print("metrics and health: " + monitoring.address());
    }
    addresses().forEach(this::print);
  }

  abstract static class SinglePart extends PartCommand {
    private final Start part;

    SinglePart(Start part, Group group) {
      super(part.name(), group);
      this.part = part;
    }

    @Override
    List<Start> starts() {
      return List.of(part);
    }
  }

  @Command(
      name = "ingest",
      description = {
        "Runs ingest, which accepts or refuses requests from Kafka and from the database.",
        "You can run several processes; they share the partitions."
      })
  static final class Ingest extends SinglePart {
    Ingest() {
      super(INGEST, Group.INGEST);
    }
  }

  @Command(
      name = "relay",
      description = {
        "Runs a relay, which sends receipts, outcomes and dispatch hints from the ledger to Kafka.",
        "You can run several processes; one works, and the others take over if it stops."
      })
  static final class Relay extends SinglePart {
    Relay() {
      super(RELAY, Group.RELAY);
    }
  }

  @Command(
      name = "dispatch",
      description = {
        "Runs a dispatcher, which executes due tasks with your handlers and channels.",
        "You can run several processes; they share the tasks. Put your handlers' jars into"
            + " the distribution's handlers directory."
      })
  static final class Dispatch extends SinglePart {
    Dispatch() {
      super(DISPATCH, Group.DISPATCHER);
    }
  }

  @Command(
      name = "views",
      description = {
        "Runs the views, which publish each budget's pressure and the rates per minute.",
        "You can run several processes; they share the work. Everything else works without them."
      })
  static final class Views extends SinglePart {
    Views() {
      super(VIEWS, Group.VIEWS);
    }
  }
}
