package io.escapement.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cloudevents.CloudEvent;
import io.escapement.e2e.clients.OtherClient.Seen;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** What the clients share. */
final class Records {

  static final String JSON_TYPE = "application/json";

  private Records() {}

  /** The settings of a Java consumer: the defaults, and what the documentation asks for. */
  static Map<String, Object> consumerSettings(String brokers) {
    return Map.of(
        "bootstrap.servers",
        brokers,
        "group.id",
        UUID.randomUUID().toString(),
        "auto.offset.reset",
        "earliest",
        "isolation.level",
        "read_committed");
  }

  static Seen ofEvent(ConsumerRecord<String, CloudEvent> record) {
    CloudEvent event = record.value();
    Map<String, String> attributes = new HashMap<>();
    for (String name : event.getAttributeNames()) {
      attributes.put(name, String.valueOf(event.getAttribute(name)));
    }
    return new Seen(record.topic(), record.key(), attributes, text(event.getData().toBytes()));
  }

  static Seen ofText(ConsumerRecord<String, String> record) {
    Map<String, String> headers = new HashMap<>();
    record.headers().forEach(header -> headers.put(header.key(), text(header.value())));
    return new Seen(record.topic(), record.key(), headers, record.value());
  }

  /** Reads an event in binary mode without an SDK. */
  static Map<String, String> attributes(Map<String, String> headers) {
    Map<String, String> attributes = new HashMap<>();
    headers.forEach(
        (name, value) -> {
          if (name.startsWith("ce_")) {
            attributes.put(name.substring("ce_".length()), value);
          } else if (name.equals("content-type")) {
            attributes.put("datacontenttype", value);
          }
        });
    return attributes;
  }

  static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }
}
