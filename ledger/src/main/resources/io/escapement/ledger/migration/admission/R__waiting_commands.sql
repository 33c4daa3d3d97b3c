-- Whether a command for a request is ready but not executed yet. With p_before, only commands count
-- that precede p_before in its partition. These include the commands that define what p_before
-- needs.
create or replace function escapement.command_waits(p_source text, p_target text,
  p_before escapement.stored_command default null) returns boolean
language plpgsql stable set search_path = escapement, pg_temp set enable_seqscan = off
  set jit = off as $$
begin
  return exists (
    select from (select p_source, p_target union all select 'escapement:', unnest(p_before.needs)) t(s, t),
      lateral (select * from stored_command where source = t.s and target = t.t offset 0) c -- by this index
    where c.run_at is not null
      and (p_before."offset" is null or c."offset" < p_before."offset"
             and c.topic_id = p_before.topic_id and c.partition = p_before.partition));
end $$;

-- The tasks of p_tasks that have a waiting command. They are not claimed until it is executed.
create or replace function escapement.commanded(p_tasks bigint[]) returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  -- The "order by" forces the index, whatever the statistics say.
  if (select run_at from stored_command where run_at is not null order by run_at limit 1) is null then
    return '{}';
  end if;
  return array(
    select u.id
    from unnest(p_tasks) u(id) cross join lateral (
      select * from intent where id = (select intent_id from task where id = u.id) offset 0) i
    where command_waits(i.namespace, i.event_id) or exists (
      select from intent_source s where s.intent_id = i.id and command_waits(s.source, s.event_id)
      offset 0));
end $$;
