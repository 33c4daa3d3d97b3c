package io.escapement.e2e.clients;

import io.cloudevents.CloudEvent;
import io.cloudevents.kafka.CloudEventDeserializer;
import java.util.List;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;

/** Spring Kafka with the serializer and the deserializer of the CloudEvents Java SDK. */
public record SpringSdkClient(String brokers) implements OtherClient {

  @Override
  public void send(String topic, Mode mode, List<Draft> drafts) throws Exception {
    var producers =
        new DefaultKafkaProducerFactory<String, CloudEvent>(
            JavaSdkClient.producerSettings(brokers, mode));
    try {
      KafkaTemplate<String, CloudEvent> template = new KafkaTemplate<>(producers);
      for (Draft draft : drafts) {
        template.send(topic, draft.key(), JavaSdkClient.event(draft)).get();
      }
    } finally {
      producers.destroy();
    }
  }

  @Override
  public Subscription read(List<String> events, List<String> others) {
    return new SpringListeners(brokers)
        .listen(events, new CloudEventDeserializer(), Records::ofEvent)
        .listen(others, new StringDeserializer(), Records::ofText);
  }
}
