package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;

class RequestWriterTest {

  private static final Duration DEADLINE = Duration.ofMinutes(10);

  private final MockProducer<byte[], byte[]> producer =
      new MockProducer<>(false, null, new ByteArraySerializer(), new ByteArraySerializer());
  private final RequestWriter writer = new RequestWriter(producer, DEADLINE);

  @Test
  void onlyARequestThatWaitsLongerThanTheProducerMayBeGivenUpEarly() {
    assertThat(writer.mayGiveUpEarly(pending(DEADLINE))).isFalse();
    assertThat(writer.mayGiveUpEarly(pending(DEADLINE.plusMinutes(1)))).isTrue();
  }

  @Test
  void aRequestMayBeGivenUpEarlyWithTheBatchOfAnOlderOne() {
    writer.write(pending(DEADLINE), at -> {}, null);
    // As if it were submitted two seconds later.
    Pending later = pending(DEADLINE.plusSeconds(2));
    assertThat(writer.mayGiveUpEarly(later)).isTrue();

    AtomicInteger givenUp = new AtomicInteger();
    assertThat(writer.write(later, at -> {}, givenUp::incrementAndGet)).isTrue();
    producer.errorNext(new TimeoutException("expired"));
    producer.errorNext(new TimeoutException("expired"));
    assertThat(givenUp).hasValue(1);
    assertThat(later.answer).isNotDone();
  }

  private static Pending pending(Duration within) {
    return new Pending(Request.of("work"), "acme", "requests", false, within, (one, read) -> {});
  }
}
