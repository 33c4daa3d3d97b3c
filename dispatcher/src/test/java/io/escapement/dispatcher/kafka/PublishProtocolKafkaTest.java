package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.Observation;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Exactly once, through lost answers, lost leases and fences. */
@Tag("long")
class PublishProtocolKafkaTest extends PublisherFixture {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCommitWithoutAnAnswerIsLookedUp(boolean committed) {
    topics.submit(topic, "k", "1", 0);
    (committed ? afterCommit : beforeCommit).add(PublishProtocolKafkaTest::loseAnswer);
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void theCommitOfTheLastTryIsLookedUpToo() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.addAll(Collections.nCopies(2, PublishProtocolKafkaTest::loseAnswer));
    afterCommit.add(PublishProtocolKafkaTest::loseAnswer);
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void aCommitThatAShutdownInterruptsIsLeftToAQuery() {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(
        () -> {
          throw new InterruptException("shutdown");
        });
    publisher.publish(claim("1"));
    queries.answer(claim("1"));
    assertThat(outcomes("1")).containsExactly("IO_ERROR", "QUERY_FOUND");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void aRecordIsNotInDoubtBeforeItsCommitIsAskedFor() {
    topics.submit(topic, "k", "1", 0);
    beforeBegin.add(
        () -> {
          blocked.addAll(ids.subList(0, 2));
          loseAnswer();
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
  }

  @Test
  void aQueryFencesTheSparesToo() {
    topics.submit(topic, "k", "1", 0);
    blocked.addAll(ids.subList(0, 2));
    beforeCommit.add(
        () -> {
          blocked.clear();
          queries.answer(afterLostLease("1"));
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_NOT_FOUND");
    assertThat(topics.values(topic)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "before its producer, 0",
    "before its transaction, 0",
    "before its commit, 0",
    "before its commit, 1"
  })
  void aProcessThatWakesUpAfterTheQueryPublishesNothing(String frozen, int earlierTurns) {
    IntStream.range(0, earlierTurns).forEach(turn -> publisher.publish(List.of()));
    topics.submit(topic, "k", "1", 0);
    if (!frozen.equals("before its producer")) {
      senders.subList(0, 2).forEach(TransactionalSender::open);
    }
    List<RecordAttempt> stale = claim("1");
    Runnable takeOver = () -> queries.answer(afterLostLease("1"));
    if (frozen.equals("before its commit")) {
      beforeCommit.add(takeOver);
    } else {
      takeOver.run();
    }
    publisher.publish(stale);
    assertThat(topics.values(topic)).isEmpty();
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_NOT_FOUND", "ACCEPTED");
    assertThat(topics.values(topic)).containsExactly("1");
  }

  @Test
  void negativeControlAQueryWithoutTheFenceDoublesTheRecord() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.add(
        () -> afterLostLease("1").getFirst().report(Observation.Seen.QUERY_NOT_FOUND, null));
    publisher.publish(claim("1"));
    publisher.publish(claim("1"));
    assertThat(topics.values(topic)).containsExactly("1", "1");
  }

  @Test
  void anEntryThatRetentionMayHaveDeletedIsNotTakenAsMissing() throws Exception {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(this::loseLeases);
    publisher.publish(claim("1"));
    topics.read(own.published());
    topics
        .admin
        .deleteRecords(
            Map.of(new TopicPartition(own.published(), 0), RecordsToDelete.beforeOffset(-1)))
        .all()
        .get();
    db.execute(
        "update escapement.attempt set claimed_at = claimed_at - interval '8 days', due_at = due_at - interval '8 days'");
    queries.answer(claim("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_FAILED");
    assertThat(problems.lines()).singleElement().asString().contains("retention");
  }

  @ParameterizedTest
  @CsvSource({"true, QUERY_FOUND", "false, QUERY_FAILED"})
  void withoutAFenceOnlyACommitIsCertain(boolean committed, String answer) {
    topics.submit(topic, "k", "1", 0);
    (committed ? afterCommit : beforeCommit)
        .add(
            () -> {
              lastOpened.flush();
              blocked.addAll(committers);
              loseAnswer();
            });
    publisher.publish(claim("1"));
    topics.submit(topic, null, "2", 0);
    claimant = "2@host/fedcba9876543210";
    claim("2");
    loseLeases();
    queries.answer(claim("1", "2"));
    assertThat(outcomes("1")).containsExactly("IO_ERROR", answer);
    assertThat(outcomes("2")).as("of another process").endsWith("QUERY_NOT_FOUND");
    problems.published(topic);
    assertThat(problems.lines())
        .hasSize(committed ? 0 : 1)
        .allMatch(line -> line.contains("task " + task("1")));
  }

  @Test
  void aCommitWhoseRecordsAreStoredIsNotGivenUpForATopicThatHasFailedSince() {
    topics.submit(topic, "k", "1", 0);
    beforeCommit.add(
        () -> {
          lastOpened.flush();
          targets.deny(topic);
          throw new TimeoutException("no answer yet");
        });
    publisher.publish(claim("1"));
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
  }

  @Test
  void aRecordInDoubtIsLookedUpEvenIfItHasExpired() {
    topics.submit(topic, "k", "1", 0);
    afterCommit.add(this::loseLeases);
    publisher.publish(claim("1"));
    db.execute("update escapement.task set expires_at = now() - interval '1 second'");
    queries.answer(afterLostLease("1"));
    assertThat(outcomes("1")).containsExactly("LEASE_EXPIRED", "QUERY_FOUND");
  }

  private static void loseAnswer() {
    throw new KafkaException("no answer");
  }
}
