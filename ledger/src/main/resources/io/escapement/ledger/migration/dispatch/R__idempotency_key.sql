-- The key by which a provider recognises a task's call. It depends only on the request, because a
-- restored ledger assigns the same task ids again, and must not reuse a key for another request.
-- Tasks that were converted from format 1 keep their key "<ledger>-<task>" instead.
--
-- Without settings of its own, so that it can be inlined.
create or replace function escapement.idempotency_key(ledger uuid, namespace text, event_id text,
  issued_at timestamptz, channel text) returns text
language sql stable parallel safe
-- None of the parts has control characters. The digits 8 and a make it a UUID of version 8.
return overlay(overlay(encode(substr(sha256(convert_to(
    concat_ws(chr(1), ledger, namespace, event_id,
      (extract(epoch from issued_at) * 1000000)::bigint, channel), 'UTF8')), 1, 16), 'hex')
  placing '8' from 13) placing 'a' from 17)::uuid::text;
grant execute on function escapement.idempotency_key to escapement_operator, escapement_reader;
