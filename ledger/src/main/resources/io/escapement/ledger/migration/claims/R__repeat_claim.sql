-- The tasks that a claim has leased, which was sent less than p_age_millis ago.
create or replace function escapement.internal_tasks_of_claim(p_owner text, p_queue text, p_age_millis bigint)
returns bigint[]
language sql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  select granted_tasks(array(
    select id from task where queue = p_queue and state = 'CLAIMED' and lease_owner = p_owner
    union all
    select task_id from attempt
    where finished_at > now() - p_age_millis * interval '1 millisecond' and worker = p_owner));
$$;
grant execute on function escapement.internal_tasks_of_claim to escapement_dispatcher;

-- Repeats the leases of a claim whose answer was lost; p_owner must have been unique to that claim. It
-- reports those that have expired since as released, because no attempt was started.
create or replace function escapement.internal_repeat_claim(p_owner text, p_tasks bigint[])
returns setof escapement.task_lease
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set jit = off
as $$
declare
  c_granted constant bigint[] := granted_tasks(p_tasks);
  v_lease task_lease;
begin
  perform observe(array_agg(task_id), array_agg(number), array_agg('RELEASED'::text)) from attempt
  where task_id = any(c_granted) and worker = p_owner and outcome = 'LEASE_EXPIRED'
  having count(*) > 0;
  for v_lease in
    select l.* from task t join kind k on k.name = t.kind join channel c on c.name = t.channel,
      lease_of(t, k.routing, coalesce(c.timeout, k.timeout)) l
    where t.id = any(c_granted) and t.lease_owner = p_owner and state_of(t) = 'CLAIMED'
    order by t.due_at, t.id
  loop
    return next v_lease;
  end loop;
end $$;
grant execute on function escapement.internal_repeat_claim to escapement_dispatcher;
