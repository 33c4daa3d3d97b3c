package io.escapement.submit;

import io.escapement.client.Receipt;
import io.escapement.ledger.admission.Decision;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the answers to requests. Thread-safe. */
public final class Answers {

  private final Map<String, Map<Decision, Integer>> decisions = new TreeMap<>();
  private final Reasons reasons = new Reasons();
  private final Reasons failures = new Reasons();
  private int count;
  private int cancelled;
  private boolean timedOut;

  /** Adds the answer to a request of this kind. */
  public synchronized void add(String kind, EventLocation location, Receipt receipt) {
    count++;
    notifyAll();
    switch (receipt) {
      case Receipt.Accepted accepted -> decided(kind, Decision.ACCEPTED);
      case Receipt.Replay replay -> decided(kind, Decision.REPLAY);
      case Receipt.Conflict conflict ->
          refused(kind, location, Decision.CONFLICT, conflict.reason());
      case Receipt.Invalid invalid ->
          refused(kind, location, Decision.of(invalid.decision()), invalid.reason());
      case Receipt.Refused refused ->
          refused(
              kind,
              location,
              refused.budget() == Receipt.Budget.TENANT
                  ? Decision.TENANT_FULL
                  : Decision.GLOBAL_FULL,
              "");
      case Receipt.Unanswered unanswered -> {
        timedOut = true;
        failures.add(unanswered.reason(), location);
      }
      case Receipt.Unsent unsent -> {
        if (unsent.isCancelled()) {
          cancelled++;
        } else {
          failures.add("not sent: " + unsent.reason(), location);
        }
      }
    }
  }

  private void decided(String kind, Decision decision) {
    decisions
        .computeIfAbsent(kind, name -> new EnumMap<>(Decision.class))
        .merge(decision, 1, Integer::sum);
  }

  private void refused(String kind, EventLocation location, Decision decision, String reason) {
    decided(kind, decision);
    reasons.add(decision.wireName() + (reason.isEmpty() ? "" : ": " + reason), location);
  }

  /** Waits for this number of answers. Each request gets one before its deadline. */
  public synchronized void await(int expected) throws InterruptedException {
    while (count < expected) {
      wait();
    }
  }

  /** How many requests were cancelled while they waited for room, and so have no decision. */
  public synchronized int cancelled() {
    return cancelled;
  }

  /** Whether a request was sent and got no receipt in time. */
  public synchronized boolean timedOut() {
    return timedOut;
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

  /** The most frequent reasons why requests were refused, with their counts and lines. */
  public synchronized List<String> commonReasons(int limit) {
    return reasons.common(limit);
  }

  /** The same for requests without a decision. */
  public synchronized List<String> commonFailures(int limit) {
    return failures.common(limit);
  }
}
