package io.escapement.test.shop;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.test.TestEscapement;
import java.lang.reflect.Method;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.test.context.TestContextManager;

/**
 * How the test kit waits for a Kafka listener. Its subclass gives it a context with {@link Inbox}.
 */
abstract class ListenerCases {

  @Autowired TestEscapement escapement;
  @Autowired KafkaTemplate<String, String> template;
  @Autowired Inbox inbox;
  @Autowired KafkaListenerEndpointRegistry registry;

  @BeforeEach
  void theListenerHasJoined() {
    MessageListenerContainer container = registry.getListenerContainer("inbox");
    await().until(() -> !container.getAssignedPartitions().isEmpty());
    escapement.advance(ZERO);
    inbox.received.clear();
  }

  @Test
  void advanceRunsTheRetriesOfWhatWasJustSent() {
    send("bad 1", "good", "bad 2");
    assertThat(escapement.failedTasksAfter(ofHours(1))).hasSize(2);
    assertThat(inbox.received)
        .containsExactlyInAnyOrder("bad 1", "good", "bad 2", "bad 1", "bad 2");
  }

  @Test
  void theEndOfATestWaitsForTheListenerAndDeletesItsRetry(TestInfo test) throws Exception {
    TestContextManager spring = new TestContextManager(getClass());
    Method method = test.getTestMethod().orElseThrow();
    spring.beforeTestMethod(this, method);
    send("bad");
    spring.afterTestMethod(this, method, null);

    assertThat(inbox.received).containsExactly("bad");
    assertThat(escapement.failedTasksAfter(ofHours(1))).isEmpty();
  }

  /** As for a new group, which reads the records of all earlier tests. */
  @Test
  void anEarlierRecordDoesNotFailATest(TestInfo test) throws Exception {
    send("bad");
    new TestContextManager(getClass()).beforeTestMethod(this, test.getTestMethod().orElseThrow());
    escapement.advance(ofHours(1));
    assertThat(inbox.received).containsExactly("bad");
  }

  @Test
  void advanceGoesOnWithoutAListenerThatIsPausedOrBlocks() {
    MessageListenerContainer container = registry.getListenerContainer("inbox");
    container.pause();
    await().until(container::isContainerPaused);
    send("held");
    escapement.advance(ZERO);
    assertThat(inbox.received).isEmpty();
    container.resume();
    escapement.advance(ZERO);
    assertThat(inbox.received).containsExactly("held");

    send("blocks");
    escapement.advance(ZERO);
    assertThat(inbox.received).containsExactly("held");
    inbox.gate.release();
    await().until(() -> inbox.received.contains("blocks"));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // Tests often don't wait for the broker.
  private void send(String... values) {
    for (String value : values) {
      template.send(Inbox.TOPIC, value);
    }
  }
}
