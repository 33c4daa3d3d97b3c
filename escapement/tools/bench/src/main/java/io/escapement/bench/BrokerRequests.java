package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.TreeMap;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Counts the requests to the embedded broker since its creation, also the load generator's. */
final class BrokerRequests {

  private static final String METERS = "kafka.network:type=RequestMetrics,name=RequestsPerSec,*";

  private final Map<String, Long> before = counts();

  /** By the request's type; empty if the broker runs in another process. */
  Map<String, Double> perTask(long tasks) {
    Map<String, Double> requests = new TreeMap<>();
    counts()
        .forEach(
            (type, now) -> {
              long count = now - before.getOrDefault(type, 0L);
              if (count > 0) {
                requests.put(type, (double) count / tasks);
              }
            });
    return requests;
  }

  private static Map<String, Long> counts() {
    MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    Map<String, Long> counts = new TreeMap<>();
    try {
      for (ObjectName meter : server.queryNames(new ObjectName(METERS), null)) {
        String type = meter.getKeyProperty("request");
        // Each fetch is also counted as FetchConsumer or FetchFollower.
        if (!type.equals("Fetch")) {
          counts.merge(type, (Long) server.getAttribute(meter, "Count"), Long::sum);
        }
      }
    } catch (JMException e) {
      throw new CommandFailure("the broker's request metrics can't be read: " + e, e);
    }
    return counts;
  }
}
