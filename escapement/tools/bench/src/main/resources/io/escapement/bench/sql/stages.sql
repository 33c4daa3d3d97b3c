-- For each task with an event id like n17: its number, id, and the microseconds at which ingest took
-- the request, the task was claimed, and it was finished.
select s.value
from (
  select substr(i.event_id, 2)::bigint as number, t.id,
         extract(epoch from i.accepted_at) * 1000000 as taken,
         extract(epoch from a.claimed_at) * 1000000 as claimed,
         extract(epoch from a.finished_at) * 1000000 as finished
  from escapement.intent i
    join escapement.task t on t.intent_id = i.id
    join escapement.attempt a on a.task_id = t.id and a.number = 1
  where i.event_id ~ '^n[0-9]+$'
) n, unnest(array[n.number, n.id, n.taken, n.claimed, n.finished]) with ordinality s(value, place)
order by n.number, s.place
