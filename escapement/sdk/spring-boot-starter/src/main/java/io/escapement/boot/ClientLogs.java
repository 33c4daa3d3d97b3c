package io.escapement.boot;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.escapement.errors.ProducerRetries;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.filter.AbstractFilter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/**
 * Fits Escapement's lines into an application's log. It drops the INFO lines of the Kafka clients,
 * pools and Debezium that Escapement runs, of which a start has hundreds, and their harmless
 * warnings. A level would not do, because the application's own clients use the same loggers.
 * Escapement's own warnings get the {@link PropertyNames}.
 */
public final class ClientLogs {

  private static final Logger LOG = LoggerFactory.getLogger(ClientLogs.class);
  private static final ThreadLocal<Boolean> MARK =
      new InheritableThreadLocal<>() {
        // Runs in the thread that creates the new one.
        @Override
        protected Boolean childValue(Boolean marked) {
          return Boolean.TRUE.equals(marked) && !runsTasks();
        }
      };

  private ClientLogs() {}

  /** Does nothing unless the application logs with Logback or Log4j 2. */
  public static synchronized void install() {
    String library = LoggerFactory.getILoggerFactory().getClass().getName();
    if (library.startsWith("ch.qos.logback.")) {
      LogbackFilter.install();
    } else if (library.startsWith("org.apache.logging.slf4j.")) {
      Log4jFilter.install();
    }
  }

  /**
   * Drops the lines during a call, and permanently in the threads that the call starts, except
   * those that run tasks.
   */
  public static <T> T quietly(Supplier<T> call) {
    MARK.set(true);
    try {
      return call.get();
    } finally {
      MARK.remove();
    }
  }

  private static boolean hides(String level, String logger, @Nullable String message) {
    // Kafka 4 warns of each lookup of an offset in a partition that the consumer does not read.
    boolean harmless =
        (logger.endsWith(".OffsetFetcherUtils")
                && message != null
                && message.endsWith("no longer assigned"))
            || ProducerRetries.isNoise(logger, message);
    if (!level.equals("INFO") && !harmless) {
      return false;
    }
    boolean library =
        logger.startsWith("org.apache.kafka.")
            || logger.startsWith("io.debezium.")
            || logger.startsWith("com.zaxxer.");
    return (library
            ? Boolean.TRUE.equals(MARK.get()) && !runsTasks()
            : logger.startsWith("io.escapement.shaded."))
        && !LOG.isDebugEnabled();
  }

  private static boolean isOwnWarning(String level, String logger) {
    return (level.equals("WARN") || level.equals("ERROR")) && logger.startsWith("io.escapement.");
  }

  /** A filter can't change a line, so it logs another. Returns whether it has. */
  private static boolean replaces(
      String level, String logger, String message, @Nullable Throwable thrown) {
    String changed = PropertyNames.in(message);
    if (changed.equals(message)) {
      return false;
    }
    if (level.equals("WARN")) {
      LoggerFactory.getLogger(logger).warn(changed, thrown);
    } else {
      LoggerFactory.getLogger(logger).error(changed, thrown);
    }
    return true;
  }

  /** Handlers and channels may use the application's clients. Channels have virtual threads. */
  private static boolean runsTasks() {
    Thread thread = Thread.currentThread();
    return thread.isVirtual() || thread.getName().startsWith("escapement-handler-");
  }

  private static final class LogbackFilter extends TurboFilter {
    static void install() {
      if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context
          && context.getTurboFilterList().stream().noneMatch(LogbackFilter.class::isInstance)) {
        LogbackFilter filter = new LogbackFilter();
        filter.start();
        context.addTurboFilter(filter);
      }
    }

    @Override
    public FilterReply decide(
        Marker marker,
        ch.qos.logback.classic.Logger logger,
        Level level,
        @Nullable String message,
        Object @Nullable [] arguments,
        @Nullable Throwable thrown) {
      if (message != null && isOwnWarning(level.toString(), logger.getName())) {
        FormattingTuple line = MessageFormatter.arrayFormat(message, arguments);
        Throwable cause = thrown == null ? line.getThrowable() : thrown;
        if (replaces(level.toString(), logger.getName(), line.getMessage(), cause)) {
          return FilterReply.DENY;
        }
      }
      return hides(level.toString(), logger.getName(), message)
          ? FilterReply.DENY
          : FilterReply.NEUTRAL;
    }
  }

  static final class Log4jFilter extends AbstractFilter {
    private static final Log4jFilter INSTANCE = new Log4jFilter();

    static void install() {
      if (LogManager.getContext(false)
          instanceof org.apache.logging.log4j.core.LoggerContext context) {
        context
            .getConfiguration()
            .getLoggers()
            .values()
            .forEach(
                logger -> {
                  logger.removeFilter(INSTANCE);
                  logger.addFilter(INSTANCE);
                });
      }
    }

    @Override
    public Result filter(LogEvent event) {
      String level = event.getLevel().name();
      String logger = event.getLoggerName();
      String message = String.valueOf(event.getMessage().getFormattedMessage());
      return hides(level, logger, message)
              || (isOwnWarning(level, logger)
                  && replaces(level, logger, message, event.getThrown()))
          ? Result.DENY
          : Result.NEUTRAL;
    }
  }
}
