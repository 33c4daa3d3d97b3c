package io.escapement.bench;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.TimedAttempt;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * The attempts of one round: checks that the work was done right, and measures it. A check that
 * fails ends the benchmark.
 *
 * @param attempts are kept in the order of their claims
 */
record AttemptLog(List<TimedAttempt> attempts) {

  AttemptLog {
    attempts = attempts.stream().sorted(Comparator.comparing(TimedAttempt::claimedAt)).toList();
  }

  /** Exactly these requests were completed, each once. */
  void requireEachOnce(List<String> eventIds) {
    Map<String, Long> times =
        attempts.stream()
            .filter(TimedAttempt::completed)
            .collect(groupingBy(TimedAttempt::eventId, counting()));
    for (String id : eventIds) {
      long completed = times.getOrDefault(id, 0L);
      if (completed != 1) {
        throw new CommandFailure(id + " was completed " + completed + " times");
      }
    }
    if (times.size() != eventIds.size()) {
      throw new CommandFailure(times.size() + " tasks were completed, not " + eventIds.size());
    }
  }

  /** The tasks of each key ran one at a time, in the order of these requests. */
  void requireOrderByKey(List<String> eventIds) {
    Map<String, Integer> positions = new HashMap<>();
    eventIds.forEach(id -> positions.put(id, positions.size()));
    Map<String, TimedAttempt> latest = new HashMap<>();
    for (TimedAttempt next : attempts) {
      TimedAttempt last = latest.put(next.key(), next);
      if (last == null) {
        continue;
      }
      if (positions.getOrDefault(next.eventId(), -1) < positions.getOrDefault(last.eventId(), -1)) {
        throw new CommandFailure(next.key() + ": " + last.eventId() + " passed " + next.eventId());
      }
      if (next.claimedAt().isBefore(last.finishedAt())) {
        throw new CommandFailure(
            next.key() + ": " + next.eventId() + " was claimed while " + last.eventId() + " ran");
      }
    }
  }

  void requireConcurrency(int limit) {
    PriorityQueue<Instant> ends = new PriorityQueue<>();
    for (TimedAttempt next : attempts) {
      while (!ends.isEmpty() && !ends.element().isAfter(next.claimedAt())) {
        ends.remove();
      }
      ends.add(next.finishedAt());
      if (ends.size() > limit) {
        throw new CommandFailure(
            "the limit of " + limit + " tasks at a time was exceeded at " + next.claimedAt());
      }
    }
  }

  /** No period of t seconds has more than burst + perSecond * t claims. */
  void requireRate(int perSecond, int burst) {
    double tokens = burst;
    Instant last = Instant.EPOCH;
    for (TimedAttempt next : attempts) {
      tokens = Math.min(burst, tokens + perSecond * seconds(last, next.claimedAt())) - 1;
      last = next.claimedAt();
      // Half a claim absorbs the rounding of times.
      if (tokens < -0.5) {
        throw new CommandFailure(
            "the limit of " + perSecond + " claims per second was exceeded at " + last);
      }
    }
  }

  /** Fails if a task was claimed before it. */
  Duration untilLastClaim(Instant due) {
    TimedAttempt first = attempts.getFirst();
    if (first.claimedAt().isBefore(due)) {
      throw new CommandFailure(first.eventId() + " was claimed before it was due");
    }
    return Duration.between(due, attempts.getLast().claimedAt());
  }

  /** A task that lies partly outside the period counts with the part that is inside. */
  double completedPerSecond(Instant from, Instant until) {
    double tasks = 0;
    for (TimedAttempt one : attempts) {
      Instant start = one.claimedAt().isAfter(from) ? one.claimedAt() : from;
      Instant end = one.finishedAt().isBefore(until) ? one.finishedAt() : until;
      if (one.completed() && start.isBefore(end)) {
        tasks += seconds(start, end) / seconds(one.claimedAt(), one.finishedAt());
      }
    }
    return tasks / seconds(from, until);
  }

  /** The share of a period's claims that the dispatcher with the fewest made. */
  double smallestShare(int dispatchers, Instant from, Instant until) {
    Map<String, Long> claims =
        claimed(from, until).collect(groupingBy(TimedAttempt::worker, counting()));
    if (claims.size() > dispatchers) {
      throw new CommandFailure(claims.size() + " dispatchers claimed tasks, not " + dispatchers);
    }
    return claims.size() < dispatchers
        ? 0
        : Collections.min(claims.values()) / (double) claimed(from, until).count();
  }

  private Stream<TimedAttempt> claimed(Instant from, Instant until) {
    return attempts.stream()
        .filter(one -> !one.claimedAt().isBefore(from) && one.claimedAt().isBefore(until));
  }

  private static double seconds(Instant from, Instant until) {
    return Duration.between(from, until).toNanos() / 1e9;
  }
}
