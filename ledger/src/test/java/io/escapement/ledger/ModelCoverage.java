package io.escapement.ledger;

import java.util.EnumMap;
import java.util.EnumSet;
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
    CLAIM_SHARED,
    SUSPECT_REPORTED,
    SUSPECT_ISOLATED,
    MARK_FOUND_BY_A_FETCH,
    FOLLOWER_PROMOTED,
    REPLACED,
    REPLACED_ON_ARRIVAL,
    LONGEST_WAIT_APPLIED,
    OCCURRENCE_SKIPPED,
    OCCURRENCE_MISSED,
    UNSTARTED_OCCURRENCE_DROPPED,
    FIRED_BESIDE_A_QUARANTINED_OCCURRENCE,
    OVERLAP_PREVENTED,
    OLDER_THAN_A_STARTED_TASK,
    QUARANTINED_TASK_REPLACED,
    OVERDUE_FOLLOWER_KEPT,
    NOTIFICATION_FOUND_BY_KEY,
    PERMIT_OF_A_DEAD_WORKER_TAKEN,
    APPLICATION_LIMITED,
    PREFIX_GAVE_NO_RIGHT,
    CLAIMED_WITH_A_GRANT,
    GROUP_NAME_IN_BOTH_APPLICATIONS,
    RETRIED,
    RETRIED_IN_A_KEY,
    OCCURRENCE_RETRIED,
    RETRY_CANCELLED,
    RETRY_KEPT_ITS_KEY,
    RETRY_GOT_A_NEW_KEY,
    KEY_CANCELLED_IN_BULK,
    KEY_RETRIED_IN_BULK,
    ID_OF_AN_EARLY_CANCELLATION_USED,
    REPLACED_BY_A_CANCELLED_REQUEST,
    SPEEDS_OF_INGEST_COMPARED,
    KEPT_FOR_ITS_LATE_END,
    RETRY_FORGOTTEN,
    MARK_OUTLIVED_ITS_LEASE,
    CANCELLED_AFTER_ITS_MARK,
    HEAD_OF_A_KEY_MARKED,
    LOCKED_TASK_NOT_FORGOTTEN,
    LOCKED_TASK_REPLACED,
    KEY_ADVANCED_BESIDE_A_TRANSACTION,
    FIRED_BESIDE_A_TRANSACTION
  }

  /** The rules that were needed: contract, observation, past, tries, cancel, exhaustion. */
  final Set<String> rules = new TreeSet<>();

  /** Every kind of answer that was given. */
  final Set<String> answers = new TreeSet<>();

  /** How often each case was reached. */
  final Map<Case, Integer> cases = new EnumMap<>(Case.class);

  /** The cases since ledger and model last agreed on all rows. */
  final Set<Case> unconfirmed = EnumSet.noneOf(Case.class);

  void reach(Case reached) {
    cases.merge(reached, 1, Integer::sum);
    unconfirmed.add(reached);
  }

  void reachIf(boolean condition, Case reached) {
    if (condition) {
      reach(reached);
    }
  }
}
