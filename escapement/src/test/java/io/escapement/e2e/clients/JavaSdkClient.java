package io.escapement.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.core.message.Encoding;
import io.cloudevents.jackson.JsonFormat;
import io.cloudevents.kafka.CloudEventDeserializer;
import io.cloudevents.kafka.CloudEventSerializer;
import java.net.URI;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The CloudEvents Java SDK with Kafka's own producer and consumer. */
public record JavaSdkClient(String brokers) implements OtherClient {

  @Override
  public void send(String topic, Mode mode, List<Draft> drafts) throws Exception {
    try (var producer = new KafkaProducer<String, CloudEvent>(producerSettings(brokers, mode))) {
      for (Draft draft : drafts) {
        producer.send(new ProducerRecord<>(topic, draft.key(), event(draft))).get();
      }
    }
  }

  static Map<String, Object> producerSettings(String brokers, Mode mode) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", brokers);
    settings.put("key.serializer", StringSerializer.class);
    settings.put("value.serializer", CloudEventSerializer.class);
    if (mode == Mode.STRUCTURED) {
      settings.put(CloudEventSerializer.ENCODING_CONFIG, Encoding.STRUCTURED);
      settings.put(CloudEventSerializer.EVENT_FORMAT_CONFIG, JsonFormat.CONTENT_TYPE);
    }
    return settings;
  }

  static CloudEvent event(Draft draft) {
    CloudEventBuilder event =
        CloudEventBuilder.v1()
            .withSource(URI.create(draft.source()))
            .withId(draft.id())
            .withType(draft.type())
            .withTime(OffsetDateTime.now(ZoneId.systemDefault()));
    if (draft.tenant() != null) {
      event.withExtension("tenant", draft.tenant());
    }
    if (draft.delayms() != null) {
      event.withExtension("delayms", draft.delayms());
    }
    if (draft.data() != null) {
      event.withData(Records.JSON_TYPE, draft.data().getBytes(UTF_8));
    }
    return event.build();
  }

  @Override
  public Subscription read(List<String> events, List<String> others) {
    KafkaConsumer<String, CloudEvent> ofEvents = consumer(events, new CloudEventDeserializer());
    KafkaConsumer<String, String> ofOthers = consumer(others, new StringDeserializer());
    List<Seen> seen = new ArrayList<>();
    return new Subscription() {
      @Override
      public List<Seen> seen() {
        ofEvents.poll(Duration.ofMillis(50)).forEach(record -> seen.add(Records.ofEvent(record)));
        ofOthers.poll(Duration.ofMillis(50)).forEach(record -> seen.add(Records.ofText(record)));
        return seen;
      }

      @Override
      public void close() {
        ofEvents.close();
        ofOthers.close();
      }
    };
  }

  private <V> KafkaConsumer<String, V> consumer(List<String> topics, Deserializer<V> values) {
    KafkaConsumer<String, V> consumer =
        new KafkaConsumer<>(Records.consumerSettings(brokers), new StringDeserializer(), values);
    consumer.subscribe(topics);
    return consumer;
  }
}
