package io.escapement.ledger;

import java.util.UUID;

/**
 * The settings of the whole ledger.
 *
 * @param ledgerId identifies this ledger in idempotency keys and event sources
 * @param maxPayloadBytes the largest value that is accepted
 * @param publishes whether a Kafka channel is defined
 * @param hasDecided whether it has ever decided a request or a command
 * @param kafka whether it uses Kafka
 * @param kafkaAdded whether it does, but has run without Kafka before
 */
public record LedgerSettings(
    UUID ledgerId,
    int maxPayloadBytes,
    boolean publishes,
    boolean hasDecided,
    boolean kafka,
    boolean kafkaAdded) {

  /** This also runs before the schema's version is checked, so the last columns may be missing. */
  public static final String QUERY =
      """
      select ledger_id, max_payload_bytes, to_jsonb(s) @> '{"publishes": true}',
        not to_jsonb(s) @> '{"has_decided": false}', not to_jsonb(s) @> '{"kafka": false}',
        to_jsonb(s) ->> 'kafka_added_at' is not null
      from escapement.settings s""";
}
