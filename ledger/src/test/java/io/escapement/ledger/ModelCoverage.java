package io.escapement.ledger;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** What scripts have reached. Agreement proves nothing about the rest. */
final class ModelCoverage {

  /** The cases that a long run must reach. */
  enum Case {
    REFUSED_FOR_A_RESERVATION,
    ADMITTED_BY_A_RESERVATION,
    LIMITED_BY_CONCURRENCY,
    LIMITED_BY_RATE,
    FOLLOWER_PROMOTED,
    REPLACED,
    REPLACED_ON_ARRIVAL,
    LONGEST_WAIT_APPLIED,
    OCCURRENCE_SKIPPED,
    OCCURRENCE_MISSED
  }

  /** The rules that were needed: contract, observation, past, tries, cancel, exhaustion. */
  final Set<String> rules = new TreeSet<>();

  /** Every kind of answer that was given. */
  final Set<String> answers = new TreeSet<>();

  /** How often each case was reached. */
  final Map<Case, Integer> cases = new EnumMap<>(Case.class);

  void reach(Case reached) {
    cases.merge(reached, 1, Integer::sum);
  }
}
