package io.escapement.ledger;

import java.util.List;
import java.util.stream.Stream;

/**
 * The names of the topics, which share a prefix.
 *
 * @param prefix letters, digits, dots, dashes and underscores
 */
public record TopicNames(String prefix) {

  public static final String DEFAULT_PREFIX = "escapement";

  public TopicNames {
    if (!prefix.matches("[A-Za-z0-9._-]{1,100}")) {
      throw new IllegalArgumentException(
          "topics.prefix is '"
              + prefix
              + "'; it must be 1 to 100 letters, digits, dots, dashes or underscores");
    }
  }

  public static TopicNames standard() {
    return new TopicNames(DEFAULT_PREFIX);
  }

  /** Requests of any tenant, which they name. */
  public String requests() {
    return prefix + ".requests";
  }

  public String tenantRequests(String tenant) {
    return requests() + "." + tenant;
  }

  /** Plain records that are to be published later, as they are. */
  public String later() {
    return prefix + ".later";
  }

  /** The same, but a record's key identifies it, and a header has its target key. */
  public String delayed() {
    return prefix + ".delayed";
  }

  /** Which tasks each transaction of a Kafka channel has published. */
  public String published() {
    return prefix + ".published";
  }

  /** Whether only Kafka channels need a topic. */
  public boolean isForPublishing(String topic) {
    return hasDelayedRecords(topic) || topic.equals(published());
  }

  /** Whether it is {@link #later} or {@link #delayed}. */
  public boolean hasDelayedRecords(String topic) {
    return topic.equals(later()) || topic.equals(delayed());
  }

  /**
   * The beginning of the empty topic whose name says which ledger owns these topics. The ACLs for
   * the requests topics include it.
   */
  public String owner() {
    return requests() + "-owner-";
  }

  /** Whether a topic is one of these. Users' topics may have the prefix too. */
  public boolean owns(String topic) {
    return topic.startsWith(prefix)
        && (Stream.of(tenantRequests(""), dispatch(""), owner(), prefix + "-views-")
                .anyMatch(topic::startsWith)
            || List.of(
                    requests(),
                    later(),
                    delayed(),
                    published(),
                    commands(),
                    receipts(),
                    outcomes(),
                    budgets(),
                    pressure(),
                    rates(),
                    deadLetters(),
                    relayPosition())
                .contains(topic));
  }

  public String commands() {
    return prefix + ".commands";
  }

  public String receipts() {
    return prefix + ".receipts";
  }

  /** Dispatch hints for a queue. */
  public String dispatch(String queue) {
    return prefix + ".dispatch." + queue;
  }

  public String outcomes() {
    return prefix + ".outcomes";
  }

  /** Use and limits of each budget. */
  public String budgets() {
    return prefix + ".budgets";
  }

  /** How full each budget is, and what producers should do about it. */
  public String pressure() {
    return prefix + ".pressure";
  }

  /** What has happened in each minute, for each tenant and kind. */
  public String rates() {
    return prefix + ".rates";
  }

  /** Records that could not be read. */
  public String deadLetters() {
    return prefix + ".dead-letters";
  }

  /** How far the outbox has been relayed. */
  public String relayPosition() {
    return prefix + ".relay-position";
  }
}
