-- The state machine: one row for every combination that can occur. transition() fails for any other.
--
-- Each line below makes several rows:
--   contracts  the initials of the contracts
--   past       an earlier attempt may have been accepted; null: the rule is the same either way
--   tries      tries are left; null: the rule is the same either way
--   cancel     cancellation was requested; null: the rule is the same either way
--   next       PARKED is UNKNOWN without a due time; DEAD is the kind's exhaustion, FAILED or
--              QUARANTINED
--
-- docs/reference/state-machine.md is generated from the rows.
truncate escapement.rule;

with
  line(contracts, observations, past, tries, cancel, next, due, extra) as (values
    -- The effect is written in this database, so no outcome is ever uncertain.
    ('T', 'COMPLETED', false, null, false, 'DONE', 'NEVER', 'effect'),
    ('T', 'FAILED', false, true, false, 'SCHEDULED', 'BACKOFF', ''),
    ('T', 'LEASE_EXPIRED', false, true, false, 'SCHEDULED', 'NOW', ''),
    ('T', 'FAILED LEASE_EXPIRED', false, false, false, 'DEAD', 'NEVER', ''),
    ('T', 'POISONED', false, null, false, 'DEAD', 'NEVER', ''),
    -- A cancellation requested during the attempt wins over any outcome.
    ('T', 'COMPLETED FAILED POISONED LEASE_EXPIRED', false, null, true, 'CANCELLED', 'NEVER', ''),

    -- An accepted call can't be cancelled any more.
    ('IQO', 'ACCEPTED ACCEPTED_REPLAY', null, null, null, 'DONE', 'NEVER', ''),
    ('Q', 'QUERY_FOUND', true, null, null, 'DONE', 'NEVER', ''),

    -- This call was not accepted, and no earlier one can have been.
    ('IQO', 'REFUSED', false, true, false, 'SCHEDULED', 'BACKOFF', ''),
    ('IQO', 'REFUSED', false, false, false, 'DEAD', 'NEVER', ''),
    ('IQO', 'REJECTED', false, null, false, 'FAILED', 'NEVER', ''),
    ('IQO', 'REFUSED REJECTED', false, null, true, 'CANCELLED', 'NEVER', ''),

    -- This call was not accepted, but an earlier one may have been.
    ('IQ', 'REFUSED', true, true, false, 'UNKNOWN', 'BACKOFF', ''),
    ('Q', 'REFUSED', true, true, true, 'UNKNOWN', 'BACKOFF', ''),
    ('IQ', 'REFUSED', true, false, false, 'PARKED', 'NEVER', ''),
    ('Q', 'REFUSED', true, false, true, 'PARKED', 'NEVER', ''),
    ('I', 'REFUSED', true, null, true, 'PARKED', 'NEVER', ''),
    ('O', 'REFUSED', true, null, null, 'PARKED', 'NEVER', ''),
    ('IQO', 'REJECTED', true, null, null, 'PARKED', 'NEVER', ''),

    -- The call may have been accepted. IDEMPOTENT: send again with the same key. QUERYABLE: query,
    -- once the settle time is over. OPAQUE: park.
    ('I', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, true, false, 'UNKNOWN', 'BACKOFF', ''),
    ('I', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, false, false, 'PARKED', 'NEVER', ''),
    ('I', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, null, true, 'PARKED', 'NEVER', ''),
    ('Q', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, true, null, 'UNKNOWN', 'SETTLE', ''),
    ('Q', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, false, null, 'PARKED', 'NEVER', ''),
    ('O', 'TIMEOUT IO_ERROR UNCLEAR LEASE_EXPIRED', null, null, null, 'PARKED', 'NEVER', ''),

    ('Q', 'QUERY_NOT_FOUND', true, true, false, 'SCHEDULED', 'NOW', ''),
    ('Q', 'QUERY_NOT_FOUND', true, false, false, 'DEAD', 'NEVER', ''),
    ('Q', 'QUERY_NOT_FOUND', true, null, true, 'CANCELLED', 'NEVER', ''),
    ('Q', 'QUERY_FAILED', true, true, null, 'UNKNOWN', 'BACKOFF', ''),
    ('Q', 'QUERY_FAILED', true, false, null, 'PARKED', 'NEVER', ''),

    -- Observed by the ledger itself, in claim() and reclaim().
    ('TIQO', 'PREFERENCE_OFF', false, null, false, 'SUPPRESSED', 'NEVER', ''),
    ('TIQO', 'TTL_EXPIRED', false, null, false, 'FAILED', 'NEVER', ''),
    ('TIQO', 'PREFERENCE_OFF TTL_EXPIRED', false, null, true, 'CANCELLED', 'NEVER', ''),
    ('IQO', 'PREFERENCE_OFF TTL_EXPIRED', true, null, null, 'PARKED', 'NEVER', ''),
    ('I', 'KEY_EXPIRED', true, null, null, 'PARKED', 'NEVER', ''),

    -- Returned by the worker without having been started: the try is given back.
    ('TIQO', 'RELEASED', false, null, false, 'SCHEDULED', 'NOW', 'try'),
    ('TIQO', 'RELEASED', false, null, true, 'CANCELLED', 'NEVER', 'try'),
    ('I', 'RELEASED', true, null, false, 'UNKNOWN', 'NOW', 'try'),
    ('I', 'RELEASED', true, null, true, 'PARKED', 'NEVER', 'try'),
    ('Q', 'RELEASED', true, null, null, 'UNKNOWN', 'NOW', 'try'),
    -- The lease had expired, so the ledger assumed that the call might have been made.
    ('O', 'RELEASED', true, null, false, 'SCHEDULED', 'NOW', 'try'),
    ('O', 'RELEASED', true, null, true, 'CANCELLED', 'NEVER', 'try'),

    -- resolve(), for parked tasks only.
    ('IQO', 'MANUAL_DONE', true, null, null, 'DONE', 'NEVER', ''),
    ('IQO', 'MANUAL_FAILED', true, null, null, 'FAILED', 'NEVER', ''),
    ('IQO', 'MANUAL_RETRY', true, null, false, 'SCHEDULED', 'NOW', 'fresh'),
    ('IQO', 'MANUAL_RETRY', true, null, true, 'CANCELLED', 'NEVER', ''),

    -- Actions; see p_action of transition(). The first two are the same for all contracts.
    ('TIQO', 'CANCEL', false, null, null, 'CANCELLED', 'NEVER', ''),
    ('TIQO', 'CANCEL', true, null, null, 'PARKED', 'NEVER', ''),
    ('TIQO', 'QUARANTINE', null, null, null, 'QUARANTINED', 'NEVER', ''),
    ('TIQO', 'REDRIVE', false, null, null, 'SCHEDULED', 'NOW', 'fresh'),
    ('I', 'REDRIVE', true, null, false, 'UNKNOWN', 'NOW', 'fresh'),
    ('I', 'REDRIVE', true, null, true, 'PARKED', 'NEVER', 'fresh'),
    ('Q', 'REDRIVE', true, null, null, 'UNKNOWN', 'NOW', 'fresh'),
    ('O', 'REDRIVE', true, null, null, 'PARKED', 'NEVER', 'fresh')
  ),
  contract(letter, name) as (values
    ('T', 'TRANSACTIONAL'), ('I', 'IDEMPOTENT'), ('Q', 'QUERYABLE'), ('O', 'OPAQUE')),
  either(yes) as (values (true), (false)),
  policy(exhaustion) as (values ('FAILED'), ('QUARANTINED'))
insert into escapement.rule (key, contract, observation, uncertain, tries_left, cancel_requested,
  exhaustion, next_state, next_uncertain, next_due, returns_try, fresh_tries, writes_effect)
select escapement.rule_key(c.name, o.name, u.yes, t.yes, q.yes, p.exhaustion),
       c.name, o.name, u.yes, t.yes, q.yes, p.exhaustion,
       (case l.next when 'PARKED' then 'UNKNOWN' when 'DEAD' then p.exhaustion else l.next end)
         ::escapement.task_state,
       l.next in ('UNKNOWN', 'PARKED') or l.next = 'QUARANTINED' and u.yes, l.due,
       l.extra = 'try', l.extra = 'fresh', l.extra = 'effect'
from line l
  join contract c on position(c.letter in l.contracts) > 0
  cross join lateral unnest(string_to_array(l.observations, ' ')) o(name)
  join either u on l.past is null or u.yes = l.past
  join either t on l.tries is null or t.yes = l.tries
  join either q on l.cancel is null or q.yes = l.cancel
  cross join policy p;
