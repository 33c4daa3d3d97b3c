package io.escapement.errors;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;

class KafkaErrorsTest {

  @Test
  void unwrappingStopsAtTheFirstErrorThatSaysSomething() {
    Exception timeout = new TimeoutException("no metadata", new UnknownTopicOrPartitionException());
    Exception wrapped = new ExecutionException(new KafkaException(timeout));

    assertThat(KafkaErrors.unwrap(wrapped)).isSameAs(timeout).matches(KafkaErrors::isMissingTopic);
    assertThat(KafkaErrors.isMissingTopic(new TimeoutException("no broker"))).isFalse();
  }

  @Test
  void aCycleOfCausesEnds() {
    Exception first = new KafkaException("first");
    Exception second = new KafkaException("second", first);
    first.initCause(second);

    assertThat(KafkaErrors.unwrap(first).getMessage()).isIn("first", "second");
  }

  @Test
  void aFailedHandshakeHasItsReasonAndTheSettingAsUsersWriteIt() {
    Exception failure =
        new SslAuthenticationException("failed", new Exception("no certification path, 100%"));

    assertThat(KafkaErrors.authentication(failure, "kafka."))
        .contains("(no certification path, 100%)", " kafka.ssl.truststore.location");
  }
}
