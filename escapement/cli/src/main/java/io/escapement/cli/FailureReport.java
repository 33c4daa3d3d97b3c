package io.escapement.cli;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.ConfigException;
import io.escapement.console.ConsoleException;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.embedded.EmbeddedStartException;
import io.escapement.ingest.IngestException;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Suggestion;
import io.escapement.ledger.Texts;
import io.escapement.relay.RelayFailedException;
import java.io.PrintStream;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Prints errors as one line that names the cause and the fix. With {@code --verbose}, it adds the
 * stack trace.
 */
final class FailureReport {

  private static final int USAGE_ERROR = 2;

  private final PrintStream err;

  FailureReport(PrintStream err) {
    this.err = err;
  }

  int invalidArguments(ParameterException e, String[] arguments) {
    CommandLine command = e.getCommandLine();
    String help = command.getCommandSpec().qualifiedName() + " --help";
    String problem = argumentProblem(e);
    print(problem + " (see " + help + ")");
    if (List.of(arguments).contains("--verbose") || List.of(arguments).contains("-v")) {
      // The exception's own message quotes the arguments, which may be passwords.
      Exception shown = new IllegalArgumentException(problem);
      shown.setStackTrace(e.getStackTrace());
      shown.printStackTrace(err);
    }
    return USAGE_ERROR;
  }

  int failedExecution(Exception e, CommandLine command, ParseResult parsed) {
    if (e instanceof CommandFailure || e instanceof DispatcherException) {
      // One line for each finding of the doctor.
      message(e).lines().forEach(this::print);
    } else {
      print(explain(e));
    }
    if (CommandTree.isVerbose(command)) {
      e.printStackTrace(err);
    }
    boolean usageError =
        e instanceof ConfigException || (e instanceof CommandFailure f && f.isUsageError());
    return usageError ? USAGE_ERROR : ConfiguredCommand.FAILED;
  }

  private static String explain(Exception e) {
    return switch (e) {
      case EmbeddedStartException start -> explain(start);
      case LedgerUnavailableException unavailable -> message(unavailable);
      case LedgerException lost when ConnectionFailures.isOutage(lost) -> Texts.oneLine(lost);
      case LedgerException failed -> "the ledger failed: " + Texts.oneLine(failed);
      case ConfigException invalid -> message(invalid);
      case ConsoleException failed -> message(failed);
      case KafkaUnavailableException unavailable -> message(unavailable);
      case IngestException failed -> message(failed);
      case RelayFailedException failed -> message(failed);
      default -> "unexpected error: " + e + " (--verbose shows the stack trace)";
    };
  }

  private static String message(Throwable e) {
    return Objects.requireNonNullElse(e.getMessage(), e.toString());
  }

  private static String explain(EmbeddedStartException e) {
    return switch (e.reason()) {
      case POSTGRES_PORT_TAKEN ->
          "up.postgres-port: %s; choose another with --up-postgres-port, or 0 for a free one"
              .formatted(message(e));
      case KAFKA_PORT_TAKEN ->
          "up.kafka-port: %s; choose another with --up-kafka-port, or 0 for a free one"
              .formatted(message(e));
      case DIRECTORY_NOT_WRITABLE ->
          "data.dir: " + message(e) + "; choose a writable directory with --data-dir";
      case DIRECTORY_IN_USE ->
          "data.dir: "
              + message(e)
              + "; stop that process, or choose another directory with --data-dir";
      case DIRECTORY_OF_OTHER_VERSION ->
          "data.dir: %s; choose another directory with --data-dir, or migrate the data with pg_dump"
              .formatted(message(e));
      case SERVERS_LEFT_OUT ->
          "this distribution contains no PostgreSQL and no Kafka broker; use the full distribution,"
              + " or your own servers";
      case SERVER_FAILED -> message(e);
    };
  }

  private void print(String message) {
    err.println("escapement: " + message.strip().replaceAll("\\s*[\\r\\n]+\\s*", " "));
    err.flush();
  }

  private static String argumentProblem(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
      String wrong = unmatched.getUnmatched().get(0);
      String name =
          wrong.startsWith("-") ? wrong.replaceFirst("(?s)=.*", "") : LedgerUrl.shown(wrong);
      return (wrong.startsWith("-") ? "unknown option " : "unknown argument ")
          + name
          + Suggestion.didYouMean(name, knownNames(unmatched.getCommandLine(), name));
    }
    // Such as: Expected parameter for option '--config' but found '--ledger-password=…'
    return message(e).replaceFirst("(?s)( but found '-[^=']*)=.*", "$1'");
  }

  private static Collection<String> knownNames(CommandLine command, String wrong) {
    return wrong.startsWith("-")
        ? command.getCommandSpec().optionsMap().keySet()
        : command.getSubcommands().keySet();
  }
}
