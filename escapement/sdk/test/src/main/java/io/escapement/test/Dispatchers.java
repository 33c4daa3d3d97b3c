package io.escapement.test;

import io.escapement.spring.ApplicationDispatcher;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.springframework.context.ApplicationContext;

/**
 * The dispatchers of the contexts that Spring has cached. They share one ledger, so only those of
 * the current test may run.
 */
final class Dispatchers {

  private static final String NOT_REPORTED =
      """
      select 'the dispatcher has not reported' where not exists (
        select from escapement.process where part = 'dispatcher' and pid = ?)""";

  private static final Set<ApplicationDispatcher> KNOWN =
      Collections.newSetFromMap(new WeakHashMap<>());
  private static final Set<ApplicationDispatcher> STOPPED_HERE =
      Collections.newSetFromMap(new WeakHashMap<>());

  private Dispatchers() {}

  /** Starts the context's dispatchers again if they were stopped here. */
  static synchronized void resume(ApplicationContext context) {
    for (ApplicationDispatcher dispatcher : of(context)) {
      KNOWN.add(dispatcher);
      if (STOPPED_HERE.remove(dispatcher) && !dispatcher.isRunning()) {
        dispatcher.start();
      }
    }
  }

  static synchronized void stopAllExcept(ApplicationContext context) {
    Collection<ApplicationDispatcher> own = of(context);
    KNOWN.addAll(own);
    KNOWN.stream().filter(one -> !own.contains(one)).forEach(Dispatchers::stop);
  }

  static synchronized void stopAll() {
    KNOWN.forEach(Dispatchers::stop);
  }

  /** Waits until the ledger knows what the context's dispatcher can run. */
  static void awaitReport(ApplicationContext context) {
    for (ApplicationDispatcher dispatcher : of(context)) {
      String failure = dispatcher.failure().orElse(null);
      if (failure != null) {
        throw new IllegalStateException("the dispatcher did not start: " + failure);
      }
      if (dispatcher.stats().isPresent()) {
        Servers.running().awaitNone(NOT_REPORTED, ProcessHandle.current().pid());
      }
    }
  }

  private static void stop(ApplicationDispatcher dispatcher) {
    if (dispatcher.isRunning()) {
      STOPPED_HERE.add(dispatcher);
      dispatcher.stop();
    }
  }

  private static Collection<ApplicationDispatcher> of(ApplicationContext context) {
    return context.getBeansOfType(ApplicationDispatcher.class, false, false).values();
  }
}
