package io.escapement.e2e.clients;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.kafka.support.serializer.JacksonJsonDeserializer;
import org.springframework.kafka.support.serializer.JacksonJsonSerializer;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Spring Kafka without an SDK: objects go through its JSON serializer, and attributes are message
 * headers. Spring adds headers with the Java types of both.
 */
public record SpringJsonClient(String brokers) implements OtherClient {

  /** Reads numbers as {@link BigDecimal}, which applications use for money. */
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).build();

  /** An application's own class for events. Attributes that it lacks are written as null. */
  public record Envelope(
      String specversion,
      String source,
      String id,
      String type,
      Instant time,
      @Nullable String tenant,
      @Nullable Integer delayms,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Object data) {}

  @Override
  public void send(String topic, Mode mode, List<Draft> drafts) throws Exception {
    var producers =
        new DefaultKafkaProducerFactory<>(
            Map.of("bootstrap.servers", brokers),
            new StringSerializer(),
            new JacksonJsonSerializer<>());
    try {
      KafkaTemplate<String, Object> template = new KafkaTemplate<>(producers);
      for (Draft draft : drafts) {
        Object data = draft.data() == null ? null : JSON.readValue(draft.data(), Object.class);
        if (mode == Mode.BINARY) {
          template.send(message(topic, draft, data)).get();
        } else {
          template.send(topic, draft.key(), envelope(draft, data)).get();
        }
      }
    } finally {
      producers.destroy();
    }
  }

  private static Message<?> message(String topic, Draft draft, @Nullable Object data) {
    MessageBuilder<?> message =
        MessageBuilder.withPayload(data == null ? KafkaNull.INSTANCE : data)
            .setHeader(KafkaHeaders.TOPIC, topic)
            .setHeader(KafkaHeaders.KEY, draft.key())
            .setHeader("ce_time", Instant.now());
    draft.attributes().forEach((name, value) -> message.setHeader("ce_" + name, value));
    // Spring writes these types as JSON, with quotes.
    return message.setHeader("ce_source", URI.create(draft.source())).build();
  }

  private static Envelope envelope(Draft draft, @Nullable Object data) {
    return new Envelope(
        "1.0",
        draft.source(),
        draft.id(),
        draft.type(),
        Instant.now(),
        draft.tenant(),
        draft.delayms(),
        data);
  }

  @Override
  public Subscription read(List<String> events, List<String> others) {
    return new SpringListeners(brokers)
        .listen(events, new JacksonJsonDeserializer<>(JsonNode.class), SpringJsonClient::event)
        .listen(others, new StringDeserializer(), Records::ofText);
  }

  /** From the message that a method with {@code @KafkaListener} would get. */
  private static Seen event(ConsumerRecord<String, JsonNode> record) {
    Message<?> message = new MessagingMessageConverter().toMessage(record, null, null, null);
    Map<String, String> headers = new HashMap<>();
    message
        .getHeaders()
        .forEach(
            (name, value) ->
                headers.put(
                    name, value instanceof byte[] bytes ? Records.text(bytes) : "" + value));
    return new Seen(
        record.topic(), record.key(), Records.attributes(headers), message.getPayload().toString());
  }
}
