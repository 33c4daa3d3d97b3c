package io.escapement.startup;

import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.DispatchLedger.ReportedKind;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TaskException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The queues in which tasks of the kinds that are declared in code can wait. */
final class ServedQueues {

  private static final Logger LOG = LoggerFactory.getLogger(ServedQueues.class);

  /** The completer and the renewer have one each. */
  private static final int OTHER_CONNECTIONS = 2;

  private static final int LARGEST_POOL = 200;

  private final Map<String, List<String>> byKind = new LinkedHashMap<>();

  private final Set<String> formerNames = new HashSet<>();

  private ServedQueues() {}

  /** Declares the kinds in the ledger. */
  static ServedQueues declare(DispatchLedger ledger, Collection<DeclaredKind<?>> kinds) {
    ServedQueues queues = new ServedQueues();
    try {
      kinds.forEach(kind -> queues.byKind.put(kind.name(), ledger.declare(kind::declare)));
    } catch (TaskException e) {
      throw new DispatcherException(String.valueOf(e.getMessage()), e);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
    List<ReportedKind> reported = new ArrayList<>();
    for (DeclaredKind<?> kind : kinds) {
      reported.add(new ReportedKind(kind.source(), kind.name(), kind.isRecurring()));
      kind.formerNames()
          .forEach(name -> reported.add(new ReportedKind(kind.source(), name, false)));
      queues.formerNames.addAll(kind.formerNames());
    }
    ledger.includeInReports(reported);
    return queues;
  }

  void add(String kind, String queue) {
    byKind.merge(
        kind, List.of(queue), (some, more) -> Stream.concat(some.stream(), more.stream()).toList());
  }

  /** Follows these kinds from where they are now. */
  QueueFollower follower(DispatchLedger ledger, Config config) {
    Set<String> names = new HashSet<>(byKind.keySet());
    names.addAll(formerNames);
    Key key = Key.DISPATCHER_QUEUES;
    QueueFollower follower =
        new QueueFollower(ledger, names, config.isDefault(key) ? null : config.names(key));
    var _ = follower.get();
    return follower;
  }

  Set<String> all() {
    Set<String> all = new TreeSet<>();
    byKind.values().forEach(all::addAll);
    return all;
  }

  /**
   * Fits the settings that the user has left at their defaults to these queues.
   *
   * @param keepDefault whether other handlers or channels need the default queue
   */
  Config applyTo(Config config, boolean keepDefault) {
    List<String> configured = config.names(Key.DISPATCHER_QUEUES);
    if (!config.isDefault(Key.DISPATCHER_QUEUES)) {
      warnOfOthers(configured);
      return withPool(config);
    }
    Set<String> queues = all();
    if (keepDefault) {
      queues.addAll(configured);
    }
    return withPool(config.with(Key.DISPATCHER_QUEUES, String.join(",", queues)));
  }

  /** Raises the default of {@code ledger.pool} to what the threads and queues need. */
  static Config withPool(Config config) {
    int needed =
        config.number(Key.DISPATCHER_THREADS)
            + config.names(Key.DISPATCHER_QUEUES).size()
            + OTHER_CONNECTIONS;
    return config.isDefault(Key.LEDGER_POOL) && config.number(Key.LEDGER_POOL) < needed
        ? config.with(Key.LEDGER_POOL, Integer.toString(Math.min(needed, LARGEST_POOL)))
        : config;
  }

  private void warnOfOthers(List<String> served) {
    byKind.forEach(
        (kind, queues) -> {
          List<String> others = queues.stream().filter(one -> !served.contains(one)).toList();
          if (!others.isEmpty()) {
            LOG.warn(
                "tasks of the kind {} wait in the queues {}, which this process does not serve;"
                    + " unless another does, add them to dispatcher.queues or remove that setting",
                kind,
                others);
          }
        });
  }
}
