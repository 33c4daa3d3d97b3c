package io.escapement.test;

import io.escapement.spring.ApplicationDispatcher;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Function;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;

/**
 * Parts of the contexts that Spring has cached. They share one ledger and one broker, so only those
 * of the current test may run.
 */
final class CachedParts {

  static final CachedParts DISPATCHERS = new CachedParts(CachedParts::dispatchers);

  /** Those of another context would take the partitions of their group. */
  static final CachedParts LISTENERS =
      new CachedParts(
          context -> ServersCustomizer.HAS_KAFKA ? ListenerContainers.of(context) : List.of());

  private static final String NOT_REPORTED =
      """
      select 'the dispatcher has not reported' where not exists (
        select from escapement.process where part = 'dispatcher' and pid = ?)""";

  private final Function<ApplicationContext, Collection<? extends Lifecycle>> find;
  private final Set<Lifecycle> known = Collections.newSetFromMap(new WeakHashMap<>());
  private final Set<Lifecycle> stoppedHere = Collections.newSetFromMap(new WeakHashMap<>());

  private CachedParts(Function<ApplicationContext, Collection<? extends Lifecycle>> find) {
    this.find = find;
  }

  synchronized void register(ApplicationContext context) {
    known.addAll(find.apply(context));
  }

  /** Starts the context's parts again if they were stopped here. */
  synchronized void resume(ApplicationContext context) {
    for (Lifecycle part : find.apply(context)) {
      known.add(part);
      if (stoppedHere.remove(part) && !part.isRunning()) {
        part.start();
      }
    }
  }

  synchronized void stopAllExcept(ApplicationContext context) {
    Collection<? extends Lifecycle> own = find.apply(context);
    known.addAll(own);
    known.stream().filter(one -> !own.contains(one)).forEach(this::stop);
  }

  synchronized void stopAll() {
    known.forEach(this::stop);
  }

  /** Waits until the ledger knows what the context's dispatcher can run. */
  static void awaitReport(ApplicationContext context) {
    for (ApplicationDispatcher dispatcher : dispatchers(context)) {
      String failure = dispatcher.failure().orElse(null);
      if (failure != null) {
        throw new IllegalStateException("the dispatcher did not start: " + failure);
      }
      if (dispatcher.stats().isPresent()) {
        Servers.running().awaitNone(NOT_REPORTED, ProcessHandle.current().pid());
      }
    }
  }

  private void stop(Lifecycle part) {
    if (part.isRunning()) {
      stoppedHere.add(part);
      part.stop();
    }
  }

  private static Collection<ApplicationDispatcher> dispatchers(ApplicationContext context) {
    return context.getBeansOfType(ApplicationDispatcher.class, false, false).values();
  }
}
