package io.escapement.kafka;

import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.TopicNames;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ties the topics of a prefix to one ledger. Two ledgers would each decide some requests, and both
 * publish the delayed records.
 *
 * <p>The claim is the name of an empty topic, with a number and the ledger's id, so ingest sees it
 * without a further right. A takeover adds a claim with the next number, so it needs no right to
 * delete.
 */
public final class TopicOwner {

  private static final Logger LOG = LoggerFactory.getLogger(TopicOwner.class);

  private record Claim(int number, String ledger) {}

  private final Cluster cluster;
  private final TopicNames names;
  private final LedgerSettings ledger;

  public TopicOwner(Cluster cluster, TopicNames names, LedgerSettings ledger) {
    this.cluster = cluster;
    this.names = names;
    this.ledger = ledger;
  }

  /** Why the ledger must not use the topics, and the fix; empty if it may. */
  public Optional<String> conflict() {
    Set<String> topics = cluster.topics();
    Optional<Claim> claim = claim(topics);
    String owner;
    if (claim.isPresent()) {
      if (isOwn(claim.get())) {
        return Optional.empty();
      }
      owner = "the ledger " + claim.get().ledger();
    } else if (!(ledger.kafka() && ledger.hasDecided())
        && topics.contains(names.receipts())
        && hadRecords(names.receipts())) {
      // An installation that has not claimed its topics yet.
      owner = "another ledger, which has written receipts";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        ("the topics %s.* belong to %s, and this ledger is %s; set another topics.prefix, or correct"
                + " ledger.url. If this ledger replaces that one, stop its servers and run: escapement"
                + " migrate --take-over-topics")
            .formatted(names.prefix(), owner, ledger.ledgerId()));
  }

  /**
   * Claims the topics, unless the ledger has done that. If Kafka does not let this user create the
   * claim, and no other ledger owns the topics, it only warns.
   *
   * @throws KafkaUnavailableException if they belong to another ledger
   */
  void claim(TopicCreator creator, boolean takeOver) {
    boolean foreign = conflict().isPresent();
    if (!takeOver) {
      requireNoConflict(foreign);
    }
    Optional<Claim> before = claim(cluster.topics());
    if (before.filter(this::isOwn).isPresent()) {
      return;
    }
    // Without a takeover, the number is the same for ledgers that race.
    int number = takeOver ? before.map(Claim::number).orElse(0) + 1 : 1;
    String topic = names.owner() + number + "-" + ledger.ledgerId();
    try {
      creator.create(new TopicPlan(topic, 1, Map.of(), Map.of()));
    } catch (KafkaUnavailableException e) {
      if (foreign || Cluster.isOutage(e)) {
        throw e;
      }
      LOG.warn(
          "to keep other ledgers off these topics, create the empty topic {}: {}",
          topic,
          e.getMessage());
      return;
    }
    cluster.awaitVisible(List.of(topic));
    requireNoConflict(true);
  }

  private void requireNoConflict(boolean possible) {
    Optional<String> conflict = possible ? conflict() : Optional.empty();
    if (conflict.isPresent()) {
      throw new KafkaUnavailableException("topics.prefix: " + conflict.get());
    }
  }

  private boolean isOwn(Claim claim) {
    return claim.ledger().equals(ledger.ledgerId().toString());
  }

  /** The claim that counts. Of two with the same number, everybody chooses the same. */
  private Optional<Claim> claim(Set<String> topics) {
    Pattern pattern =
        Pattern.compile(Pattern.quote(names.owner()) + "([0-9]{1,6})-([0-9a-f-]{36})");
    return topics.stream()
        .map(pattern::matcher)
        .filter(Matcher::matches)
        .map(name -> new Claim(Integer.parseInt(name.group(1)), name.group(2)))
        .max(Comparator.comparingInt(Claim::number).thenComparing(Claim::ledger));
  }

  private boolean hadRecords(String topic) {
    TopicDescription found = cluster.describe(List.of(topic)).existing().get(topic);
    if (found == null) {
      return false;
    }
    Map<TopicPartition, OffsetSpec> ends =
        found.partitions().stream()
            .filter(one -> one.leader() != null)
            .collect(
                Collectors.toMap(
                    one -> new TopicPartition(topic, one.partition()), one -> OffsetSpec.latest()));
    return cluster
        .await("Describe", "topic " + topic, cluster.admin().listOffsets(ends).all())
        .values()
        .stream()
        .anyMatch(end -> end.offset() > 0);
  }
}
