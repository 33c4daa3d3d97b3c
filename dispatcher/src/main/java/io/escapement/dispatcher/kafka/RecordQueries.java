package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.CommitLog.AttemptId;
import io.escapement.dispatcher.kafka.PublishProblems.PublishProblem;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds out whether earlier attempts have published their records. */
final class RecordQueries {
  private final Consumer<List<String>> fence;
  private final CommitLog log;
  private final TopicNames topics;
  private final PublishProblems problems;

  RecordQueries(
      Consumer<List<String>> fence, CommitLog log, TopicNames topics, PublishProblems problems) {
    this.fence = fence;
    this.log = log;
    this.topics = topics;
    this.problems = problems;
  }

  /** Reports each of the queries. */
  void answer(List<RecordAttempt> queries) {
    Map<List<String>, Map<RecordAttempt, AttemptId>> byProcess = new LinkedHashMap<>();
    for (RecordAttempt query : queries) {
      RecordAddress.InDoubt earlier = RecordAddress.ofQuery(query.claimed());
      if (earlier == null) {
        query.report(Seen.QUERY_FAILED, "the attempt in doubt was not a dispatcher's");
      } else {
        byProcess
            .computeIfAbsent(
                RecordAddress.transactionalIds(topics, earlier.owner()),
                ids -> new LinkedHashMap<>())
            .put(query, new AttemptId(query.claimed().task(), earlier.claimedAt()));
      }
    }
    // One process at a time, because a fence fails while its transaction has an offline partition.
    byProcess.forEach(this::answer);
  }

  private void answer(List<String> producers, Map<RecordAttempt, AttemptId> asked) {
    RuntimeException unfenced = tryFence(producers);
    CommitLog.Committed committed;
    try {
      committed = log.search(Set.copyOf(asked.values()));
    } catch (RuntimeException e) {
      String why = problems.note(problems.of(e), false);
      asked.keySet().forEach(query -> query.report(Seen.QUERY_FAILED, why));
      return;
    }
    asked.forEach(
        (query, earlier) -> {
          // A commit that was found is final. A missing one is final only if the producer was
          // fenced.
          if (committed.attempts().contains(earlier)) {
            query.report(Seen.QUERY_FOUND, null);
          } else if (unfenced != null) {
            query.report(
                Seen.QUERY_FAILED, problems.note(problems.ofFence(earlier.task(), unfenced), true));
          } else {
            reportMissing(query, earlier, committed.keptFor());
          }
        });
  }

  /** Returns why it has failed, or null. */
  private @Nullable RuntimeException tryFence(List<String> producers) {
    try {
      fence.accept(producers);
      return null;
    } catch (RuntimeException e) {
      return e;
    }
  }

  private void reportMissing(RecordAttempt query, AttemptId earlier, @Nullable Duration keptFor) {
    Duration age = Duration.between(earlier.claimedAt(), query.claimed().claimedAt());
    if (keptFor == null || age.compareTo(keptFor) < 0) {
      query.report(Seen.QUERY_NOT_FOUND, "no transaction with the record was committed");
    } else {
      PublishProblem problem =
          new PublishProblem(
              topics.published(),
              "retention may have deleted the entry that says whether task %d was published"
                  .formatted(earlier.task()),
              "give the topic retention.bytes=-1 and the dispatcher DescribeConfigs on it,"
                  + " or quarantine, cancel and resolve the task");
      query.report(Seen.QUERY_FAILED, problems.note(problem, true));
    }
  }
}
