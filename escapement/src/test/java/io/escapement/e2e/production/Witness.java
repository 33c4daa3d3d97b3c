package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.e2e.TopicReader;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** Reads what Escapement has done where its users see it: Kafka, their tables and the provider. */
final class Witness implements AutoCloseable {

  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * A receipt or an outcome.
   *
   * @param order the id of its request
   * @param id {@code ce_source} and {@code ce_id}
   */
  record Published(
      String order, String id, String type, Instant time, String value, boolean repeated) {}

  /**
   * All that can be seen at one time.
   *
   * @param sales the ids that were committed beside an {@code enqueue}
   * @param effects the number of rows, by id
   * @param deliveries the number of messages, by the hash of their body
   */
  record Evidence(
      List<Published> receipts,
      List<Published> outcomes,
      Set<String> sales,
      Map<String, Integer> effects,
      Map<String, Integer> deliveries) {

    int effects(ShopOrder order) {
      return effects.getOrDefault(order.id(), 0);
    }

    /** Under any idempotency key. */
    int deliveries(ShopOrder order) {
      try {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(order.data().getBytes(UTF_8));
        return deliveries.getOrDefault(HexFormat.of().formatHex(hash), 0);
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private final TopicReader receiptsTopic;
  private final TopicReader outcomesTopic;
  private final TopicReader ratesTopic;
  private final List<Published> receipts = new ArrayList<>();
  private final List<Published> outcomes = new ArrayList<>();
  private final FailoverPair database;
  private final URI counts;

  Witness(Map<String, Object> kafka, TopicNames topics, FailoverPair database, String provider) {
    TopicNames standard = TopicNames.standard();
    receiptsTopic = new TopicReader(kafka, topics.receipts(), standard.receipts());
    outcomesTopic = new TopicReader(kafka, topics.outcomes(), standard.outcomes());
    ratesTopic = new TopicReader(kafka, topics.rates(), standard.rates());
    this.database = database;
    counts = URI.create(provider + "/stub/counts");
  }

  /** Without Kafka, there are no topics to read. */
  synchronized Evidence look(boolean withKafka) throws Exception {
    if (withKafka) {
      read(receiptsTopic, receipts);
      read(outcomesTopic, outcomes);
    }
    Set<String> sales = Set.copyOf(database.primary().column("select id from shop.sale"));
    Map<String, Integer> effects = new HashMap<>();
    for (String id : database.primary().column("select id from shop.effect")) {
      effects.merge(id, 1, Integer::sum);
    }
    Map<String, Integer> deliveries = new HashMap<>();
    try (InputStream answer = counts.toURL().openStream()) {
      for (JsonNode key : JSON.readTree(answer).get("references")) {
        deliveries.merge(
            key.get("bodySha256").asText(), key.get("delivered").asInt(), Integer::sum);
      }
    }
    return new Evidence(List.copyOf(receipts), List.copyOf(outcomes), sales, effects, deliveries);
  }

  /** How many of a tenant's tasks are done, according to the views. */
  int doneInRates(String tenant) throws IOException {
    Map<String, Integer> minutes = new HashMap<>();
    for (ConsumerRecord<byte[], byte[]> record : ratesTopic.records()) {
      JsonNode rates = JSON.readTree(record.value());
      if (rates.path("tenant").asText().equals(tenant)) {
        minutes.put(rates.get("minute").asText(), rates.get("done").asInt());
      }
    }
    return minutes.values().stream().mapToInt(Integer::intValue).sum();
  }

  @Override
  public void close() {
    List.of(receiptsTopic, outcomesTopic, ratesTopic).forEach(TopicReader::close);
  }

  private static void read(TopicReader topic, List<Published> known) throws IOException {
    List<ConsumerRecord<byte[], byte[]>> records = topic.records();
    for (ConsumerRecord<byte[], byte[]> record : records.subList(known.size(), records.size())) {
      Map<String, String> headers = new HashMap<>();
      for (Header header : record.headers()) {
        headers.put(header.key(), new String(header.value(), UTF_8));
      }
      known.add(
          new Published(
              JSON.readTree(record.value()).path("id").asText(),
              headers.get("ce_source") + " " + headers.get("ce_id"),
              headers.get("ce_type"),
              Instant.parse(headers.get("ce_time")),
              new String(record.value(), UTF_8),
              headers.containsKey("ce_repeated")));
    }
  }
}
