-- Repeats the CLAIMED rows of one claim whose answer was lost; p_tasks are those that it asked for.
-- Leases that have expired since are reported as released, because no attempt was started.
create or replace function escapement.repeat_claim(p_owner text, p_tasks bigint[])
returns setof escapement.claim_answer
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
as $$
declare
  c_granted constant bigint[] := granted_tasks(coalesce(p_tasks,
    array(select id from task where state = 'CLAIMED' and lease_owner = p_owner)));
  a claim_answer;
begin
  perform observe(array_agg(task_id), array_agg(number), array_agg('RELEASED'::text)) from attempt
  where task_id = any(p_tasks) and worker = p_owner and outcome = 'LEASE_EXPIRED'
  having count(*) > 0;
  for a in
    select l.*
    from task t join kind k on k.name = t.kind join channel c on c.name = t.channel,
      leased_answer(t, k.routing, c.timeout) l
    where t.id = any(c_granted) and t.lease_owner = p_owner and state_of(t) = 'CLAIMED'
    order by t.due_at, t.id
  loop
    return next a;
  end loop;
end $$;
grant execute on function escapement.repeat_claim to escapement_dispatcher;

-- repeat_claim() with the columns of earlier versions. New columns are not added here. A call
-- without p_tasks is deprecated: it reads all claimed tasks and releases nothing.
create or replace function escapement.claimed_by(p_owner text, p_tasks bigint[] default null)
returns table (task_id bigint, attempt int, tenant text, kind text, channel text, slot int,
  action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text,
  value bytea, accepted_at timestamptz, traceparent text)
language sql volatile security definer set search_path = escapement, pg_temp as $$
  select task_id, attempt, tenant, kind, channel, slot, action, uncertain, address, lease_micros,
         timeout_micros, due_at, claimed_at, tries_left, idempotency_key, namespace, event_id,
         subject, content_type, value, accepted_at, traceparent
  from repeat_claim(p_owner, p_tasks);
$$;
grant execute on function escapement.claimed_by to escapement_dispatcher;

-- The tasks to pass to repeat_claim() after a call of internal_claim_next() that was sent less than
-- p_age_millis ago.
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
