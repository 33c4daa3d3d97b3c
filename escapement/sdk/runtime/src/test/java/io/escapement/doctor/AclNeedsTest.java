package io.escapement.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.ledger.DocumentedAcls;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;

class AclNeedsTest {

  private static final Set<AffectedPart> PARTS =
      EnumSet.complementOf(EnumSet.of(AffectedPart.CONSOLE));

  @Test
  void theNeedsOfEachPartAreItsRowsInTheDocs() {
    Config config = Config.of(Map.of("topics.prefix", "shop"));
    for (AffectedPart part : PARTS) {
      List<AclNeeds.Need> needs = AclNeeds.of(config, part, List.of("mail"), Set.of());
      assertThat(needs.stream().map(n -> n.type() + " " + n.acl() + " " + n.operation()).distinct())
          .as(part.command())
          .containsExactlyInAnyOrderElementsOf(
              DocumentedAcls.of(part.command(), "User:any", "shop").stream()
                  .map(AclNeedsTest::text)
                  .toList());
      assertThat(needs).allMatch(need -> need.name().startsWith(need.acl().replace("*", "")));
    }
  }

  @Test
  void everyUserInTheDocsIsChecked() {
    List<String> users = new ArrayList<>(PARTS.stream().map(AffectedPart::command).toList());
    // Its rights are tried by its checks of the topics.
    users.add("doctor");
    assertThat(DocumentedAcls.users()).containsExactlyInAnyOrderElementsOf(users);
  }

  private static String text(AclBinding acl) {
    String star = acl.pattern().patternType() == PatternType.PREFIXED ? "*" : "";
    return "%s %s%s %s"
        .formatted(
            acl.pattern().resourceType(), acl.pattern().name(), star, acl.entry().operation());
  }
}
