select e.job, t.accepted_at, t.claimed_at, e.written_at, t.finished_at
from public.effect e
  left join lateral (
    select i.accepted_at, a.claimed_at, a.finished_at
    from escapement.intent i join escapement.attempt a on a.task_id = i.first_task
    where i.namespace = ? and i.event_id = e.job::text
    order by a.number desc limit 1) t on true
where e.job >= ? and e.job < ?
