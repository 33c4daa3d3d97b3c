package io.escapement.kafka;

import static io.escapement.kafka.TopicCreator.minInsyncReplicas;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TopicCreatorTest {

  @Test
  void withThreeReplicasARecordMustReachTwo() {
    assertThat(minInsyncReplicas(3, 1)).hasValue(2);
  }

  @Test
  void anUnknownValueIsNeverReplacedByOneThatMayBeLower() {
    for (int replicas = 1; replicas <= 5; replicas++) {
      assertThat(minInsyncReplicas(replicas, null)).isEmpty();
    }
  }

  @Test
  void noMoreReplicasMustBeInSyncThanThereAre() {
    assertThat(minInsyncReplicas(1, 2)).hasValue(1);
    assertThat(minInsyncReplicas(3, 4)).hasValue(2);
  }

  @Test
  void aFittingValueOfTheBrokerStaysAndSoDoesThatForUnknownReplicas() {
    assertThat(minInsyncReplicas(1, 1)).isEmpty();
    assertThat(minInsyncReplicas(2, 1)).isEmpty();
    assertThat(minInsyncReplicas(3, 2)).isEmpty();
    assertThat(minInsyncReplicas(5, 3)).isEmpty();
    assertThat(minInsyncReplicas(TopicCreator.BROKER_DEFAULT, null)).isEmpty();
  }
}
