package io.escapement.cli;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.Main.Terminal;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.embedded.stub.StubProvider;
import io.escapement.embedded.stub.StubStartException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs the stub until a signal stops it. It has options, but no settings. */
@Command(
    name = "stub-provider",
    sortOptions = false,
    description = {
      "Runs a simulated HTTP provider for testing channels. A script decides how it answers each"
          + " call: accept, refuse, hang, drop the connection or forget the message. It counts what"
          + " it has delivered.",
      "POST /messages is a call, GET /messages/{reference} a query, PUT /stub/scripts/{reference}"
          + " sets a script, GET /stub/counts returns the counts. docs/reference/stub-provider.md describes"
          + " all of it. Ctrl-C or SIGTERM stops it; it keeps no data."
    })
final class StubProviderCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Option(
      names = "--port",
      paramLabel = "N",
      defaultValue = "0",
      description = "Port to listen on; 0 selects a free port. Default: ${DEFAULT-VALUE}")
  private int port;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      defaultValue = StubProvider.Config.LOOPBACK,
      description =
          "Address to listen on. Everyone who can reach it can control the stub. Default:"
              + " ${DEFAULT-VALUE}")
  private String host = StubProvider.Config.LOOPBACK;

  @Option(
      names = "--signing-secret",
      paramLabel = "whsec_...",
      description =
          "Answer 401 to calls that are not signed with this secret according to Standard Webhooks.")
  private @Nullable String signingSecret;

  private StubProviderCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  static CommandLine build(Terminal terminal) {
    CommandLine line = new CommandLine(new StubProviderCommand(terminal));
    line.getCommandSpec().mixinStandardHelpOptions(true);
    return line;
  }

  @Override
  public Integer call() {
    StopSignal stop = StopSignal.install();
    try (StubProvider stub =
        StubProvider.start(new StubProvider.Config(host, port, signingSecret))) {
      terminal.out().println(stub.greeting());
      terminal.out().flush();
      stop.requested().join();
    } catch (StubStartException e) {
      String message = String.valueOf(e.getMessage());
      throw e.isWrongUse() ? CommandFailure.usageError(message, e) : new CommandFailure(message, e);
    }
    return ConfiguredCommand.DONE;
  }
}
