package io.escapement.dispatcher.discovery;

import io.escapement.ledger.Prelude;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.wake.WakeUp;
import io.escapement.ledger.wake.WakeUps;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds wake-ups to another source, which still assigns the slots. While that one has a hint for
 * every task, only wake-ups for due tasks are used.
 */
public final class WakeUpHints implements HintSource {
  /** Wake-ups can be dropped, so claims search this often if there are no other hints. */
  private static final Duration SEARCH = Duration.ofSeconds(1);

  private static final Duration SEARCH_WITHOUT_LISTENER = Duration.ofMillis(250);

  private final HintSource other;
  private final WakeUps wakeUps;
  private final Map<String, DriverMailbox> drivers = new ConcurrentHashMap<>();
  private List<Runnable> subscriptions = List.of();

  public WakeUpHints(HintSource other, WakeUps wakeUps) {
    this.other = other;
    this.wakeUps = wakeUps;
  }

  @Override
  public synchronized void serve(String queue, DriverMailbox driver, Loops loops) {
    driver.searchAtLeastEvery(this::searchInterval);
    other.serve(queue, driver, loops);
    drivers.put(queue, driver);
    if (subscriptions.isEmpty()) {
      subscriptions = List.of(wakeUps.subscribe(this::receive), wakeUps.takeOffers(this::offer));
    }
  }

  private boolean offer(Set<String> kinds, Prelude admission) {
    return drivers.values().stream().anyMatch(driver -> driver.offer(kinds, admission));
  }

  private @Nullable Duration searchInterval() {
    if (other.hasAllHints()) {
      return null;
    }
    return wakeUps.isListening() ? SEARCH : SEARCH_WITHOUT_LISTENER;
  }

  private boolean receive(String line, boolean own) {
    switch (WakeUp.parse(line)) {
      case WakeUp.Requests requests -> {
        for (String queue : requests.queues()) {
          DriverMailbox driver = drivers.get(queue);
          if (driver != null) {
            // One driver admits them all, and so wakes the others.
            driver.requested(requests.transaction(), own);
            return true;
          }
        }
      }
      case WakeUp.Tasks tasks -> {
        DriverMailbox driver = drivers.get(tasks.queue());
        if (driver != null) {
          wake(driver, tasks.named());
        }
      }
      case WakeUp.Listening _ -> drivers.values().forEach(driver -> wake(driver, List.of()));
      case WakeUp.Ends _, WakeUp.Unknown _ -> {}
    }
    return false;
  }

  private void wake(DriverMailbox driver, List<WakeUp.Named> named) {
    boolean dueOnly = other.hasAllHints();
    List<Hint> hints =
        named.stream()
            .filter(one -> one.isDue() || !dueOnly)
            .map(one -> new Hint(one.task(), Hint.UNKNOWN_TENANT, one.slot(), one.dueAt()))
            .toList();
    if (!hints.isEmpty()) {
      driver.hint(hints);
    } else if (!dueOnly) {
      driver.searchAndLoad();
    }
  }

  @Override
  public Collection<Loop> loops() {
    return other.loops();
  }

  @Override
  public boolean isKafkaAway() {
    return other.isKafkaAway();
  }

  @Override
  public boolean hasAllHints() {
    return other.hasAllHints();
  }

  @Override
  public synchronized void close() {
    subscriptions.forEach(Runnable::run);
    other.close();
  }
}
