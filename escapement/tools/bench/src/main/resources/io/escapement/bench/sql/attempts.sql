-- The attempts of a kind that were claimed since a time and have ended. The last part of a worker's
-- name is the number of the claim.
select i.event_id, coalesce(i.subject, ''), regexp_replace(a.worker, '/[0-9]+$', ''), a.claimed_at,
       a.finished_at, a.outcome = 'COMPLETED'
from escapement.attempt a
  join escapement.task t on t.id = a.task_id
  join escapement.intent i on i.id = t.intent_id
where t.kind = ? and a.claimed_at >= ?
