package io.escapement.doctor;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.escapement.config.Config;
import io.escapement.doctor.AclNeeds.Lack;
import io.escapement.doctor.AclNeeds.Need;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Permissions;
import io.escapement.kafka.Permissions.Verdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether Kafka lets this user do what a part needs. It changes nothing, and needs no rights
 * beyond the part's own. All methods throw a {@link io.escapement.kafka.KafkaUnavailableException}
 * if no broker answers.
 */
public final class KafkaAccess {

  private static final Logger LOG = LoggerFactory.getLogger(KafkaAccess.class);

  private final AffectedPart part;
  private final Permissions permissions;
  private final List<Need> denied = new ArrayList<>();
  private final List<Need> unknown = new ArrayList<>();

  private KafkaAccess(Cluster cluster, AffectedPart part, List<Need> needs) {
    this.part = part;
    this.permissions =
        new Permissions(
            cluster,
            needs.stream()
                .filter(one -> one.type() == ResourceType.TOPIC)
                .map(Need::name)
                .toList());
    for (Need need : needs) {
      Verdict verdict = ask(need);
      if (verdict != Verdict.ALLOWED) {
        (verdict == Verdict.DENIED ? denied : unknown).add(need);
      }
    }
  }

  /**
   * Returns one finding for each ACL that lacks operations, and one for what could not be checked.
   *
   * @param queues those of all kinds
   */
  public static List<Finding> check(Config config, AffectedPart part, Collection<String> queues) {
    try (Cluster cluster = Cluster.connect(config)) {
      List<Need> needs = AclNeeds.of(config, part, queues, cluster.topics());
      return new KafkaAccess(cluster, part, needs).findings();
    }
  }

  /**
   * Returns the denials that keep a part from working, and logs those that only harm it. Leaves out
   * the topics of tenants: there may be thousands, and a running ingest reports their denials.
   */
  public static List<Finding> checkAtStart(
      Config config, AffectedPart part, Collection<String> queues) {
    return atStart(config, part, AclNeeds.of(config, part, queues, Set.of()));
  }

  /** Like {@link #check}, for what a part needs in addition once a Kafka channel is defined. */
  static List<Finding> checkPublishing(Config config, AffectedPart part) {
    List<Need> needs = AclNeeds.ofPublishing(config, part, List.of());
    if (needs.isEmpty()) {
      return List.of();
    }
    try (Cluster cluster = Cluster.connect(config)) {
      return new KafkaAccess(cluster, part, needs).findings();
    }
  }

  /** Returns the denials that keep {@code submit} from sending to a topic. */
  public static List<Finding> checkSubmit(Config config, String requests) {
    return atStart(config, AffectedPart.SUBMIT, AclNeeds.ofSubmit(config, requests));
  }

  private static List<Finding> atStart(Config config, AffectedPart part, List<Need> needs) {
    List<Need> used =
        needs.stream()
            .filter(need -> need.lack() != Lack.WARNS && need.operation() != AclOperation.CREATE)
            .toList();
    KafkaAccess access;
    try (Cluster cluster = Cluster.connect(config)) {
      access = new KafkaAccess(cluster, part, used);
    }
    List<Finding> errors = new ArrayList<>();
    for (List<Need> same : access.deniedByAcl()) {
      Finding finding = access.finding(Finding.Severity.ERROR, same);
      if (same.stream().anyMatch(access::stops)) {
        errors.add(finding);
      } else {
        LOG.warn("{}: {}", finding.subject(), finding.message());
      }
    }
    return errors;
  }

  private Verdict ask(Need need) {
    return switch (need.type()) {
      case GROUP -> permissions.onGroup(need.name(), need.operation());
      case TRANSACTIONAL_ID -> permissions.onTransactionalId(need.name());
      default -> permissions.onTopic(need.name(), need.operation());
    };
  }

  private boolean stops(Need need) {
    return need.lack() == Lack.STOPS
        || (need.lack() == Lack.STOPS_IF_HIDDEN && permissions.isHidden(need.name()));
  }

  private boolean harms(Need need) {
    boolean created = need.operation() == AclOperation.CREATE && permissions.exists(need.name());
    return need.lack() != Lack.WARNS && !created;
  }

  private List<Finding> findings() {
    List<Finding> found = new ArrayList<>();
    for (List<Need> same : deniedByAcl()) {
      boolean error = same.stream().anyMatch(this::harms);
      found.add(finding(error ? Finding.Severity.ERROR : Finding.Severity.WARNING, same));
    }
    if (!unknown.isEmpty()) {
      String what =
          unknown.stream()
              .map(need -> operation(need) + " on " + type(need) + " " + need.acl())
              .distinct()
              .collect(joining(", "));
      found.add(
          new Finding(
              Finding.Severity.WARNING,
              Set.of(part),
              "Kafka",
              "it does not report what this user may do, so these needs of %s could not be checked: %s; compare the ACLs with docs/reference/access.md"
                  .formatted(part.command(), what)));
    }
    return found;
  }

  private Collection<List<Need>> deniedByAcl() {
    Map<String, List<Need>> byAcl =
        denied.stream()
            .collect(groupingBy(need -> type(need) + need.acl(), LinkedHashMap::new, toList()));
    return byAcl.values();
  }

  /** Several resources of one prefixed ACL are one finding. */
  private Finding finding(Finding.Severity severity, List<Need> same) {
    Need first = same.get(0);
    List<String> names = same.stream().map(Need::name).distinct().toList();
    String operations = same.stream().map(KafkaAccess::operation).distinct().collect(joining(", "));
    String more = names.size() == 1 ? "" : " and " + (names.size() - 1) + " more";
    return new Finding(
        severity,
        Set.of(part),
        type(first) + " " + first.name() + more,
        "Kafka denies this user %s, which %s needs; grant it with an ACL on %s"
            .formatted(operations, part.command(), first.acl()));
  }

  static String type(Need need) {
    return need.type().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** As {@code kafka-acls.sh} writes it. */
  static String operation(Need need) {
    String name = need.operation().name();
    return need.operation() == AclOperation.DESCRIBE_CONFIGS
        ? "DescribeConfigs"
        : name.charAt(0) + name.substring(1).toLowerCase(Locale.ROOT);
  }
}
