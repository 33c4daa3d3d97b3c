-- The first task of a request, if it can be claimed now. Ingest calls this for a dispatcher in its
-- own process, in the statement that admits the request. It is volatile, so that it sees that
-- admission.
create or replace function escapement.due_task(p_source text, p_id text)
returns table (task_id bigint, queue text, tenant text, kind text, channel text, slot int,
  due_at timestamptz)
language plpgsql volatile strict security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
  rows 1
as $$
begin
  -- "<= 'UNKNOWN'" keeps the planner from scanning a partial index; see the type task_state.
  return query
    select t.id, t.queue, t.tenant, t.kind, t.channel, t.slot::int, t.due_at from task t
    where t.id = (select i.first_task from intent i where i.namespace = p_source and i.event_id = p_id)
      and t.state <= 'UNKNOWN' and t.due_at <= clock_timestamp();
end $$;
grant execute on function escapement.due_task to escapement_ingest;
