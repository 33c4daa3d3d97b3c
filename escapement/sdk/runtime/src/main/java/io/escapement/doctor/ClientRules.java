package io.escapement.doctor;

import io.escapement.kafka.Topics;
import java.util.List;
import java.util.Map;

/** Checks the properties of Kafka's clients. */
final class ClientRules {

  private ClientRules() {}

  static List<Finding> check(Map<String, String> client, int maxPayloadBytes) {
    Findings found = new Findings();
    ClientRefusals.check(client, found);
    for (String name : List.of("fetch.max.bytes", "max.partition.fetch.bytes")) {
      long bytes = number(client, name);
      if (bytes < maxPayloadBytes) {
        found
            .about("kafka." + name)
            .warning(
                "%s bytes are less than the largest request (%s), so ingest may fetch only one record"
                    + " at a time; increase or remove it",
                bytes, maxPayloadBytes);
      }
    }
    long needed = (long) maxPayloadBytes + Topics.DEAD_LETTER_EXTRA_BYTES;
    long bytes = number(client, "max.request.size");
    if (bytes < needed) {
      found
          .about("kafka.max.request.size", AffectedPart.RELAY)
          .error(
              "%s bytes are less than the largest dead letter, which would stop the relay; set it to"
                  + " %s or remove it",
              bytes, needed);
    }
    return found.all();
  }

  /** Kafka's client itself rejects a value that is not a number. */
  private static long number(Map<String, String> client, String name) {
    String text = client.getOrDefault(name, "").strip();
    return text.matches("\\d{1,18}") ? Long.parseLong(text) : Long.MAX_VALUE;
  }
}
