package io.escapement.restricted;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** The limits of {@code docs/reference/servers.md}, chosen by the beginning of a topic's name. */
public final class VendorPolicies implements CreateTopicPolicy {

  private static final Set<String> SERVERLESS =
      Set.of(
          "cleanup.policy",
          "compression.type",
          "max.message.bytes",
          "message.timestamp.difference.max.ms",
          "message.timestamp.type",
          "retention.bytes",
          "retention.ms");

  @Override
  public void validate(RequestMetadata request) {
    request.configs().forEach((name, value) -> validate(request.topic(), name, value));
  }

  private static void validate(String topic, String name, String value) {
    if (topic.startsWith("confluent")
        && (name.equals("compression.type")
            || (name.equals("segment.bytes") && Long.parseLong(value) < 52_428_800))) {
      throw new PolicyViolationException(name + " can't be " + value);
    }
    if (topic.startsWith("serverless")) {
      if (!SERVERLESS.contains(name)) {
        // Another error than a policy's, and one that does not name the setting.
        throw new InvalidConfigurationException("a setting is not configurable");
      }
      if (name.equals("max.message.bytes") && Long.parseLong(value) > 8_388_608) {
        throw new PolicyViolationException("at most 8 MiB");
      }
    }
  }

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
