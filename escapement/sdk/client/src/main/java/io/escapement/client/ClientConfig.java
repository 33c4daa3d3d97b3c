package io.escapement.client;

import java.time.Duration;
import java.util.Map;
import java.util.TreeSet;

/**
 * Settings of a client. Each method returns a changed copy.
 *
 * @param kafka settings of the producer and the consumer; only {@code bootstrap.servers} is needed
 * @param prefix of the topics
 * @param tenant of requests that name none
 * @param tenantTopics whether each tenant has a requests topic of its own
 * @param deadline after which each request gets an answer, whatever happens
 * @param maxInFlight unanswered requests; {@link EscapementClient#submit} waits when there are
 *     more. As many again are allowed for commands, and for tenants that would otherwise wait
 *     behind the paced requests of another
 * @param whenFull what to do while a budget is full
 */
public record ClientConfig(
    Map<String, String> kafka,
    String prefix,
    String tenant,
    boolean tenantTopics,
    Duration deadline,
    int maxInFlight,
    WhenFull whenFull) {

  /** What to do while a budget is full. */
  public enum WhenFull {
    /**
     * Spread the requests over time, so that they find room, and send refused ones again until the
     * deadline.
     */
    WAIT,
    /**
     * Answer {@link Receipt.Refused} at once, without sending if the budget is known to have no
     * room.
     */
    FAIL,
    /** Ignore how full the budgets are, but send refused requests again until the deadline. */
    RETRY
  }

  public ClientConfig {
    kafka = Map.copyOf(kafka);
    if (deadline.isNegative() || deadline.isZero() || maxInFlight < 1) {
      throw new IllegalArgumentException("deadline and maxInFlight must be positive");
    }
  }

  public static ClientConfig of(String bootstrapServers) {
    return of(Map.of("bootstrap.servers", bootstrapServers));
  }

  public static ClientConfig of(Map<String, String> kafka) {
    return new ClientConfig(
        kafka, "escapement", "default", false, Duration.ofSeconds(30), 10_000, WhenFull.WAIT);
  }

  public ClientConfig withPrefix(String other) {
    return new ClientConfig(kafka, other, tenant, tenantTopics, deadline, maxInFlight, whenFull);
  }

  public ClientConfig withTenant(String other) {
    return new ClientConfig(kafka, prefix, other, tenantTopics, deadline, maxInFlight, whenFull);
  }

  public ClientConfig withTenantTopics(boolean own) {
    return new ClientConfig(kafka, prefix, tenant, own, deadline, maxInFlight, whenFull);
  }

  public ClientConfig withDeadline(Duration other) {
    return new ClientConfig(kafka, prefix, tenant, tenantTopics, other, maxInFlight, whenFull);
  }

  public ClientConfig withMaxInFlight(int other) {
    return new ClientConfig(kafka, prefix, tenant, tenantTopics, deadline, other, whenFull);
  }

  public ClientConfig withWhenFull(WhenFull other) {
    return new ClientConfig(kafka, prefix, tenant, tenantTopics, deadline, maxInFlight, other);
  }

  /** Has only the names of Kafka's settings, because their values can be passwords. */
  @Override
  public String toString() {
    return "ClientConfig[kafka=%s, prefix=%s, tenant=%s, tenantTopics=%s, deadline=%s, maxInFlight=%s, whenFull=%s]"
        .formatted(
            new TreeSet<>(kafka.keySet()),
            prefix,
            tenant,
            tenantTopics,
            deadline,
            maxInFlight,
            whenFull);
  }
}
