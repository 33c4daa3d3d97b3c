-- Admits a plain request of a kind and rolls it back. If this fails too, the record that could not
-- be stored is not at fault. No limit or preference may keep the probe from writing a task.
create or replace function escapement.probe(p_kind text) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_name constant text := 'probe ' || gen_random_uuid();
  c_room constant bigint := 1000;
begin
  perform lock_budgets();
  update budget
  set max_tasks = used_tasks + unused_tasks + c_room, max_bytes = used_bytes + unused_bytes + c_room
  where tenant = '';
  insert into budget (tenant, max_tasks, max_bytes, configured)
  values (c_name, c_room, c_room, true);
  insert into preference (tenant, subject, channel, enabled, version)
  select distinct c_name, c_name, unnest(channels), true, 1 from kind where name = p_kind;
  perform submit('/probe', c_name, c_name, p_kind, convert_to(coalesce((
    select json_build_object('topic', replace(topics[1], '*', 'probe'))::text from kind
    where name = p_kind and topics is not null), '1'), 'UTF8'), c_name);
  raise sqlstate 'ES000';
exception when sqlstate 'ES000' then
  return;
end $$;
grant execute on function escapement.probe to escapement_ingest;
