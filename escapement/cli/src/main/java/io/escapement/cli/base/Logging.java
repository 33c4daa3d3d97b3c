package io.escapement.cli.base;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.escapement.errors.ProducerRetries;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.logging.LogManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures logging to standard error: Escapement's warnings or, with {@code --verbose}, its
 * progress and the warnings of libraries. By default libraries log nothing, because their important
 * errors arrive as exceptions.
 */
public final class Logging {

  /** The context of an attempt, if there is one. */
  private static final String CONTEXT = "%replace( [%X]){' \\[\\]', ''}";

  private static final String PATTERN =
      "%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg" + CONTEXT + "%n";
  private static final String FILE_PATTERN =
      "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level [%thread] %logger - %msg" + CONTEXT + "%n";
  private static final String CONSOLE = "console";
  private static final String ESCAPEMENT = "io.escapement";

  private Logging() {}

  public static void setUp(boolean verbose) {
    LogManager.getLogManager().reset();
    SLF4JBridgeHandler.install();
    LoggerContext context = context();
    context.reset();
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setName(CONSOLE);
    console.setTarget("System.err");
    console.addFilter(new ConsoleFilter(verbose));
    start(console, context, PATTERN);
    setLevels(context, verbose ? Level.WARN : Level.OFF, verbose ? Level.INFO : Level.WARN);
  }

  /** Writes one JSON object a line to standard error from now on. */
  static void useJson() {
    JsonEncoder encoder = new JsonEncoder();
    encoder.setContext(context());
    encoder.setWithContext(false);
    encoder.setWithSequenceNumber(false);
    encoder.setWithNanoseconds(false);
    encoder.setWithMessage(false);
    encoder.setWithArguments(false);
    encoder.setWithFormattedMessage(true);
    encoder.start();
    if (context().getLogger(Logger.ROOT_LOGGER_NAME).getAppender(CONSOLE)
        instanceof ConsoleAppender<ILoggingEvent> console) {
      console.setEncoder(encoder);
    }
  }

  /**
   * Also logs to a file, with the detail of {@code --verbose}. Kafka's loggers are turned off,
   * because they warn of problems from which Kafka recovers by itself.
   */
  public static void addFile(Path file) {
    FileAppender<ILoggingEvent> appender = new FileAppender<>();
    appender.setFile(file.toString());
    start(appender, context(), FILE_PATTERN);
    context().getLogger("org.apache.kafka").setLevel(Level.OFF);
    context().getLogger("kafka").setLevel(Level.OFF);
    setLevels(context(), Level.WARN, Level.INFO);
  }

  /** Keeps these messages off standard error. A log file still gets them. */
  public static void hideFromConsole(Predicate<String> messages) {
    if (context().getLogger(Logger.ROOT_LOGGER_NAME).getAppender(CONSOLE)
        instanceof ConsoleAppender<ILoggingEvent> console) {
      console.addFilter(
          new Filter<>() {
            @Override
            public FilterReply decide(ILoggingEvent event) {
              return messages.test(String.valueOf(event.getFormattedMessage()))
                  ? FilterReply.DENY
                  : FilterReply.NEUTRAL;
            }
          });
    }
  }

  public static void turnOff() {
    setLevels(context(), Level.OFF, Level.OFF);
  }

  private static void setLevels(LoggerContext context, Level libraries, Level escapement) {
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(libraries);
    context.getLogger(ESCAPEMENT).setLevel(escapement);
  }

  private static void start(
      OutputStreamAppender<ILoggingEvent> appender, LoggerContext context, String pattern) {
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern(pattern);
    encoder.start();
    appender.setContext(context);
    appender.setEncoder(encoder);
    appender.start();
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
  }

  private static LoggerContext context() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      return context;
    }
    throw new IllegalStateException("the logging library is not Logback");
  }

  /** Keeps the console's levels when a file needs more detail, and drops harmless retries. */
  static final class ConsoleFilter extends Filter<ILoggingEvent> {
    private final boolean verbose;

    ConsoleFilter(boolean verbose) {
      this.verbose = verbose;
    }

    @Override
    public FilterReply decide(ILoggingEvent event) {
      boolean own = event.getLoggerName().startsWith(ESCAPEMENT);
      Level min = verbose ? (own ? Level.INFO : Level.WARN) : (own ? Level.WARN : Level.OFF);
      return event.getLevel().isGreaterOrEqual(min)
              && !ProducerRetries.isNoise(event.getLoggerName(), event.getMessage())
          ? FilterReply.NEUTRAL
          : FilterReply.DENY;
    }
  }
}
