package io.escapement.doctor;

import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.TopicPlan;
import io.escapement.ledger.Kind;
import io.escapement.ledger.TopicNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** What each part must be allowed to do in Kafka: the table of {@code docs/reference/access.md}. */
final class AclNeeds {

  /** What follows if an operation is denied. */
  enum Lack {
    /** The part can't work, and does not start. */
    STOPS,
    /** Like HARMS, but the part does not start if it can't even see the topic. */
    STOPS_IF_HIDDEN,
    /** Some of the part's work is late or not done. */
    HARMS,
    /** The part works, without a check or a repair. */
    WARNS
  }

  /**
   * One operation on one resource.
   *
   * @param acl the name in the documented ACL; it ends with {@code *} if it is a prefix
   */
  record Need(ResourceType type, String name, String acl, AclOperation operation, Lack lack) {}

  private final Config config;
  private final TopicNames topics;
  private final List<Need> needs = new ArrayList<>();

  private AclNeeds(Config config) {
    this.config = config;
    this.topics = config.topics();
  }

  /**
   * Returns the needs of a part.
   *
   * @param queues of all kinds
   * @param visible the topics that this user sees
   */
  static List<Need> of(
      Config config, AffectedPart part, Collection<String> queues, Set<String> visible) {
    Set<String> allQueues = new TreeSet<>(queues);
    allQueues.add(Kind.DEFAULT_QUEUE);
    AclNeeds all = new AclNeeds(config);
    switch (part) {
      case INGEST -> all.ingest(visible);
      case RELAY -> all.relay(allQueues);
      case DISPATCHER -> all.dispatch();
      case VIEWS -> all.views();
      case MIGRATE -> all.migrate(allQueues);
      case SUBMIT -> all.submit(config.topics().requests());
      case CONSOLE -> {}
    }
    return all.needs;
  }

  static List<Need> ofSubmit(Config config, String requests) {
    AclNeeds all = new AclNeeds(config);
    all.submit(requests);
    return all.needs;
  }

  /** What a Kafka channel needs for some of its topics. */
  static List<Need> ofPublishing(Config config, AffectedPart part, List<String> targets) {
    AclNeeds all = new AclNeeds(config);
    if (part == AffectedPart.INGEST) {
      all.add(TOPIC, all.topics.later(), READ, Lack.WARNS);
      all.add(TOPIC, all.topics.delayed(), READ, Lack.WARNS);
    } else if (part == AffectedPart.DISPATCHER) {
      for (AclOperation operation : List.of(READ, WRITE, DESCRIBE_CONFIGS)) {
        all.add(TOPIC, all.topics.published(), operation, Lack.WARNS);
      }
      all.add(TRANSACTIONAL_ID, all.own("publisher-0"), all.own("publisher-*"), WRITE, Lack.WARNS);
      for (String target : targets) {
        all.add(TOPIC, target, WRITE, Lack.WARNS);
        all.add(TOPIC, target, DESCRIBE_CONFIGS, Lack.WARNS);
      }
    }
    return all.needs;
  }

  private void ingest(Set<String> visible) {
    String acl = topics.requests() + "*";
    add(TOPIC, topics.requests(), acl, READ, Lack.STOPS);
    add(TOPIC, topics.requests(), acl, DESCRIBE_CONFIGS, Lack.WARNS);
    for (String topic : new TreeSet<>(visible)) {
      if (topic.startsWith(topics.tenantRequests(""))) {
        add(TOPIC, topic, acl, READ, Lack.HARMS);
      }
    }
    add(GROUP, own("ingest"), READ, Lack.STOPS);
    if (Boolean.parseBoolean(config.text(Key.INGEST_COMMANDS))) {
      add(TOPIC, topics.commands(), READ, Lack.STOPS_IF_HIDDEN);
      add(TOPIC, topics.commands(), DESCRIBE_CONFIGS, Lack.WARNS);
      add(GROUP, own("commands"), READ, Lack.HARMS);
    }
  }

  private void relay(Set<String> queues) {
    String position = topics.relayPosition();
    String deadLetters = topics.deadLetters();
    for (String topic :
        List.of(topics.receipts(), topics.outcomes(), topics.budgets(), deadLetters, position)) {
      // It reads the events only to recover from a lost transaction marker.
      add(TOPIC, topic, READ, topic.equals(position) ? Lack.STOPS : Lack.WARNS);
      add(TOPIC, topic, WRITE, topic.equals(deadLetters) ? Lack.STOPS_IF_HIDDEN : Lack.STOPS);
      add(TOPIC, topic, DESCRIBE_CONFIGS, Lack.WARNS);
    }
    for (String queue : queues) {
      add(TOPIC, topics.dispatch(queue), topics.dispatch("*"), WRITE, Lack.HARMS);
      add(TOPIC, topics.dispatch(queue), topics.dispatch("*"), DESCRIBE_CONFIGS, Lack.WARNS);
    }
    String id = own("relay-" + config.text(Key.RELAY_SLOT));
    add(TRANSACTIONAL_ID, id, own("relay-*"), WRITE, Lack.STOPS);
  }

  /** A dispatcher without hints still finds tasks in the ledger. */
  private void dispatch() {
    for (String queue : config.names(Key.DISPATCHER_QUEUES)) {
      add(TOPIC, topics.dispatch(queue), topics.dispatch("*"), READ, Lack.STOPS_IF_HIDDEN);
      add(TOPIC, topics.dispatch(queue), topics.dispatch("*"), DESCRIBE_CONFIGS, Lack.WARNS);
      add(GROUP, own("dispatcher-" + queue), own("dispatcher-*"), READ, Lack.HARMS);
    }
  }

  private void views() {
    for (String topic : List.of(topics.receipts(), topics.outcomes(), topics.budgets())) {
      add(TOPIC, topic, READ, Lack.STOPS);
    }
    add(TOPIC, topics.pressure(), WRITE, Lack.STOPS);
    add(TOPIC, topics.rates(), WRITE, Lack.STOPS);
    String acl = own("views-*");
    for (String topic : TopicPlan.viewsTopics(topics)) {
      add(TOPIC, topic, acl, CREATE, Lack.HARMS);
      add(TOPIC, topic, acl, READ, Lack.STOPS);
      add(TOPIC, topic, acl, WRITE, Lack.STOPS);
      if (topic.endsWith("-repartition")) {
        add(TOPIC, topic, acl, DELETE, Lack.HARMS);
      }
      add(TOPIC, topic, acl, DESCRIBE_CONFIGS, Lack.WARNS);
    }
    // To look for their hanging transactions.
    add(TOPIC, "__consumer_offsets", DESCRIBE, Lack.WARNS);
    add(GROUP, own("views"), READ, Lack.STOPS);
    // Kafka Streams names a producer after the process's UUID and the thread.
    add(TRANSACTIONAL_ID, own("views-" + new UUID(0, 0) + "-1"), acl, WRITE, Lack.STOPS);
  }

  private void migrate(Set<String> queues) {
    String acl = topics.prefix() + ".*";
    for (TopicPlan plan : TopicPlan.installation(topics, 1, queues, List.of(), 0)) {
      boolean optional = topics.isForPublishing(plan.name());
      add(TOPIC, plan.name(), acl, CREATE, optional ? Lack.WARNS : Lack.HARMS);
      add(TOPIC, plan.name(), acl, DESCRIBE, optional ? Lack.WARNS : Lack.STOPS);
      add(TOPIC, plan.name(), acl, DESCRIBE_CONFIGS, Lack.WARNS);
    }
  }

  private void submit(String requests) {
    add(TOPIC, requests, WRITE, Lack.STOPS);
    add(TOPIC, topics.receipts(), READ, Lack.STOPS);
    add(TOPIC, topics.pressure(), READ, Lack.WARNS);
  }

  private String own(String name) {
    return topics.prefix() + "-" + name;
  }

  private void add(ResourceType type, String name, AclOperation operation, Lack lack) {
    add(type, name, name, operation, lack);
  }

  private void add(ResourceType type, String name, String acl, AclOperation operation, Lack lack) {
    needs.add(new Need(type, name, acl, operation, lack));
  }
}
