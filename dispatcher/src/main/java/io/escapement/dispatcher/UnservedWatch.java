package io.escapement.dispatcher;

import io.escapement.ledger.Kind;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.UnservedRoute;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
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
      for (UnservedRoute one : ledger.discovery().unserved(queue, work)) {
        found.add(
            "queue %s, kind %s, channel %s"
                .formatted(queue, one.route().kind(), one.route().channel()));
      }
    }
    if (!found.isEmpty() && !found.equals(unserved)) {
      LOG.warn("no_handler: due tasks wait because this process can't run {}", found);
    }
    unserved = List.copyOf(found);
    return INTERVAL;
  }

  /** For the start: warns of handlers without a kind, and of kinds that this process can't run. */
  void checkDefinitions(
      Set<String> formerNames,
      Set<String> transactionalChannels,
      Predicate<String> externalChannels) {
    var handledKinds = Objects.requireNonNull(work.kinds());
    List<Kind> kinds = ledger.kinds();
    List<String> undefined =
        handledKinds.stream()
            .filter(handled -> kinds.stream().noneMatch(kind -> kind.name().equals(handled)))
            .filter(handled -> !formerNames.contains(handled))
            .sorted()
            .toList();
    if (!undefined.isEmpty()) {
      LOG.warn(
          "there are handlers for kinds that the ledger does not know: {}; correct the handlers' kinds,"
              + " or define them: select escapement.define_kind('{}')",
          undefined,
          undefined.getFirst());
    }
    List<String> missing = new ArrayList<>();
    Set<String> ofOthers = ledger.deniedKinds(kinds.stream().map(Kind::name).toList());
    for (Kind kind : kinds) {
      for (String channel : kind.channels()) {
        boolean served =
            transactionalChannels.contains(channel)
                ? handledKinds.contains(kind.name())
                : externalChannels.test(channel);
        if (!served && queues.contains(kind.queue()) && !ofOthers.contains(kind.name())) {
          missing.add("kind " + kind.name() + ", channel " + channel);
        }
      }
    }
    if (!missing.isEmpty()) {
      LOG.warn(
          "no_handler: tasks of the queues {} will wait because this process can't run {}",
          queues,
          missing);
    }
  }
}
