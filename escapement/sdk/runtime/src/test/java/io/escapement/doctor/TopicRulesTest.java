package io.escapement.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.kafka.TopicFacts;
import io.escapement.kafka.TopicPlan;
import io.escapement.ledger.TopicNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopicRulesTest {

  private static final int LIMIT = 262_144;
  private static final long WEEK = 604_800_000L;
  private static final int USUAL = 1_048_588;

  private final TopicRules rules = rules(true);
  private final Map<String, TopicFacts> facts = new HashMap<>();

  @BeforeEach
  void healthy() {
    rules
        .needed()
        .forEach(
            topic ->
                facts.put(topic, described(4, 1, 1, false, "delete", "uncompressed", WEEK, USUAL)));
    facts.put(
        "escapement.relay-position",
        described(1, 1, 1, false, "compact", "uncompressed", WEEK, USUAL));
  }

  @Test
  void healthyTopicsHaveNoFindings() {
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
  }

  @Test
  void aMissingTopicIsAnError() {
    facts.remove("escapement.receipts");
    expect("error  topic escapement.receipts: it does not exist");
  }

  @Test
  void compactedRequestsAreAnError() {
    facts.put(
        "escapement.requests", described(4, 1, 1, false, "compact", "uncompressed", WEEK, USUAL));
    expect("error  topic escapement.requests: cleanup.policy=compact");
  }

  @Test
  void aPositionThatRetentionDeletesIsAnError() {
    facts.put(
        "escapement.relay-position",
        described(1, 1, 1, false, "delete", "uncompressed", WEEK, USUAL));
    expect("error  topic escapement.relay-position: cleanup.policy=delete");
  }

  @Test
  void aPositionInSeveralPartitionsIsAnError() {
    facts.put(
        "escapement.relay-position",
        described(2, 1, 1, false, "compact", "uncompressed", WEEK, USUAL));
    expect("error  topic escapement.relay-position: 2 partitions");
  }

  @Test
  void moreDispatchPartitionsThanSlotsAreAnError() {
    facts.put(
        "escapement.dispatch.default",
        described(257, 1, 1, false, "delete", "uncompressed", WEEK, USUAL));
    expect("error  topic escapement.dispatch.default: 257 partitions");
  }

  @Test
  void requestsThatAreKeptForLessThanADayAreAWarning() {
    facts.put(
        "escapement.requests",
        described(4, 1, 1, false, "delete", "uncompressed", 86_399_999L, USUAL));
    expect("warning  topic escapement.requests: retention.ms=86399999");
    facts.put(
        "escapement.requests", described(4, 1, 1, false, "delete", "uncompressed", -1L, USUAL));
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
  }

  @Test
  void requestsThatMayUnpackToMoreThanTheMemoryAreAWarning() {
    facts.put("escapement.requests", described(4, 1, 1, false, "delete", "producer", WEEK, USUAL));
    expect("warning  topic escapement.requests: compression.type=producer");
  }

  @Test
  void aCompressionThatSomeClientsLackIsAWarningWhereApplicationsRead() {
    TopicFacts zstd = described(4, 1, 1, false, "delete", "zstd", WEEK, USUAL);
    facts.put("escapement.dispatch.default", zstd);
    facts.put("escapement.receipts", described(4, 1, 1, false, "delete", "gzip", WEEK, USUAL));
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
    facts.put("escapement.outcomes", zstd);
    expect("warning  topic escapement.outcomes: compression.type=zstd");
  }

  @Test
  void requestsThatKafkaWouldNotTakeAreAWarning() {
    facts.put(
        "escapement.requests",
        described(4, 1, 1, false, "delete", "uncompressed", WEEK, LIMIT - 1));
    expect("warning  topic escapement.requests: max.message.bytes=262143");
  }

  @Test
  void deadLettersThatDoNotFitAreAWarningWithTheNumberToSet() {
    facts.put(
        "escapement.dead-letters",
        described(4, 1, 1, false, "delete", "uncompressed", WEEK, 540_671));
    expect("warning  topic escapement.dead-letters: max.message.bytes=540671");
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL).get(0).line())
        .endsWith("set it to 540672");
    facts.put(
        "escapement.dead-letters",
        described(4, 1, 1, false, "delete", "uncompressed", WEEK, 540_672));
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
  }

  @Test
  void oneReplicaOnSeveralBrokersIsAWarning() {
    assertThat(lines(Set.of(), 3)).anyMatch(line -> line.contains("only one replica"));
    assertThat(lines(Set.of(), 1)).isEmpty();
  }

  @Test
  void replicasThatNeedNotBeInSyncAndUncleanElectionsAreWarnings() {
    facts.put(
        "escapement.receipts", described(4, 3, 1, true, "delete", "uncompressed", WEEK, USUAL));
    assertThat(lines(Set.of(), 3))
        .anyMatch(line -> line.contains("escapement.receipts: min.insync.replicas=1"))
        .anyMatch(line -> line.contains("escapement.receipts: unclean.leader.election.enable"));
    facts.put(
        "escapement.receipts", described(4, 3, 2, false, "delete", "uncompressed", WEEK, USUAL));
    assertThat(lines(Set.of(), 3)).noneMatch(line -> line.contains("escapement.receipts"));
  }

  @Test
  void anotherInstallationAmongTheTenantsTopicsIsAnErrorOfIngest() {
    Set<String> all = Set.of("escapement.requests.receipts", "escapement.requests.relay-position");
    assertThat(rules.check(facts, Set.of(), all, 1, Finding.ALL))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.subject()).isEqualTo("topics.prefix");
              assertThat(finding.stops(AffectedPart.INGEST)).isTrue();
              assertThat(finding.stops(AffectedPart.RELAY)).isFalse();
            });
    assertThat(lines(Set.of("escapement.requests.receipts"), 1)).isEmpty();
  }

  @Test
  void aTopicOfATenantWithTooLongANameIsAWarning() {
    String topic = "escapement.requests." + "x".repeat(129);
    assertThat(lines(Set.of(topic), 1)).singleElement().asString().contains(topic);
  }

  @Test
  void aMissingQueueOfAnotherDispatcherIsAWarning() {
    facts.remove("escapement.dispatch.other");
    expect("warning  topic escapement.dispatch.other: it does not exist");
    facts.remove("escapement.dispatch.default");
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL))
        .filteredOn(one -> one.stops(AffectedPart.DISPATCHER))
        .singleElement()
        .extracting(Finding::subject)
        .isEqualTo("topic escapement.dispatch.default");
  }

  @Test
  void commandsAreNotMissedWhereNobodyExecutesThem() {
    facts.remove("escapement.commands");
    expect("error  topic escapement.commands: it does not exist");
    TopicRules without = rules(false);
    assertThat(without.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
  }

  @Test
  void aTopicThatTheUserCannotSeeIsNotSaidToBeMissing() {
    facts.remove("escapement.receipts");
    assertThat(rules.check(facts, Set.of("escapement.receipts"), Set.of(), 1, Finding.ALL))
        .singleElement()
        .extracting(Finding::line)
        .asString()
        .startsWith("warning  topic escapement.receipts: not checked")
        .contains("Describe");
  }

  @Test
  void settingsThatAServiceLeavesOutOrWordsDifferentlyAreNoFinding() {
    Map<String, String> few = Map.of("cleanup.policy", "delete", "retention.ms", "infinite");
    facts.put("escapement.requests", TopicFacts.of(4, 3, few));
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL)).isEmpty();
    facts.put("escapement.requests", TopicFacts.of(4, 3, Map.of()));
    expect("warning  topic escapement.requests: its settings are not checked");
  }

  @Test
  void topicsThatDoNotSurviveOneBrokerAreWarningsAlsoThoseOfTheViews() {
    facts.put("escapement.receipts", TopicFacts.of(4, 3, Map.of("min.insync.replicas", "3")));
    facts.put("escapement-views-rates-changelog", TopicFacts.of(4, 1, Map.of()));
    assertThat(lines(Set.of(), 3))
        .anyMatch(line -> line.contains("receipts: min.insync.replicas=3 with 3 replicas"))
        .anyMatch(line -> line.contains("views-rates-changelog: only one replica"));
  }

  @Test
  void topicsOfTenantsHaveTheRulesOfRequestsAndOneFindingForEachFault() {
    for (int i = 0; i < 10_000; i++) {
      facts.put(
          "escapement.requests.t" + i,
          described(1, 3, 2, false, "delete", "uncompressed", 1_000L, USUAL));
    }
    expect("warning  topic escapement.requests.t0 and 9999 more: retention.ms=1000");
    facts.put("escapement.requests.acme", described(1, 1, 1, false, "compact", "lz4", WEEK, 100));
    assertThat(lines(Set.of(), 3))
        .anyMatch(line -> line.startsWith("error  topic escapement.requests.acme: cleanup.policy"))
        .anyMatch(line -> line.contains("acme: compression.type=lz4"))
        .anyMatch(line -> line.contains("acme: max.message.bytes=100"))
        .anyMatch(line -> line.contains("acme: only one replica"));
  }

  @Test
  void theViewsTopicsMustKeepTheirRecords() {
    TopicPlan.views(TopicNames.standard(), 1, 1)
        .forEach(plan -> facts.put(plan.name(), TopicFacts.of(1, 1, plan.required())));
    assertThat(lines(Set.of(), 1)).isEmpty();

    String counts = "escapement-views-counts-changelog";
    facts.put(counts, TopicFacts.of(1, 1, Map.of("cleanup.policy", "delete")));
    expect("error  topic " + counts + ": cleanup.policy=delete");
    facts.put(counts, TopicFacts.of(1, 1, Map.of("cleanup.policy", "delete,compact")));
    expect("warning  topic " + counts + ": cleanup.policy=delete,compact");
    facts.remove(counts);

    String repartition = "escapement-views-rates-repartition";
    facts.put(repartition, TopicFacts.of(1, 1, Map.of("cleanup.policy", "compact")));
    expect("error  topic " + repartition + ": cleanup.policy=compact");
    facts.put(
        repartition, TopicFacts.of(1, 1, Map.of("cleanup.policy", "delete", "retention.ms", "9")));
    expect("warning  topic " + repartition + ": retention.ms=9");
  }

  @Test
  void aMissingTopicConcernsEachPartThatUsesIt() {
    assertThat(missed(AffectedPart.SUBMIT))
        .containsExactlyInAnyOrder("ERROR requests", "ERROR receipts", "WARNING pressure");
    assertThat(missed(AffectedPart.VIEWS))
        .containsExactlyInAnyOrder(
            "ERROR receipts", "ERROR outcomes", "ERROR budgets", "ERROR pressure", "ERROR rates");
    assertThat(missed(AffectedPart.RELAY)).contains("ERROR receipts", "WARNING dispatch.default");
    assertThat(missed(AffectedPart.MIGRATE)).isEmpty();
  }

  private List<String> missed(AffectedPart part) {
    return rules.check(Map.of(), Set.of(), Set.of(), 1, Set.of(part)).stream()
        .filter(finding -> finding.concerns(Set.of(part)))
        .map(finding -> finding.severity() + finding.subject().replace("topic escapement.", " "))
        .toList();
  }

  private static TopicRules rules(boolean commands) {
    return new TopicRules(
        TopicNames.standard(), Set.of("default"), Set.of("other"), commands, LIMIT);
  }

  private List<String> lines(Set<String> all, int brokers) {
    return rules.check(facts, Set.of(), all, brokers, Finding.ALL).stream()
        .map(Finding::line)
        .toList();
  }

  private void expect(String line) {
    assertThat(rules.check(facts, Set.of(), Set.of(), 1, Finding.ALL))
        .singleElement()
        .extracting(Finding::line)
        .asString()
        .startsWith(line);
  }

  private static TopicFacts described(
      int partitions,
      int replicas,
      Integer minInsync,
      Boolean unclean,
      String cleanup,
      String compression,
      Long retention,
      Integer maxBytes) {
    return new TopicFacts(
        partitions, replicas, minInsync, unclean, cleanup, compression, retention, maxBytes, null);
  }
}
