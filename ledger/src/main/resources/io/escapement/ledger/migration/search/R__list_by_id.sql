-- The sections of a list that are ordered by id. Their indexes use the database's collation, in
-- which "Ab1" may sort between "ab1" and "ab2". So they also return ids without the prefix, and the
-- caller filters.

-- Whether no id from this one on can begin with a prefix.
create or replace function escapement.is_past(id text, prefix text) returns boolean
language sql immutable parallel safe
return left(id, length(prefix)) > prefix || 'zzzzzzzz';

-- The tasks of a request, given the columns of its intent; one null if it has none. It has no settings of
-- its own, so that it is inlined.
create or replace function escapement.tasks_of_request(retried bigint[], first_task bigint, task_count int)
returns setof bigint
language sql immutable parallel safe rows 1 begin atomic
  select unnest(retried)
  union all select generate_series(first_task, first_task + task_count - 1)
  union all select null where task_count = 0;
end;

-- About p_limit entries after the entry a, by source and id. An entry without a task stands for a
-- source that was searched to its end, or a request that has no task.
create or replace function escapement.request_entries(f escapement.task_filter,
  a escapement.list_entry, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_prefix constant text := coalesce(f.id_prefix, '');
  v_entries list_entry[] := '{}';
  v_source text := coalesce(a.source, f.source, '');
  v_from text := case when a.source is null then c_prefix else a.id end;
  i record;
begin
  while v_source is not null loop
    if v_from is not null and (f.source is not null or not starts_with(v_source, 'escapement:')) then
      for i in
        select event_id, first_task, task_count, retried from intent
        where namespace = v_source and event_id >= v_from order by event_id limit p_limit + 1
      loop
        exit when is_past(i.event_id, c_prefix);
        v_entries := v_entries || array(
          select (null, null, v_source, i.event_id, t.id)::list_entry
          from tasks_of_request(i.retried, i.first_task, i.task_count) t(id)
          where (v_source, i.event_id) is distinct from (a.source, a.id) or t.id > a.task order by t.id);
        if cardinality(v_entries) >= p_limit then
          return v_entries;
        end if;
      end loop;
    end if;
    exit when f.source is not null;
    if v_from is not null then
      v_entries := v_entries || (null, null, v_source, null, null)::list_entry;
      exit when cardinality(v_entries) >= p_limit;
    end if;
    -- Each recipient of notifications has a namespace; notification_entries() finds those.
    if starts_with(v_source, 'escapement:') then
      v_source := greatest(v_source, 'escapement:zzzzzzzz');
    end if;
    v_source := (select namespace from intent where namespace > v_source order by namespace limit 1);
    v_from := c_prefix;
  end loop;
  return v_entries;
end $$;

-- The same for notifications, by id and the source that has sent them. The rank is the intent.
create or replace function escapement.notification_entries(f escapement.task_filter,
  a escapement.list_entry, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_prefix constant text := coalesce(f.id_prefix, '');
  v_entries list_entry[] := '{}';
  s record;
begin
  for s in
    select * from intent_source n
    where (n.event_id, n.source, n.intent_id)
      >= (coalesce(a.id, c_prefix), coalesce(a.source, ''), coalesce(a.rank, 0))
    order by n.event_id, n.source, n.intent_id limit p_limit + 1
  loop
    exit when is_past(s.event_id, c_prefix) or cardinality(v_entries) >= p_limit;
    v_entries := v_entries || array(
      select (s.intent_id, null, s.source, s.event_id, t.id)::list_entry
      from intent i left join lateral generate_series(i.first_task, i.first_task + i.task_count - 1) t(id)
        -- Several sources may have sent it; it is listed under one.
        on s.source = coalesce(f.source, (select min(o.source) from intent_source o
                                          where o.intent_id = i.id))
      where i.id = s.intent_id
        and ((s.intent_id, s.source) is distinct from (a.rank, a.source) or t.id > a.task));
  end loop;
  return v_entries;
end $$;
