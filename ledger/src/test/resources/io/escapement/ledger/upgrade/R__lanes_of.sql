-- A function whose answer has another column than before.
create or replace function escapement.lanes_of(p_tasks bigint[])
returns table (task_id bigint, priority smallint, kind text, channel text)
language sql stable security definer set search_path = escapement, pg_temp as $$
  select t.id, t.priority, t.kind, t.channel from unnest(p_tasks) u(id) join task t on t.id = u.id;
$$;
revoke all on function escapement.lanes_of from public;
grant execute on function escapement.lanes_of to escapement_dispatcher;
