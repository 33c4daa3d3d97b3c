package io.escapement.test;

import static io.escapement.test.CachedParts.DISPATCHERS;
import static io.escapement.test.CachedParts.LISTENERS;

import org.springframework.context.ApplicationContext;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.util.ClassUtils;

/** Keeps each {@link EscapementTest} apart from other tests. Spring calls it for all its tests. */
final class CleanLedgerListener extends AbstractTestExecutionListener {

  private static final boolean HAS_STARTER =
      ClassUtils.isPresent(
          "io.escapement.spring.ApplicationDispatcher", CleanLedgerListener.class.getClassLoader());

  /** Outside the listeners for a test's transaction (4000) and for {@code @Sql} (5000). */
  private static final int ORDER = 3900;

  private static final String BEGUN = CleanLedgerListener.class.getName();

  @Override
  public int getOrder() {
    return ORDER;
  }

  /** A test may wait for its listeners in {@code @BeforeAll}. */
  @Override
  public void beforeTestClass(TestContext test) {
    if (isOurs(test) && test.hasApplicationContext()) {
      useServersOf(test.getApplicationContext());
      LISTENERS.stopAllExcept(test.getApplicationContext());
      LISTENERS.resume(test.getApplicationContext());
    }
  }

  /** The class around a {@code @Nested} one gets its context even if none of its tests has run. */
  @Override
  public void prepareTestInstance(TestContext test) {
    if (isOurs(test)) {
      useServersOf(test.getApplicationContext());
      DISPATCHERS.register(test.getApplicationContext());
      LISTENERS.register(test.getApplicationContext());
    }
  }

  @Override
  public void beforeTestMethod(TestContext test) {
    EscapementTest annotation = ServersCustomizerFactory.annotation(test.getTestClass());
    if (annotation != null) {
      ApplicationContext context = test.getApplicationContext();
      useServersOf(context);
      LISTENERS.stopAllExcept(context);
      DISPATCHERS.stopAllExcept(context);
      if (ServersCustomizer.HAS_KAFKA && Servers.running().up().hasKafka()) {
        TestEscapement.INSTANCE.watchListeners(
            context.getBean(ListenerContainers.class)::awaitBacklog);
      }
      if (annotation.failOnQuarantine()) {
        // A new group reads the records of earlier tests, whose retries must not fail this one.
        LISTENERS.resume(context);
        TestEscapement.INSTANCE.awaitListeners();
      }
      cleaner().beforeTest();
      // First, because a dispatcher declares its limits and schedules when it starts.
      DISPATCHERS.resume(context);
      cleaner().saveSettings();
      LISTENERS.resume(context);
      TestEscapement.INSTANCE.watchFailures(annotation.failOnQuarantine());
      test.setAttribute(BEGUN, true);
      CachedParts.awaitReport(context);
    } else if (HAS_STARTER && test.hasApplicationContext()) {
      DISPATCHERS.resume(test.getApplicationContext());
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(BEGUN) != null) {
      try {
        // Otherwise their tasks would arrive in the next test.
        TestEscapement.INSTANCE.awaitListeners();
        TestEscapement.INSTANCE.checkFailures();
      } finally {
        cleanUp();
      }
    }
  }

  private static void cleanUp() {
    try {
      cleaner().afterTest();
    } finally {
      TestClock.reset();
      TestEscapement.INSTANCE.reset();
    }
  }

  /** Stops the dispatchers now, because the next test may not use Spring and this listener. */
  @Override
  public void afterTestClass(TestContext test) {
    if (HAS_STARTER && isOurs(test)) {
      if (test.hasApplicationContext()) {
        useServersOf(test.getApplicationContext());
        // Registers the context's dispatchers, in case no test has run.
        DISPATCHERS.register(test.getApplicationContext());
      }
      DISPATCHERS.stopAll();
      if (test.hasApplicationContext()) {
        cleaner().afterTestClass();
      }
    }
  }

  private static void useServersOf(ApplicationContext context) {
    context.getBean(ServersCustomizer.SERVERS, Servers.class).makeCurrent();
  }

  private static LedgerCleaner cleaner() {
    return new LedgerCleaner(Servers.running(), DISPATCHERS::stopAll);
  }

  private static boolean isOurs(TestContext test) {
    return ServersCustomizerFactory.annotation(test.getTestClass()) != null;
  }
}
