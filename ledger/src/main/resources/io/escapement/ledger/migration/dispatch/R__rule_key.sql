-- The key of a row of the table rule. The most frequent observations come first.
create or replace function escapement.rule_key(contract text, observation text, uncertain boolean,
  tries_left boolean, cancel_requested boolean, exhaustion text) returns int
language sql immutable parallel safe
return
  (array_position('{TRANSACTIONAL, IDEMPOTENT, QUERYABLE, OPAQUE}', contract) - 1) * 1024
  + (array_position('{COMPLETED, ACCEPTED, FAILED, POISONED, LEASE_EXPIRED, RELEASED, TTL_EXPIRED,
      ACCEPTED_REPLAY, REFUSED, REJECTED, TIMEOUT, IO_ERROR, UNCLEAR,
      QUERY_FOUND, QUERY_NOT_FOUND, QUERY_FAILED, PREFERENCE_OFF, KEY_EXPIRED,
      MANUAL_DONE, MANUAL_FAILED, MANUAL_RETRY, CANCEL, QUARANTINE, REDRIVE}', observation) - 1) * 16
  + uncertain::int * 8 + tries_left::int * 4 + cancel_requested::int * 2
  + (exhaustion = 'QUARANTINED')::int;
