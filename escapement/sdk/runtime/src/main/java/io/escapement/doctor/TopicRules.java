package io.escapement.doctor;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.escapement.kafka.Cluster;
import io.escapement.kafka.TopicFacts;
import io.escapement.kafka.TopicPlan;
import io.escapement.kafka.Topics;
import io.escapement.ledger.Limits;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the topics. */
final class TopicRules {

  /** A part starts without checking the tenants' topics: there may be thousands. */
  enum Scope {
    WITH_TENANTS,
    WITHOUT_TENANTS
  }

  private static final int SLOTS = 256;
  private static final Duration MIN_RETENTION = Duration.ofDays(1);

  private final TopicNames names;
  private final Set<String> served;
  private final Set<String> queues;
  private final boolean commands;
  private final int maxPayloadBytes;

  /**
   * Creates the rules for an installation.
   *
   * @param served queues of the dispatcher with these settings
   * @param queues of all kinds
   * @param commands whether ingest executes commands
   */
  TopicRules(
      TopicNames names,
      Collection<String> served,
      Collection<String> queues,
      boolean commands,
      int maxPayloadBytes) {
    this.names = names;
    this.served = Set.copyOf(served);
    this.queues = new TreeSet<>(queues);
    this.queues.addAll(served);
    this.commands = commands;
    this.maxPayloadBytes = maxPayloadBytes;
  }

  List<String> needed() {
    List<String> needed =
        new ArrayList<>(
            List.of(
                names.requests(),
                names.receipts(),
                names.outcomes(),
                names.deadLetters(),
                names.budgets(),
                names.pressure(),
                names.rates(),
                names.relayPosition()));
    if (commands) {
      needed.add(names.commands());
    }
    queues.forEach(queue -> needed.add(names.dispatch(queue)));
    return needed;
  }

  /**
   * Returns findings that are valid only for these parts. It does not ask for the hidden topics of
   * other parts, because the broker would log each request as a denial.
   */
  List<Finding> check(Cluster cluster, Set<AffectedPart> parts, Scope scope) {
    Set<String> all = cluster.topics();
    List<String> visible = new ArrayList<>(needed());
    visible.addAll(TopicPlan.viewsTopics(names));
    visible.retainAll(all);
    if (scope == Scope.WITH_TENANTS && parts.contains(AffectedPart.INGEST)) {
      all.stream().filter(this::isOfTenant).forEach(visible::add);
    }
    List<String> others =
        needed().stream()
            .filter(topic -> !all.contains(topic) && !Collections.disjoint(parts, users(topic)))
            .toList();
    return check(cluster.facts(visible), cluster.hidden(others), all, cluster.brokers(), parts);
  }

  /**
   * Checks all needed topics, and those of tenants and views that have facts.
   *
   * @param facts of those that exist
   * @param hidden those that this user may not see
   * @param all names of topics in the cluster
   */
  List<Finding> check(
      Map<String, TopicFacts> facts,
      Set<String> hidden,
      Set<String> all,
      int brokers,
      Set<AffectedPart> parts) {
    Findings found = new Findings();
    checkPrefix(all, found);
    for (String topic : needed()) {
      TopicFacts existing = facts.get(topic);
      Findings ofTopic = found.about(subject(topic), affected(topic));
      if (hidden.contains(topic)) {
        ofTopic.warning(
            "not checked, because Kafka denies this user Describe; grant it with an ACL");
      } else if (existing == null) {
        checkMissing(topic, parts, found);
      } else {
        checkExisting(topic, existing, brokers, ofTopic);
      }
    }
    // The views create these when they start.
    for (TopicPlan plan : TopicPlan.views(names, 1, 1)) {
      TopicFacts existing = facts.get(plan.name());
      if (existing != null) {
        Findings ofTopic = found.about(subject(plan.name()), AffectedPart.VIEWS);
        checkInternal(plan, existing, ofTopic);
        checkReplicas(existing, brokers, ofTopic);
      }
    }
    List<Finding> findings = new ArrayList<>(found.all());
    findings.addAll(checkTenants(facts, brokers));
    return findings;
  }

  private void checkExisting(String topic, TopicFacts facts, int brokers, Findings found) {
    checkCleanup(topic, facts.cleanupPolicy(), found);
    checkPartitions(topic, facts.partitions(), found);
    checkRecords(topic, facts, found);
    checkSize(topic, facts.maxMessageBytes(), found);
    checkReplicas(facts, brokers, found);
  }

  /**
   * Checks the topics that only a Kafka channel needs. The parts start without them, because their
   * other work goes on. KafkaAccess reports those that are hidden.
   */
  List<Finding> checkPublishing(Cluster cluster, Set<AffectedPart> parts) {
    List<String> topics =
        Stream.of(names.later(), names.delayed(), names.published())
            .filter(topic -> parts.contains(affected(topic)))
            .toList();
    Map<String, TopicFacts> facts = cluster.facts(topics);
    Set<String> hidden = cluster.hidden(topics);
    Findings found = new Findings();
    for (String topic : topics) {
      TopicFacts existing = facts.get(topic);
      Findings ofTopic = found.about(subject(topic), affected(topic));
      if (existing == null && !hidden.contains(topic)) {
        ofTopic.error(
            "it does not exist, and a Kafka channel needs it; create it with escapement migrate");
      } else if (existing != null && existing.cleanupPolicy() != null) {
        checkExisting(topic, existing, cluster.brokers(), ofTopic);
        if (topic.equals(names.later()) && "CreateTime".equals(existing.timestampType())) {
          ofTopic.warning(
              "message.timestamp.type=CreateTime: a delay counts from a timestamp that the producer may"
                  + " have copied from an older record; set it to LogAppendTime");
        }
      }
    }
    return found.all();
  }

  /** The topics of tenants that have the same fault are one finding. */
  private List<Finding> checkTenants(Map<String, TopicFacts> facts, int brokers) {
    Findings found = new Findings();
    new TreeMap<>(facts)
        .forEach(
            (topic, existing) -> {
              if (isOfTenant(topic)) {
                checkExisting(
                    topic, existing, brokers, found.about(subject(topic), affected(topic)));
              }
            });
    return found.all().stream()
        .collect(groupingBy(Finding::message, LinkedHashMap::new, toList()))
        .values()
        .stream()
        .map(TopicRules::asOne)
        .toList();
  }

  private static Finding asOne(List<Finding> same) {
    Finding first = same.get(0);
    String more = same.size() == 1 ? "" : " and " + (same.size() - 1) + " more";
    return new Finding(first.severity(), first.affected(), first.subject() + more, first.message());
  }

  private static void checkInternal(TopicPlan plan, TopicFacts facts, Findings found) {
    String policy = facts.cleanupPolicy();
    String planned = plan.required().getOrDefault("cleanup.policy", "");
    Long retention = facts.retentionMillis();
    if (policy == null) {
      return;
    }
    if (policy.contains("compact") != planned.contains("compact")) {
      found.error(
          "cleanup.policy=%s would delete records that the views need; set it to %s",
          policy, planned);
    } else if (policy.contains("delete") != planned.contains("delete")) {
      found.warning(
          "cleanup.policy=%s does not retain records as the views need; set it to %s",
          policy, planned);
    } else if (policy.contains("delete") && isShort(retention)) {
      found.warning(
          "retention.ms=%s: if the views are down for longer, counts are lost; set it to %s",
          String.valueOf(retention), plan.required().getOrDefault("retention.ms", "-1"));
    }
  }

  private static boolean isShort(@Nullable Long retentionMillis) {
    return retentionMillis != null
        && retentionMillis >= 0
        && retentionMillis < MIN_RETENTION.toMillis();
  }

  /** Ingest reads all topics that begin with the name of the requests topic and a dot. */
  private void checkPrefix(Set<String> all, Findings found) {
    TopicNames other = new TopicNames(names.requests());
    if (all.contains(other.receipts()) && all.contains(other.relayPosition())) {
      found
          .about("topics.prefix", AffectedPart.INGEST)
          .error(
              "another installation uses the prefix '%s', so ingest would read its topics as requests"
                  + " of tenants; change one of the two prefixes",
              names.requests());
    }
    String tenants = names.tenantRequests("");
    for (String topic : new TreeSet<>(all)) {
      if (topic.startsWith(tenants) && topic.length() - tenants.length() > Limits.TENANT_BYTES) {
        found
            .about(subject(topic))
            .warning(
                "the tenant's name is longer than %s bytes, so all records are invalid; create a topic"
                    + " with a shorter name",
                Limits.TENANT_BYTES);
      }
    }
  }

  /** Topics of which only the latest record for each key matters. */
  private Set<String> latest() {
    return Set.of(names.budgets(), names.pressure(), names.rates());
  }

  private Set<String> readByApplications() {
    return Set.of(
        names.receipts(), names.outcomes(), names.deadLetters(), names.pressure(), names.rates());
  }

  /** It is an error if one of the parts can't work without the topic. */
  private void checkMissing(String topic, Set<AffectedPart> parts, Findings found) {
    Set<AffectedPart> users = users(topic);
    Set<AffectedPart> stopped = new HashSet<>(users);
    String dispatch = names.dispatch("");
    String harm = "";
    if (topic.startsWith(dispatch)) {
      boolean ownQueue = served.contains(topic.substring(dispatch.length()));
      stopped.retainAll(ownQueue ? Set.of(AffectedPart.DISPATCHER) : Set.of());
      harm = ", so tasks of its queue start late or not at all";
    } else if (topic.equals(names.pressure())) {
      stopped.remove(AffectedPart.SUBMIT);
      harm = ", so clients don't slow down before a budget is full";
    }
    String fix = "create it with escapement migrate, or correct topics.prefix";
    if (Collections.disjoint(stopped, parts)) {
      found
          .about(subject(topic), users.toArray(AffectedPart[]::new))
          .warning("it does not exist%s; %s", harm, fix);
    } else {
      found
          .about(subject(topic), stopped.toArray(AffectedPart[]::new))
          .error("it does not exist; %s", fix);
    }
  }

  private void checkCleanup(String topic, @Nullable String policy, Findings found) {
    if (policy == null) {
      // The views only write their topics, and their ACLs don't let them read the settings.
      if (affected(topic) != AffectedPart.VIEWS) {
        found.warning(
            "its settings are not checked, because Kafka does not report them; if it has ACLs, grant"
                + " this user DescribeConfigs");
      }
    } else if (topic.equals(names.relayPosition())) {
      if (!policy.equals("compact")) {
        found.error(
            "cleanup.policy=%s would delete the relay's position; set it to compact", policy);
      }
    } else if (policy.contains("compact") && !latest().contains(topic)) {
      found.error(
          "cleanup.policy=%s would delete records with the same key; set it to delete", policy);
    }
  }

  private void checkPartitions(String topic, int partitions, Findings found) {
    if (topic.equals(names.relayPosition()) && partitions != 1) {
      found.error(
          "%s partitions instead of one; delete the topic and run escapement migrate", partitions);
    }
    if (topic.startsWith(names.dispatch("")) && partitions > SLOTS) {
      found
          .about(subject(topic), AffectedPart.RELAY, AffectedPart.DISPATCHER)
          .error(
              "%s partitions, but only 256 slots; delete the topic and create it with at most 256",
              partitions);
    }
  }

  private void checkRecords(String topic, TopicFacts facts, Findings found) {
    boolean fromOutside = hasRequests(topic) || topic.equals(names.commands());
    String compression = facts.compressionType();
    if (fromOutside && compression != null && !compression.equals("uncompressed")) {
      found.warning(
          "compression.type=%s: a small compressed record can fill ingest's memory; set it to"
              + " uncompressed",
          compression);
    }
    if (readByApplications().contains(topic)
        && compression != null
        && !Set.of("producer", "gzip", "uncompressed").contains(compression)) {
      found.warning(
          "compression.type=%s: some clients, such as kafkajs, can't read it; set it to producer",
          compression);
    }
    Long retention = facts.retentionMillis();
    if (fromOutside && isShort(retention)) {
      found.warning(
          "retention.ms=%s: if ingest is down for longer, records are lost and their partition"
              + " stops; set it to 86400000 or more",
          String.valueOf(retention));
    }
  }

  private void checkSize(String topic, @Nullable Integer maxMessageBytes, Findings found) {
    if (maxMessageBytes == null) {
      return;
    }
    long needed = (long) maxPayloadBytes + Topics.DEAD_LETTER_EXTRA_BYTES;
    if (hasRequests(topic) && maxMessageBytes < maxPayloadBytes) {
      found.warning(
          "max.message.bytes=%s is less than max_payload_bytes; set it to %s",
          maxMessageBytes, needed);
    }
    if (topic.equals(names.deadLetters()) && maxMessageBytes < needed) {
      found.warning(
          "max.message.bytes=%s is less than the largest dead letter, which then loses its value;"
              + " set it to %s",
          maxMessageBytes, needed);
    }
  }

  private static void checkReplicas(TopicFacts facts, int brokers, Findings found) {
    if (facts.replicas() == 1 && brokers > 1) {
      found.warning("only one replica, which is lost with its broker's disk; use three");
    }
    Integer minInsync = facts.minInsyncReplicas();
    if (minInsync != null && facts.replicas() > 1 && minInsync >= facts.replicas()) {
      found.warning(
          "min.insync.replicas=%s with %s replicas: the loss of one broker stops writes; use three"
              + " replicas and set it to 2",
          minInsync, facts.replicas());
    }
    if (minInsync != null && facts.replicas() > 1 && minInsync < 2) {
      found.warning(
          "min.insync.replicas=1: a record counts as written when one broker has it; set it to 2");
    }
    if (Boolean.TRUE.equals(facts.uncleanElection())) {
      found.warning(
          "unclean.leader.election.enable=true: a failover can lose acknowledged records; set it to"
              + " false");
    }
  }

  private boolean isOfTenant(String topic) {
    return topic.startsWith(names.tenantRequests(""));
  }

  private boolean hasRequests(String topic) {
    return topic.equals(names.requests()) || isOfTenant(topic) || names.hasDelayedRecords(topic);
  }

  /** The parts that read or write a topic. */
  private Set<AffectedPart> users(String topic) {
    if (topic.equals(names.receipts())) {
      return Set.of(AffectedPart.RELAY, AffectedPart.VIEWS, AffectedPart.SUBMIT);
    }
    if (topic.equals(names.outcomes()) || topic.equals(names.budgets())) {
      return Set.of(AffectedPart.RELAY, AffectedPart.VIEWS);
    }
    if (topic.equals(names.requests()) || topic.equals(names.pressure())) {
      return Set.of(affected(topic), AffectedPart.SUBMIT);
    }
    return topic.startsWith(names.dispatch(""))
        ? Set.of(AffectedPart.DISPATCHER, AffectedPart.RELAY)
        : Set.of(affected(topic));
  }

  /** The part that checks a topic's settings. */
  private AffectedPart affected(String topic) {
    if (hasRequests(topic) || topic.equals(names.commands())) {
      return AffectedPart.INGEST;
    }
    if (topic.equals(names.pressure()) || topic.equals(names.rates())) {
      return AffectedPart.VIEWS;
    }
    return topic.startsWith(names.dispatch("")) || topic.equals(names.published())
        ? AffectedPart.DISPATCHER
        : AffectedPart.RELAY;
  }

  private static String subject(String topic) {
    return "topic " + topic;
  }
}
