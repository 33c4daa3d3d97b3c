package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Monitoring;
import io.escapement.assembly.Part;
import io.escapement.assembly.Parts;
import io.escapement.assembly.WaitingStart;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.ledger.Role;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Runs a part until a signal stops it. */
abstract class PartCommand extends ConfiguredCommand {

  private final String name;
  private final @Nullable Role role;

  /** The role is null for a part that needs no database. */
  PartCommand(String name, @Nullable Role role, Group ownGroup) {
    super(Group.LEDGER, Group.KAFKA, Group.TOPICS, ownGroup, Group.MONITORING, Group.START);
    this.name = name;
    this.role = role;
  }

  abstract Part start(Assembly assembly);

  @Override
  public final Integer call() throws InterruptedException {
    StopSignal stop = StopSignal.install();
    Config config = config();
    Parts parts = new Parts();
    // Monitors are answered until the last part has stopped.
    try (Monitoring monitoring = Monitoring.open(config, parts);
        parts) {
      Assembly assembly = new Assembly(config);
      Optional<Part> part =
          Boolean.parseBoolean(config.text(Key.START_WAIT))
              ? new WaitingStart(config, role, stop.requested())
                  .run(
                      () -> start(assembly),
                      cause -> {
                        parts.setWaiting(name, cause);
                        announce("waits for a server", monitoring);
                      })
              : Optional.of(start(assembly));
      if (part.isPresent()) {
        parts.add(part.get());
        announce("runs", monitoring);
        parts.await(stop.requested());
      }
      monitoring.stopping();
      print("stopping");
    }
    print("stopped");
    return DONE;
  }

  private void announce(String state, Monitoring monitoring) {
    print(name + " " + state + "; Ctrl-C or SIGTERM stops it, a second one stops it immediately");
    if (!monitoring.address().isEmpty()) {
      print("metrics and health: " + monitoring.address());
    }
  }

  @Command(
      name = "ingest",
      description = {
        "Runs ingest, which accepts or refuses requests from Kafka.",
        "You can run several processes; they share the partitions."
      })
  static final class Ingest extends PartCommand {
    Ingest() {
      super("ingest", Role.INGEST, Group.INGEST);
    }

    @Override
    Part start(Assembly assembly) {
      return assembly.startIngest();
    }
  }

  @Command(
      name = "relay",
      description = {
        "Runs a relay, which sends receipts, outcomes and dispatch hints from the ledger to Kafka.",
        "You can run several processes; one works, and the others take over if it stops."
      })
  static final class Relay extends PartCommand {
    Relay() {
      super("relay", Role.RELAY, Group.RELAY);
    }

    @Override
    Part start(Assembly assembly) {
      return assembly.startRelay();
    }
  }

  @Command(
      name = "dispatch",
      description = {
        "Runs a dispatcher, which executes due tasks with your handlers and channels.",
        "You can run several processes; they share the tasks. Put the jars with your handlers into"
            + " the directory handlers of the distribution."
      })
  static final class Dispatch extends PartCommand {
    Dispatch() {
      super("dispatcher", Role.DISPATCHER, Group.DISPATCHER);
    }

    @Override
    Part start(Assembly assembly) {
      return assembly.startDispatcher();
    }
  }

  @Command(
      name = "views",
      description = {
        "Runs the views, which publish how full each budget is and what happened in each minute.",
        "You can run several processes; they share the work. Everything else works without them."
      })
  static final class Views extends PartCommand {
    Views() {
      super("views", null, Group.VIEWS);
    }

    @Override
    Part start(Assembly assembly) {
      return assembly.startViews();
    }
  }
}
