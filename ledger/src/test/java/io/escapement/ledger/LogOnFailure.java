package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.opentest4j.TestAbortedException;
import org.slf4j.LoggerFactory;

/**
 * Holds the log back, and prints what was logged during a test or a class that fails. That includes
 * the lines of tests that ran beside it. JUnit loads it like {@link AwaitDefaults}; {@code
 * -Dtest.log=all} turns it off.
 */
public final class LogOnFailure
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        InvocationInterceptor {

  private static final int MAX_BYTES = 1 << 20;
  private static final Pattern RUNNER_FRAME =
      Pattern.compile("\t+at (org\\.junit\\.|org\\.apache\\.maven\\.|.*\\.ForkJoin).*\\R");

  /** Read before tests run: while another thread starts SLF4J, it hands out substitutes. */
  private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

  private static final Namespace STARTS = Namespace.create(LogOnFailure.class);
  private static final RecentBytes LOG = new RecentBytes();

  @Override
  public void beforeAll(ExtensionContext context) {
    begin(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    begin(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    end(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    end(context);
  }

  @Override
  public <T> T interceptTestClassConstructor(
      Invocation<T> invocation,
      ReflectiveInvocationContext<Constructor<T>> constructor,
      ExtensionContext context)
      throws Throwable {
    return proceed(invocation, context);
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> invocation, DynamicTestInvocationContext test, ExtensionContext context)
      throws Throwable {
    proceed(invocation, context);
  }

  /** For failures that the callbacks above don't see. */
  private static <T> T proceed(Invocation<T> invocation, ExtensionContext context)
      throws Throwable {
    long start = LOG.position();
    try {
      return invocation.proceed();
    } catch (Throwable failure) {
      print(context, start, failure);
      throw failure;
    }
  }

  /** Looks the appender up each time, because some tests configure Logback again. */
  private static synchronized void begin(ExtensionContext context) {
    if (!"all".equals(System.getProperty("test.log"))
        && ROOT.getAppender("OUT") instanceof ConsoleAppender<ILoggingEvent> console
        && !LOG.equals(console.getOutputStream())) {
      console.setOutputStream(LOG);
    }
    context.getStore(STARTS).put(context.getUniqueId(), LOG.position());
  }

  private static void end(ExtensionContext context) {
    Long start = context.getStore(STARTS).get(context.getUniqueId(), Long.class);
    if (start != null && context.getExecutionException().isPresent()) {
      print(context, start, context.getExecutionException().orElseThrow());
    }
  }

  private static void print(ExtensionContext context, long start, Throwable failure) {
    if (failure instanceof TestAbortedException) {
      System.out.println("skipped " + context.getDisplayName() + ": " + failure.getMessage());
      return;
    }
    // Without its line for each class, Surefire prints only the message.
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    System.out.print(RUNNER_FRAME.matcher(trace.toString()).replaceAll(""));
    String log = LOG.since(start);
    if (!log.isEmpty()) {
      String type = context.getTestClass().map(Class::getSimpleName).orElse("a dynamic test");
      System.out.printf("Log during %s, %s:%n%s", type, context.getDisplayName(), log);
    }
  }

  /** The last {@link #MAX_BYTES} that were written. */
  private static final class RecentBytes extends OutputStream {
    private final byte[] ring = new byte[MAX_BYTES];
    private long written;

    @Override
    public synchronized void write(int value) {
      ring[(int) (written++ % MAX_BYTES)] = (byte) value;
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      for (int i = 0; i < length; i++) {
        write(bytes[offset + i]);
      }
    }

    synchronized long position() {
      return written;
    }

    synchronized String since(long position) {
      ByteArrayOutputStream kept = new ByteArrayOutputStream();
      for (long at = Math.max(position, written - MAX_BYTES); at < written; at++) {
        kept.write(ring[(int) (at % MAX_BYTES)]);
      }
      return kept.toString(UTF_8);
    }
  }
}
