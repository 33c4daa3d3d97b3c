package io.escapement.submit;

import io.escapement.client.Receipt;
import io.escapement.ledger.admission.Decision;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the answers to requests. Thread-safe. */
public final class Answers {

  private final Map<String, Map<Decision, Integer>> decisions = new TreeMap<>();
  private final Map<String, Integer> reasons = new TreeMap<>();
  private final Map<String, Integer> failures = new TreeMap<>();
  private int count;
  private int cancelled;

  /** Adds the answer to a request of this kind. */
  public synchronized void add(String kind, Receipt receipt) {
    count++;
    notifyAll();
    switch (receipt) {
      case Receipt.Accepted accepted -> decided(kind, Decision.ACCEPTED, "");
      case Receipt.Replay replay -> decided(kind, Decision.REPLAY, "");
      case Receipt.Conflict conflict -> decided(kind, Decision.CONFLICT, conflict.reason());
      case Receipt.Invalid invalid ->
          decided(kind, Decision.of(invalid.decision()), invalid.reason());
      case Receipt.Refused refused ->
          decided(
              kind,
              refused.budget() == Receipt.Budget.TENANT
                  ? Decision.TENANT_FULL
                  : Decision.GLOBAL_FULL,
              "");
      case Receipt.Unanswered unanswered -> failures.merge(unanswered.reason(), 1, Integer::sum);
      case Receipt.Unsent unsent -> {
        if (unsent.isCancelled()) {
          cancelled++;
        } else {
          failures.merge("not sent: " + unsent.reason(), 1, Integer::sum);
        }
      }
    }
  }

  private void decided(String kind, Decision decision, String reason) {
    decisions
        .computeIfAbsent(kind, name -> new EnumMap<>(Decision.class))
        .merge(decision, 1, Integer::sum);
    if (!reason.isEmpty()) {
      reasons.merge(decision.wireName() + ": " + reason, 1, Integer::sum);
    }
  }

  /** Waits for so many answers. Each request gets one before its deadline. */
  public synchronized void await(int expected) throws InterruptedException {
    while (count < expected) {
      wait();
    }
  }

  /** How many requests were cancelled while they waited for room, and so have no decision. */
  public synchronized int cancelled() {
    return cancelled;
  }

  /** How many requests were decided how. */
  public Map<Decision, Integer> decisions() {
    Map<Decision, Integer> sums = new EnumMap<>(Decision.class);
    for (Map<Decision, Integer> ofKind : decisionsByKind().values()) {
      ofKind.forEach((decision, number) -> sums.merge(decision, number, Integer::sum));
    }
    return sums;
  }

  public synchronized Map<String, Map<Decision, Integer>> decisionsByKind() {
    Map<String, Map<Decision, Integer>> copy = new TreeMap<>();
    decisions.forEach((kind, counts) -> copy.put(kind, new EnumMap<>(counts)));
    return copy;
  }

  /** The most frequent reasons why requests were refused, with their counts. */
  public synchronized List<String> commonReasons(int limit) {
    return common(reasons, limit);
  }

  /** The same for requests without a decision. */
  public synchronized List<String> commonFailures(int limit) {
    return common(failures, limit);
  }

  private static List<String> common(Map<String, Integer> counts, int limit) {
    return counts.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue(Comparator.reverseOrder()))
        .limit(limit)
        .map(one -> one.getValue() + " × " + one.getKey())
        .toList();
  }
}
