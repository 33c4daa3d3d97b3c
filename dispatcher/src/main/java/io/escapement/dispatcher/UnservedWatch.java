package io.escapement.dispatcher;

import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.UnservedLane;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports due tasks that this process has no handler or channel for. They are never claimed, so
 * nothing else would show them. Costs one statement for each queue every half minute.
 */
final class UnservedWatch {

  private static final Logger LOG = LoggerFactory.getLogger(UnservedWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final DispatchLedger ledger;
  private final List<String> queues;
  private final WorkFilter work;
  private volatile List<String> unserved = List.of();

  UnservedWatch(DispatchLedger ledger, List<String> queues, WorkFilter work) {
    this.ledger = ledger;
    this.queues = queues;
    this.work = work;
  }

  /** The kinds and channels found last; any thread. */
  List<String> unserved() {
    return unserved;
  }

  /** Asks the ledger; returns how long to wait before the next time. */
  Duration runOnce() {
    List<String> found = new ArrayList<>();
    for (String queue : queues) {
      for (UnservedLane one : ledger.discovery().unserved(queue, work)) {
        found.add(
            "queue %s, kind %s, channel %s"
                .formatted(queue, one.lane().kind(), one.lane().channel()));
      }
    }
    if (!found.isEmpty() && !found.equals(unserved)) {
      LOG.warn("no_handler: due tasks wait because this process can't run {}", found);
    }
    unserved = List.copyOf(found);
    return INTERVAL;
  }
}
