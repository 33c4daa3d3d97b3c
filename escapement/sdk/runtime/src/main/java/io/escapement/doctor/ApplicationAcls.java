package io.escapement.doctor;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.doctor.AclNeeds.Need;
import io.escapement.ledger.Kind;
import io.escapement.ledger.Texts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;

/** The ACLs of an application that runs tasks, and perhaps ingest and the relay. */
public final class ApplicationAcls {

  private final Map<AclBinding, Need> acls = new LinkedHashMap<>();

  /** Only an application that runs the server sends the records of its {@code topics} itself. */
  public ApplicationAcls(Config config, String principal, boolean withServer, List<String> topics) {
    Config application =
        config.with(Key.INGEST_COMMANDS, "false").with(Key.DISPATCHER_QUEUES, Kind.DEFAULT_QUEUE);
    List<AffectedPart> parts =
        withServer
            ? List.of(AffectedPart.DISPATCHER, AffectedPart.INGEST, AffectedPart.RELAY)
            : List.of(AffectedPart.DISPATCHER);
    for (AffectedPart part : parts) {
      List<Need> needs = new ArrayList<>(AclNeeds.of(application, part, List.of(), Set.of()));
      if (withServer && !topics.isEmpty()) {
        needs.addAll(AclNeeds.ofPublishing(application, part, topics));
      }
      for (Need need : needs) {
        PatternType type = need.acl().endsWith("*") ? PatternType.PREFIXED : PatternType.LITERAL;
        acls.put(
            new AclBinding(
                new ResourcePattern(need.type(), need.acl().replace("*", ""), type),
                new AccessControlEntry(principal, "*", need.operation(), AclPermissionType.ALLOW)),
            need);
      }
    }
  }

  public List<AclBinding> bindings() {
    return List.copyOf(acls.keySet());
  }

  /** The arguments of one call of {@code kafka-acls.sh} for each resource, quoted for a shell. */
  public List<String> arguments() {
    Map<String, String> operations = new LinkedHashMap<>();
    acls.forEach(
        (acl, need) ->
            operations.merge(
                "--add --allow-principal %s --%s %s --resource-pattern-type %s"
                    .formatted(
                        Texts.shellWord(acl.entry().principal()),
                        KafkaAccess.type(need),
                        acl.pattern().name(),
                        need.acl().endsWith("*") ? "prefixed" : "literal"),
                " --operation " + KafkaAccess.operation(need),
                String::concat));
    return operations.entrySet().stream().map(one -> one.getKey() + one.getValue()).toList();
  }
}
