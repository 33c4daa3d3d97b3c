package io.escapement.spring;

import io.escapement.boot.ApplicationServer;
import io.escapement.boot.PropertyNames;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;

/** Down while no tasks can be run. Boot 3.5 and 4 each have their own types for this. */
record DispatcherHealth(boolean up, Map<String, Object> details) {

  static DispatcherHealth of(ApplicationContext context) {
    Map<String, Object> details = new LinkedHashMap<>();
    ApplicationDispatcher dispatcher =
        context.getBeanProvider(ApplicationDispatcher.class).getIfAvailable();
    boolean up = dispatcher == null || addDetails(dispatcher, details);
    // Restarting the application would not help, so this is only a detail.
    context.getBean(ServerWatch.class).trouble().ifPresent(line -> details.put("noServer", line));
    ApplicationServer server = context.getBeanProvider(ApplicationServer.class).getIfAvailable();
    if (server != null) {
      details.putAll(server.states());
    }
    details.replaceAll(
        (name, value) -> value instanceof String text ? PropertyNames.in(text) : value);
    return new DispatcherHealth(up && (server == null || !server.hasFailed()), details);
  }

  /** Returns whether the dispatcher is up. */
  private static boolean addDetails(ApplicationDispatcher dispatcher, Map<String, Object> details) {
    dispatcher
        .stats()
        .ifPresent(
            stats -> {
              details.put("state", stats.state());
              details.put("slots", stats.slots());
              details.put("noHandler", stats.noHandler());
              details.put("outages", stats.outages());
              details.put("troubles", stats.troubles());
            });
    dispatcher.failure().ifPresent(failure -> details.put("failure", failure));
    return !details.containsKey("failure")
        && !"WAITING".equals(details.get("state"))
        && !dispatcher.isBroken();
  }

  record Boot4Health(ApplicationContext context) implements HealthIndicator {
    @Override
    public Health health() {
      DispatcherHealth now = of(context);
      return (now.up() ? Health.up() : Health.down()).withDetails(now.details()).build();
    }
  }

  record Boot3Health(ApplicationContext context)
      implements org.springframework.boot.actuate.health.HealthIndicator {
    @Override
    public org.springframework.boot.actuate.health.Health health() {
      DispatcherHealth now = of(context);
      return org.springframework.boot.actuate.health.Health.status(
              now.up() ? Status.UP : Status.DOWN)
          .withDetails(now.details())
          .build();
    }
  }
}
