package io.escapement.test;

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

  @Override
  public void beforeTestMethod(TestContext test) {
    if (isOurs(test)) {
      ApplicationContext context = test.getApplicationContext();
      Dispatchers.stopAllExcept(context);
      cleaner().beforeTest();
      // First, because a dispatcher declares its limits and schedules when it starts.
      Dispatchers.resume(context);
      cleaner().saveSettings();
      test.setAttribute(BEGUN, true);
      Dispatchers.awaitReport(context);
    } else if (HAS_STARTER && test.hasApplicationContext()) {
      Dispatchers.resume(test.getApplicationContext());
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(BEGUN) != null) {
      try {
        cleaner().afterTest();
      } finally {
        TestClock.reset();
        TestEscapement.INSTANCE.resetProvider();
      }
    }
  }

  /** Stops the dispatchers now, because the next test may not use Spring and this listener. */
  @Override
  public void afterTestClass(TestContext test) {
    if (HAS_STARTER && isOurs(test)) {
      if (test.hasApplicationContext()) {
        // Registers the context's dispatchers, in case no test has run.
        Dispatchers.stopAllExcept(test.getApplicationContext());
      }
      Dispatchers.stopAll();
      if (test.hasApplicationContext()) {
        cleaner().afterTestClass();
      }
    }
  }

  private static LedgerCleaner cleaner() {
    return new LedgerCleaner(Servers.running(), Dispatchers::stopAll);
  }

  private static boolean isOurs(TestContext test) {
    return ServersCustomizerFactory.annotation(test.getTestClass()) != null;
  }
}
