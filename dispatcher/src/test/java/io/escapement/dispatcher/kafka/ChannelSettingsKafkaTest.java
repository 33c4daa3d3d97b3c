package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.event.RecordJson;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A Kafka channel with the user's own client properties. */
@Tag("long")
class ChannelSettingsKafkaTest extends PublisherFixture {
  private static volatile Map<String, ?> ofProducer;

  @Override
  Map<String, String> kafka() {
    Map<String, String> settings = new HashMap<>(UserTopics.KAFKA);
    settings.put(
        "interceptor.classes", OfConsumers.class.getName() + ", " + OfBoth.class.getName());
    settings.put("max.request.size", "500");
    settings.put("request.timeout.ms", "60000");
    return settings;
  }

  @Test
  void aProducerGetsTheUsersLimitsAndOnlyItsOwnInterceptors() {
    // One entry of the commit log could not list them all.
    List<String> ids = IntStream.range(0, 32).mapToObj(Integer::toString).toList();
    ids.forEach(id -> topics.submit(topic, "k", id, 0));
    topics.submit("large", new RecordJson(topic, null, null, new byte[600], List.of()), 0);
    publisher.publish(claim(ids.toArray(String[]::new)));
    publisher.publish(claim("large"));

    assertThat(topics.values(topic)).isEqualTo(ids);
    assertThat(outcomes("large")).containsExactly("REJECTED");
    assertThat(
            db.column("select detail from escapement.problems() where problem = 'NOT_PUBLISHED'"))
        .singleElement()
        .asString()
        .contains("kafka.max.request.size");
    assertThat(
            List.of(
                "max.request.size", "batch.size", "request.timeout.ms", "transaction.timeout.ms"))
        .<Object>map(ofProducer::get)
        .containsExactly(500, 500, 60_000, 75_000);
  }

  /** Public, because Kafka creates it. */
  public static class OfConsumers implements ConsumerInterceptor<byte[], byte[]> {
    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
      return records;
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void configure(Map<String, ?> settings) {
      if (settings.containsKey("transactional.id")) {
        ofProducer = settings;
      }
    }

    @Override
    public void close() {}
  }

  public static final class OfBoth extends OfConsumers
      implements ProducerInterceptor<byte[], byte[]> {
    @Override
    public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
      return record;
    }

    @Override
    public void onAcknowledgement(RecordMetadata stored, Exception failure) {}
  }
}
