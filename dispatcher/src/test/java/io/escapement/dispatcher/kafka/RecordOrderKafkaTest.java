package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Records of one key that are claimed out of turn. */
@Tag("long")
class RecordOrderKafkaTest extends PublisherFixture {
  @Test
  void aRecordThatIsClaimedOutOfTurnWaitsUntilItsPredecessorIsPublished() throws Exception {
    topics.submit(topic, "k", "in an hour", -3600);
    topics.submit(topic, "k", "3", 1000);
    topics.submit(topic, "k", "2", 2000);
    topics.submit(topic, "k", "1", 3000);
    topics.submit(topic, "other", "other", 0);
    List<RecordAttempt> first = claim("1");
    publisher.publish(claim("3", "2", "other"));
    assertThat(topics.values(topic)).containsExactly("other");
    db.execute("update escapement.task set due_at = now() + '1 hour' where state = 'SCHEDULED'");
    assertThat(dueAfterCheck()).isEmpty();

    publisher.publish(first);
    assertThat(dueAfterCheck()).containsExactly("2", "3");
    publisher.publish(claim("3", "2"));
    assertThat(topics.values(topic)).containsExactly("other", "1", "2", "3");
  }

  @Test
  void aParkedRecordLosesItsPosition() throws Exception {
    topics.submit(topic, "k", "1", 2);
    topics.submit(topic, "k", "2", 1);
    claim("1");
    publisher.publish(claim("2"));
    db.execute("update escapement.task set tries_left = 0 where state = 'CLAIMED'");
    loseLeases();
    assertThat(dueAfterCheck()).containsExactly("2");
    publisher.publish(claim("2"));
    assertThat(topics.values(topic)).containsExactly("2");
  }

  private List<String> dueAfterCheck() throws InterruptedException {
    clock.advance(Duration.ofMinutes(1));
    order.runOnce();
    return db.column(
        "select event_id from escapement.requests where due_at <= now() and state = 'SCHEDULED'"
            + " order by due_at");
  }
}
