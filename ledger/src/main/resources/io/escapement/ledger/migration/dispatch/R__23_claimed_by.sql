-- Repeats the CLAIMED rows of one claim whose answer was lost; p_tasks are those that it asked for.
-- Leases that have expired since are reported as released, because no attempt was started.
-- A call without p_tasks is deprecated: it reads all claimed tasks and releases nothing.
create or replace function escapement.claimed_by(p_owner text, p_tasks bigint[] default null)
returns table (task_id bigint, attempt int, tenant text, kind text, channel text, slot int,
  action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text,
  value bytea, accepted_at timestamptz, traceparent text)
language sql volatile security definer set search_path = escapement, pg_temp as $$
  select observe(array_agg(a.task_id), array_agg(a.number),
    array_agg('RELEASED'::text)) from attempt a
  where a.task_id = any(p_tasks) and a.worker = p_owner and a.outcome = 'LEASE_EXPIRED'
  having count(*) > 0;
  select * from leased(p_owner, granted_tasks(coalesce(p_tasks,
    array(select id from task where state = 'CLAIMED' and lease_owner = p_owner))));
$$;
revoke all on function escapement.claimed_by from public;
grant execute on function escapement.claimed_by to escapement_dispatcher;
