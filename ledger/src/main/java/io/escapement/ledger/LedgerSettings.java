package io.escapement.ledger;

import java.util.UUID;

/**
 * The settings of the whole ledger.
 *
 * @param ledgerId identifies this ledger in idempotency keys and event sources
 * @param maxPayloadBytes the largest value that is accepted
 * @param publishes whether a Kafka channel is defined
 * @param hasDecided whether it has ever decided a request or a command
 */
public record LedgerSettings(
    UUID ledgerId, int maxPayloadBytes, boolean publishes, boolean hasDecided) {

  /** This also runs before the schema's version is checked, so the last columns may be missing. */
  public static final String QUERY =
      """
      select ledger_id, max_payload_bytes, to_jsonb(s) @> '{"publishes": true}',
        not to_jsonb(s) @> '{"has_decided": false}'
      from escapement.settings s""";
}
