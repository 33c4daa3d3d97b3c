package io.escapement.cli;

import io.escapement.assembly.Assembly;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key.Group;
import io.escapement.console.Console;
import picocli.CommandLine.Command;

@Command(
    name = "console",
    description = {
      "Serves the web console: problems, charts, tasks, schedules, limits and tenants.",
      "It needs only the ledger's database."
    })
final class ConsoleCommand extends ConfiguredCommand {

  ConsoleCommand() {
    super(Group.LEDGER, Group.CONSOLE);
  }

  @Override
  public Integer call() {
    StopSignal stop = StopSignal.install();
    try (Console console = new Assembly(config()).openConsole()) {
      print("the console is at " + console.address() + "; Ctrl-C or SIGTERM stops it");
      stop.requested().join();
    }
    return DONE;
  }
}
