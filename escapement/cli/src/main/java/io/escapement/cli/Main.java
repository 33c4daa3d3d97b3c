package io.escapement.cli;

import io.escapement.cli.base.ConfiguredCommand;
import java.io.PrintStream;
import java.util.Map;

/** The entry point of {@code bin/escapement}. */
public final class Main {

  private Main() {}

  public static void main(String[] arguments) {
    int code = ConfiguredCommand.FAILED;
    try {
      code = run(new Terminal(System.out, System.err), System.getenv(), arguments);
    } catch (Error e) {
      e.printStackTrace(System.err);
    }
    // Threads of Kafka's and PostgreSQL's clients could keep the process alive.
    System.exit(code);
  }

  /** Returns the exit code: 0 success, 1 failure, 2 invalid command or setting. */
  public static int run(Terminal terminal, Map<String, String> environment, String... arguments) {
    String[] current = DeprecatedCommands.translate(arguments);
    return CommandTree.build(terminal, environment, current.length == 0 ? "" : current[0])
        .execute(current);
  }

  public record Terminal(PrintStream out, PrintStream err) {}
}
