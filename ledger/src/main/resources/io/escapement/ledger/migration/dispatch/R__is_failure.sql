-- Whether an attempt with this outcome has failed.
create or replace function escapement.is_failure(outcome text) returns boolean
language sql immutable parallel safe
return outcome in ('FAILED', 'POISONED', 'REFUSED', 'REJECTED', 'TIMEOUT', 'IO_ERROR', 'UNCLEAR',
  'QUERY_FAILED', 'LEASE_EXPIRED');
