package io.escapement.ingest.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TopicNames;
import java.nio.ByteBuffer;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

class PollBudgetTest {

  @Test
  void aPollWithAMebibyteSharesItsBatchWithNoOther() {
    TopicNames topics = new TopicNames("test");
    PollBudget budget = new PollBudget(topics);
    budget.begin(1 << 20);

    budget.deserialize(topics.requests(), new RecordHeaders(), ByteBuffer.allocate(1 << 19));
    assertThat(budget.isHardlyUsed()).isTrue();
    budget.deserialize(topics.requests(), new RecordHeaders(), ByteBuffer.allocate(1 << 19));
    assertThat(budget.isHardlyUsed()).isFalse();
  }
}
