package io.escapement.cli;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.Main.Terminal;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.cli.base.Logging;
import io.escapement.cli.operator.AuditCommand;
import io.escapement.cli.operator.ChangeCommand;
import io.escapement.cli.operator.FailuresCommand;
import io.escapement.cli.operator.PauseCommand;
import io.escapement.cli.operator.SettleCommand;
import io.escapement.cli.operator.ShowCommand;
import io.escapement.cli.operator.StatusCommand;
import io.escapement.cli.operator.TasksCommand;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/** Creates the program's commands. */
final class CommandTree {

  private CommandTree() {}

  static CommandLine build(Terminal terminal, Map<String, String> environment) {
    return build(terminal, environment, "");
  }

  /** If {@code first} names a command, only that one is described, which saves time. */
  static CommandLine build(Terminal terminal, Map<String, String> environment, String first) {
    Map<String, Supplier<?>> commands = commands(terminal);
    CommandLine root = new CommandLine(new Root());
    commands.forEach(
        (name, command) -> {
          if (name.equals(first) || !commands.containsKey(first)) {
            root.addSubcommand(name, command.get());
          }
        });
    attach(root, terminal, environment);
    FailureReport report = new FailureReport(terminal.err());
    root.setOut(writer(terminal.out()));
    root.setErr(writer(terminal.err()));
    root.setUsageHelpAutoWidth(true);
    root.setParameterExceptionHandler(report::invalidArguments);
    root.setExecutionExceptionHandler(report::failedExecution);
    root.setExecutionStrategy(CommandTree::setUpAndRun);
    return root;
  }

  private static int setUpAndRun(ParseResult parsed) {
    Logging.setUp(isVerbose(parsed.commandSpec().commandLine()));
    return new CommandLine.RunLast().execute(parsed);
  }

  /** The option can stand before or after the command. */
  static boolean isVerbose(CommandLine command) {
    CommandLine top = command;
    while (top.getParent() != null) {
      top = top.getParent();
    }
    return top.getCommand() instanceof Root root && root.verbose();
  }

  /** By name, in the order of the help. */
  private static Map<String, Supplier<?>> commands(Terminal terminal) {
    Map<String, Supplier<?>> commands = new LinkedHashMap<>();
    Supplier<CommandLine> missing =
        () -> new CommandLine(new MissingCommand()).setUnmatchedArgumentsAllowed(true);
    commands.put("demo", missing);
    commands.put("up", missing);
    for (ConfiguredCommand command :
        List.of(
            new SubmitCommand(),
            new StatusCommand(),
            new TasksCommand(),
            new ShowCommand(),
            new ChangeCommand.Cancel(),
            new ChangeCommand.Retry(),
            new ChangeCommand.RunNow(),
            new PauseCommand.Pause(),
            new PauseCommand.Resume(),
            new FailuresCommand(),
            new SettleCommand(),
            new AuditCommand(),
            new ConsoleCommand(),
            new SetupCommand(),
            new MigrateCommand(),
            new DoctorCommand(),
            new ServerCommand(),
            new PartCommand.Ingest(),
            new PartCommand.Relay(),
            new PartCommand.Dispatch(),
            new PartCommand.Views())) {
      commands.put(nameOf(command.getClass()), () -> command);
    }
    commands.put(nameOf(StubProviderCommand.class), () -> StubProviderCommand.build(terminal));
    commands.put("bench", missing);
    ServiceLoader.load(OptionalCommand.class).stream()
        .forEach(optional -> commands.put(nameOf(optional.type()), optional));
    return commands;
  }

  private static String nameOf(Class<?> command) {
    return Objects.requireNonNull(command.getAnnotation(Command.class)).name();
  }

  private static void attach(CommandLine line, Terminal terminal, Map<String, String> environment) {
    if (line.getCommand() instanceof ConfiguredCommand command) {
      command.attach(line.getCommandSpec(), terminal.out(), terminal.err(), environment);
    }
    line.getSubcommands().values().forEach(one -> attach(one, terminal, environment));
  }

  private static PrintWriter writer(PrintStream stream) {
    return new PrintWriter(stream, true, StandardCharsets.UTF_8);
  }

  @Command(
      name = "escapement",
      description = "Executes delayed tasks with Kafka and PostgreSQL: on time, and only once.",
      versionProvider = Version.class,
      mixinStandardHelpOptions = true,
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "To see it work, run: escapement demo",
        "Settings are read from the defaults, a file (--config), the environment"
            + " (ESCAPEMENT_LEDGER_URL for ledger.url) and flags; later sources override earlier"
            + " ones.",
        "Exit codes: 0 success, 1 failure, 2 invalid command or setting; status has 3 and 4 too."
      })
  static final class Root {
    @Option(
        names = {"-v", "--verbose"},
        scope = ScopeType.INHERIT,
        description = "Log progress, and show stack traces of errors.")
    private boolean verbose;

    boolean verbose() {
      return verbose;
    }
  }

  /** Reads the version from the jar's manifest. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() {
      String version = Main.class.getPackage().getImplementationVersion();
      return new String[] {
        "escapement " + (version == null ? "(not packaged)" : version),
        "Java " + System.getProperty("java.version") + ", " + System.getProperty("java.vendor")
      };
    }
  }

  /** Takes the place of an {@link OptionalCommand} whose jar is missing. */
  @Command(description = "Only in the full distribution.")
  static final class MissingCommand implements Callable<Integer> {
    @Override
    public Integer call() {
      throw new CommandFailure(
          "this slim distribution has no demo, up and bench, because it contains no servers; use"
              + " the full distribution, or your own servers with migrate and server");
    }
  }
}
