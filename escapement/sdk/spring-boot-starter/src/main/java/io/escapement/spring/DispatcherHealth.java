package io.escapement.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** Down while no tasks can be run. Boot 3.5 and 4 each have their own types for this. */
record DispatcherHealth(boolean up, Map<String, Object> details) {

  static DispatcherHealth of(ApplicationDispatcher dispatcher) {
    Map<String, Object> details = new LinkedHashMap<>();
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
    return new DispatcherHealth(
        !details.containsKey("failure")
            && !"WAITING".equals(details.get("state"))
            && !dispatcher.isBroken(),
        details);
  }

  record Boot4Health(ApplicationDispatcher dispatcher) implements HealthIndicator {
    @Override
    public Health health() {
      DispatcherHealth now = of(dispatcher);
      return (now.up() ? Health.up() : Health.down()).withDetails(now.details()).build();
    }
  }

  record Boot3Health(ApplicationDispatcher dispatcher)
      implements org.springframework.boot.actuate.health.HealthIndicator {
    @Override
    public org.springframework.boot.actuate.health.Health health() {
      DispatcherHealth now = of(dispatcher);
      return org.springframework.boot.actuate.health.Health.status(
              now.up() ? Status.UP : Status.DOWN)
          .withDetails(now.details())
          .build();
    }
  }
}
