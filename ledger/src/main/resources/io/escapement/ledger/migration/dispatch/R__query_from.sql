-- The earliest time for a query about an uncertain task's last call; null if its channel is not
-- queryable. An earlier query, after an operator's redrive or reschedule, could miss an accepted
-- call.
create or replace function escapement.query_from(p_task bigint, p_channel text) returns timestamptz
language sql stable set search_path = escapement, pg_temp as $$
  select a.finished_at + c.settle
         + case when a.outcome = 'LEASE_EXPIRED' then c.timeout else interval '0' end
  from attempt a join channel c on c.name = p_channel
  where a.task_id = p_task and a.action = 'SEND' and c.contract = 'QUERYABLE'
  order by a.number desc limit 1;
$$;
