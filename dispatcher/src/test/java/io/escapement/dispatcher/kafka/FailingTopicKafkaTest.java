package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A target topic that takes no records holds up no other. */
@Tag("long")
class FailingTopicKafkaTest extends PublisherFixture {
  @Test
  void noProducerAsksForAMissingTopic() {
    topics.submit(topics.name("missing"), null, "1", 0);
    topics.submit(topic, null, "2", 0);
    publisher.publish(claim("1", "2"));
    assertThat(outcomes("1")).containsExactly("REFUSED");
    assertThat(askedFor).containsExactlyInAnyOrder(topic, own.published());
  }

  @Test
  void aTopicThatIsDeletedWhileItSeemsToWorkHoldsUpNoOther() throws Exception {
    String deleted = topics.create("deleted", 1, Map.of());
    topics.submit(deleted, null, "1", 0);
    publisher.publish(claim("1"));
    topics.admin.deleteTopics(List.of(deleted)).all().get();
    await().until(() -> !topics.admin.listTopics().names().get().contains(deleted));
    topics.submit(deleted, null, "2", 0);
    topics.submit(topic, null, "3", 0);
    publisher.publish(claim("2", "3"));
    assertThat(outcomes("2")).containsExactly("REFUSED");
    assertThat(topics.values(topic)).containsExactly("3");

    topics.create("deleted", 1, Map.of());
    clock.advance(Duration.ofMinutes(1));
    probeNow();
    publisher.publish(claim("2"));
    assertThat(topics.values(deleted)).containsExactly("2");
    assertThat(problems.lines()).isEmpty();
  }

  @Test
  void aTopicThatStopsAnsweringBlocksBothProducersAndNoOtherTopic() {
    silent = topics.create("silent", 1, Map.of());
    topics.submit(silent, null, "silent", 0);
    List.of("1", "2", "3").forEach(id -> topics.submit(topic, null, id, 0));
    publisher.publish(claim("1"));
    // That transaction has committed, but lacks a marker.
    blocked.addAll(committers);
    committers.clear();
    publisher.publish(claim("silent", "2"));
    publisher.publish(claim("3"));
    assertThat(outcomes("3")).containsExactly("ACCEPTED");
    assertThat(outcomes("2")).containsExactly("ACCEPTED");
    assertThat(Set.copyOf(committers)).as("two others take turns").hasSize(2);
    assertThat(problems.lines()).singleElement().asString().contains(silent, "does not answer");
    clients.fence(ids);
    assertThat(topics.values(topic)).containsExactly("1", "2", "3");

    // Without the right to see min.insync.replicas:
    for (String name : List.of(topic, silent)) {
      targets.add(described(name, true, 3, 2), Map.of(), () -> true);
    }
    assertThat(targets.refusal(topic)).isNull();
    assertThat(targets.refusal(silent)).as("it would block the spares").isNotNull();
    targets.add(described(silent, true, 3, 3), Map.of(), () -> true);
    targets.add(described(silent, true, 3, 2), Map.of(), () -> true);
    assertThat(targets.refusal(silent)).as("after its recovery").isNull();
  }

  @ParameterizedTest
  @CsvSource({"true, 3, 2, false", "true, 3, 1, true", "true, 1, 1, false", "false, 3, 2, true"})
  void aTopicWithoutALeaderOrEnoughReplicasIsLeftOut(
      boolean led, int replicas, int inSync, boolean refused) {
    targets.add(
        described(topic, led, replicas, inSync), Map.of("min.insync.replicas", "2"), () -> true);
    assertThat(targets.refusal(topic) != null).isEqualTo(refused);
  }

  @Test
  void aTopicThatNeedsMoreReplicasThanItHasIsLeftOutUnlessTheBrokersCapThat() {
    Map<String, String> settings = Map.of("min.insync.replicas", "2");
    String strict = topics.create("strict", 1, settings);
    topics.submit(strict, null, "1", 0);
    publisher.publish(claim("1"));
    assertThat(topics.values(strict)).containsExactly("1");

    targets.add(described(strict, true, 1, 1), settings, () -> false);
    assertThat(targets.refusal(strict).line()).contains("min.insync.replicas of 2 exceeds");
    targets.add(described(strict, true, 2, 2), settings, () -> false);
    assertThat(targets.refusal(strict)).isNull();
  }

  private static TopicDescription described(String name, boolean led, int replicas, int inSync) {
    Node node = new Node(1, "127.0.0.1", 1);
    TopicPartitionInfo partition =
        new TopicPartitionInfo(
            0,
            led ? node : null,
            Collections.nCopies(replicas, node),
            Collections.nCopies(inSync, node));
    return new TopicDescription(name, false, List.of(partition));
  }
}
