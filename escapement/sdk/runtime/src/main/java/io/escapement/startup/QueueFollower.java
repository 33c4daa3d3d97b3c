package io.escapement.startup;

import io.escapement.ledger.application.KindQueue;
import io.escapement.ledger.dispatch.DispatchLedger;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a running dispatcher in which queues the tasks of its kinds can wait, after an operator or
 * another instance has moved a kind. For one thread.
 */
final class QueueFollower implements Supplier<Collection<String>> {

  private static final Logger LOG = LoggerFactory.getLogger(QueueFollower.class);

  private final DispatchLedger ledger;
  private final Set<String> kinds;
  private final @Nullable List<String> configured;
  private final Map<String, String> lastSeen = new HashMap<>();

  /** {@code configured} is null unless {@code dispatcher.queues} is set, and rules out others. */
  QueueFollower(DispatchLedger ledger, Set<String> kinds, @Nullable List<String> configured) {
    this.ledger = ledger;
    this.kinds = kinds;
    this.configured = configured;
  }

  @Override
  public Collection<String> get() {
    List<KindQueue> found = ledger.queuesOf(kinds);
    found.stream().filter(KindQueue::current).forEach(this::logIfMoved);
    return configured != null ? List.of() : found.stream().map(KindQueue::queue).toList();
  }

  /** The queues to which new tasks went at the last call. */
  Set<String> current() {
    return Set.copyOf(lastSeen.values());
  }

  private void logIfMoved(KindQueue now) {
    String before = lastSeen.put(now.kind(), now.queue());
    if (before != null && !before.equals(now.queue())) {
      LOG.warn(
          "an operator or another instance has moved the kind {} from the queue {} to {}; {}",
          now.kind(),
          before,
          now.queue(),
          configured == null || configured.contains(now.queue())
              ? "this process follows it"
              : "this process does not follow it, because dispatcher.queues is set; unless another"
                  + " does, add the queue there or remove that setting");
    }
  }
}
