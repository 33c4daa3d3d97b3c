package io.escapement.ingest;

import io.escapement.ingest.partition.Partitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topics and the group that Kafka's ACLs don't let a consumer read.
 *
 * <p>A denied topic is suspended and tried again, while the others go on. A poll that is denied
 * moves no offset, so the topic continues where it was. {@link #troubles} is for any thread, the
 * rest for the consumer's.
 */
final class DeniedReads {

  /**
   * What is denied.
   *
   * @param blocking whether it includes the shared topic or the group
   */
  record Troubles(List<String> lines, boolean blocking) {}

  private static final Logger LOG = LoggerFactory.getLogger(DeniedReads.class);

  private static final Duration RETRY = Duration.ofSeconds(3);

  /** Each denied partition costs one poll. */
  private static final int MAX_RETRIED_TOPICS = 50;

  /** A denial is over if it is not repeated for this long: twice the loop's longest delay. */
  private static final Duration QUIET = Duration.ofSeconds(10);

  private static final Duration PROBE_LIMIT = Duration.ofSeconds(1);

  private final Consumer<?, ?> consumer;
  private final Partitions partitions;
  private final String sharedTopic;
  private final String group;
  private final LongSupplier nanoClock;

  /** The one that has waited longest is first. */
  private final Set<String> suspended = new LinkedHashSet<>();

  /** The denied topics that are being tried again, and since when. */
  private final Map<String, Long> retriedNanos = new HashMap<>();

  private @Nullable Long groupDeniedNanos;
  private boolean commitDenied;
  private long lastRetryNanos;
  private volatile Troubles troubles = new Troubles(List.of(), false);

  DeniedReads(
      Consumer<?, ?> consumer,
      Partitions partitions,
      String sharedTopic,
      String group,
      LongSupplier nanoClock) {
    this.consumer = consumer;
    this.partitions = partitions;
    this.sharedTopic = sharedTopic;
    this.group = group;
    this.nanoClock = nanoClock;
    this.lastRetryNanos = nanoClock.getAsLong();
  }

  Troubles troubles() {
    return troubles;
  }

  /** Notes a failed poll. Returns true if it has suspended topics, and the others can go on. */
  boolean handle(RuntimeException failure) {
    if (failure instanceof GroupAuthorizationException) {
      groupDeniedNanos = nanoClock.getAsLong();
      publish();
    } else if (failure instanceof TopicAuthorizationException denial) {
      topicsDenied(denial.unauthorizedTopics());
      return !denial.unauthorizedTopics().isEmpty();
    }
    return false;
  }

  /**
   * A member whose heartbeats are denied keeps polling. Only a failed commit reveals the denial.
   */
  void commitFailed(Exception failure) {
    commitDenied |= failure instanceof GroupAuthorizationException;
  }

  private void topicsDenied(Set<String> topics) {
    for (String topic : topics) {
      boolean known = retriedNanos.remove(topic) != null;
      if (suspended.add(topic)) {
        partitions.suspend(topic);
        if (!known) {
          LOG.warn("{}", line("topic", topic, 0));
          publish();
        }
      }
    }
  }

  /** Records end the denial of their topic at once. */
  void received(ConsumerRecords<?, ?> records) {
    if (!retriedNanos.isEmpty() && !records.isEmpty()) {
      records.partitions().forEach(partition -> retriedNanos.remove(partition.topic()));
      publish();
    }
  }

  /** Tries suspended topics again when it is time, and forgets denials that are over. */
  void retry() {
    long now = nanoClock.getAsLong();
    if (now - lastRetryNanos < RETRY.toNanos()) {
      return;
    }
    lastRetryNanos = now;
    retriedNanos.values().removeIf(since -> now - since > QUIET.toNanos());
    if (groupDeniedNanos != null && now - groupDeniedNanos > QUIET.toNanos()) {
      groupDeniedNanos = null;
    }
    for (String topic : suspended.stream().limit(MAX_RETRIED_TOPICS).toList()) {
      suspended.remove(topic);
      retriedNanos.put(topic, now);
      partitions.endSuspension(topic);
    }
    if (commitDenied) {
      commitDenied = false;
      // Rejoining makes polls fail for as long as the group is denied, so the denial stays visible.
      consumer.enforceRebalance("the group is denied");
    }
    probeSharedTopic();
    publish();
  }

  /** Without Describe, a topic leaves the subscription silently, and no poll fails. */
  private void probeSharedTopic() {
    if (!consumer.subscription().contains(sharedTopic)) {
      try {
        consumer.partitionsFor(sharedTopic, PROBE_LIMIT);
      } catch (TopicAuthorizationException e) {
        topicsDenied(Set.of(sharedTopic));
      } catch (TimeoutException e) {
        LOG.debug("Kafka has not described {} in time", sharedTopic);
      }
    }
  }

  private void publish() {
    TreeSet<String> topics = new TreeSet<>(suspended);
    topics.addAll(retriedNanos.keySet());
    List<String> lines = new ArrayList<>();
    if (groupDeniedNanos != null) {
      lines.add(line("group", group, 0));
    }
    if (topics.remove(sharedTopic)) {
      lines.add(line("topic", sharedTopic, 0));
    }
    boolean blocking = !lines.isEmpty();
    if (!topics.isEmpty()) {
      lines.add(line("topic", topics.first(), topics.size() - 1));
    }
    troubles = new Troubles(List.copyOf(lines), blocking);
  }

  private static String line(String type, String name, int more) {
    return "%s %s%s: Kafka denies this user Read, so records wait in Kafka; grant it with an ACL"
        .formatted(type, name, more == 0 ? "" : " and " + more + " more");
  }
}
