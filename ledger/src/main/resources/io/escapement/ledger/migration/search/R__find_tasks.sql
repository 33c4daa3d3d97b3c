-- The sections that hold the tasks of a filter, in the order in which they are listed. p_resumed is the
-- section in which an earlier page has ended.
drop function if exists escapement.list_sections(escapement.task_filter, text),
  escapement.matching_entries(escapement.list_entry[], escapement.task_filter, int);
create or replace function escapement.list_sections(f escapement.task_filter, p_topic text, p_subject text,
  p_resumed text)
returns text[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_few constant int := 200;
  c_by_id constant text[] := '{requests,notifications}';
  -- Tasks that were never attempted have not failed.
  c_waiting constant text[] := case when f.failure is null then '{timers,withheld}' else '{retrying}' end;
  c_sections constant text[] := case
    when f.state = 'all' then '{running,quarantined,parked}'::text[] || c_waiting || 'ended'::text
    when f.state = 'outstanding' then '{running,quarantined,parked}'::text[] || c_waiting
    when f.state = 'waiting' then 'parked'::text || c_waiting
    when f.state = 'scheduled' then '{timers,withheld}'
    when f.state = 'due' then '{timers}'
    when f.state in ('running', 'retrying', 'parked', 'quarantined') then array[f.state]
    when f.state in ('finished', 'done', 'failed', 'cancelled', 'suppressed') then '{ended}' end;
begin
  if c_sections is null then
    raise exception 'state: % is none of all, outstanding, waiting, due, scheduled, running, retrying, parked, quarantined, finished, done, failed, cancelled and suppressed',
      to_json(cut(f.state, 255)) using errcode = '22023';
  elsif p_subject is not null then
    return '{subject}';
  elsif f.key is not null and c_sections = '{ended}' then
    return c_sections;
  elsif f.key is not null and p_topic not like '%*' then
    return 'record'::text || array(select s from unnest(c_sections) s where s in ('quarantined', 'ended'));
  elsif f.key is not null and p_topic is null then
    -- No index has the target key without its topic.
    return 'key'::text || array(select s from unnest(c_sections) s where s = 'ended' or exists (
      select from kind where topics is not null and name = coalesce(f.kind, name)));
  elsif p_resumed is not null then
    return case when p_resumed = any(c_by_id) then c_by_id else c_sections end;
  elsif f.id_prefix is null then
    return case when f.state = 'all' and f.source is not null
                 and num_nonnulls(f.kind, f.tenant, f.failure) = 0 then c_by_id else c_sections end;
  -- These sections are usually short. If many ids have the prefix, they are searched instead of the
  -- ids.
  elsif f.state in ('running', 'retrying', 'parked', 'quarantined', 'failed') then
    return case when cardinality(request_entries(f, null, c_few)) < c_few
                 and cardinality(notification_entries(f, null, c_few)) < c_few then c_by_id
                else c_sections end;
  end if;
  return c_by_id;
end $$;

-- The first p_limit of some entries of a section whose tasks match a filter.
create or replace function escapement.matching_entries(p_entries escapement.list_entry[],
  p_section text, f escapement.task_filter, p_topic text, p_target_keys boolean, p_limit int)
returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
  -- a custom plan reads only what the filter needs
  set plan_cache_mode = force_custom_plan
as $$
declare
  c_statuses constant text[] := case f.state
    when 'all' then null
    when 'outstanding' then '{SCHEDULED,RUNNING,RETRYING,PARKED,QUARANTINED}'
    when 'waiting' then '{SCHEDULED,RETRYING,PARKED}'
    when 'due' then '{SCHEDULED,RETRYING}'
    when 'finished' then '{DONE,FAILED,CANCELLED,SUPPRESSED}'
    else array[upper(f.state)] end;
begin
  return array(
    select p_entries[e.ordinality]
    from unnest(p_entries) with ordinality e cross join lateral (
      -- The intent is looked up by its id alone. For a source or prefix that the statistics lack, the
      -- planner would scan the index of identities for each task.
      select from task t left join lateral (select * from intent where id = t.intent_id offset 0) i on true
      where t.id = e.task
        and (c_statuses is null or internal_status(t) = any(c_statuses))
        and (f.state <> 'due' or t.due_at <= now())
        and (f.kind is null or t.kind = f.kind) and (f.tenant is null or t.tenant = f.tenant)
        and (f.channel is null or t.channel = f.channel)
        and case when p_topic is not null then t.record_due is not null and is_record_for(t, p_topic, f.key)
                 when f.key is null then true
                 when t.key_hash is not null and i.subject = f.key
                 -- The section "key" has them all, except the records whose subject belongs to their source.
                 then p_section in ('key', 'ended', 'subject') or t.record_due is not null
                   and t.key_hash <> (select key_of(k, t.tenant, f.key) from kind k where name = t.kind)
                 else p_target_keys and t.record_due is not null and (is_record_for(t, null, f.key)
                   or i.subject = 'escapement-id:' || t.record_topic || '/' || f.key) end
        and (f.id_prefix is null or starts_with(i.event_id, f.id_prefix))
        and (f.source is null or i.namespace = f.source or starts_with(i.namespace, 'escapement:')
          and exists (select from intent_source s
                      where s.intent_id = i.id and s.source = f.source offset 0))
        and (f.failure is null or f.failure = any(array(
          select failure_id(t.kind, t.channel, a.outcome, a.detail)
          -- As in failures(), a quarantined task counts under its last attempt, if it has one.
          from (select) one left join attempt a
            on a.task_id = t.id and (t.state <> 'QUARANTINED' or a.number = t.attempt)
          where t.state = 'QUARANTINED' or is_failure(a.outcome))))
      offset 0) t
    order by e.ordinality limit p_limit);
end $$;

-- One page of the tasks that match all given filters; task_summaries describes them. p_state is a
-- status of that view, or all, outstanding, waiting, due or finished. p_failure is of failures().
-- p_topic is the target topic of records, or a prefix followed by *. With it, p_key is their target key.
-- Without it, p_key is a request's subject, and with p_target_keys also a record's target key or escapement-id.
-- p_subject is the subject of a request of any kind, but not that of a delayed record.
--
-- A call examines about 10,000 tasks at most, so the page can be short or empty although more match.
-- Unless next_page is null, pass it as p_after with the same filters to go on.
drop function if exists escapement.find_tasks(text, text, text, text, text, text, text, text, text, int);
create or replace function escapement.find_tasks(p_state text default 'all', p_kind text default null,
  p_tenant text default null, p_source text default null, p_id_prefix text default null,
  p_key text default null, p_channel text default null, p_failure text default null,
  p_after text default null, p_limit int default 50, p_topic text default null,
  p_target_keys boolean default false, p_subject text default null)
returns table (tasks bigint[], next_page text)
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_mergejoin = off set jit = off
as $$
declare
  c_most_examined constant int := 10000;
  c_largest_step constant int := 2500;
  f constant task_filter := (lower(coalesce(p_state, 'all')), p_kind, p_tenant, p_source,
    nullif(p_id_prefix, ''), p_key, p_channel, p_failure);
  c_resumed constant text := split_part(p_after, ':', 1);
  c_sections constant text[] := list_sections(f, p_topic, p_subject, c_resumed);
  v_records task_filter := f;
  v_first int := case when p_after is null then 1 else array_position(c_sections, c_resumed) end;
  v_section text;
  v_after list_entry;
  v_entries list_entry[];
  v_entry list_entry;
  v_last_found text;
  v_step int := p_limit + 1;
  v_examined int := 0;
begin
  perform raise_fault('find_tasks', 'the limit is from 1 to 1000') where coalesce(p_limit, 0) not between 1 and 1000;
  begin
    v_after := substr(p_after, length(c_resumed) + 2)::list_entry;
  exception when data_exception then
    v_first := null;
  end;
  perform raise_fault('after', 'not a position in this list; start at its first page') where v_first is null;

  tasks := '{}';
  if f.kind is null and coalesce(p_topic, f.key) is not null then
    v_records.kind := (select min(name) from kind where topics is not null having count(*) = 1);
  end if;
  <<sections>>
  foreach v_section in array c_sections[v_first:] loop
    loop
      v_entries := case v_section
        when 'requests' then request_entries(f, v_after, v_step)
        when 'notifications' then notification_entries(f, v_after, v_step)
        when 'subject' then subject_entries(p_subject, f.tenant, v_after, v_step)
        when 'record' then record_entries(f, p_topic, v_after, v_step)
        else merged_entries(v_section, case when p_topic is null and v_section in ('key', 'ended') then f else v_records end,
          v_after, v_step) end;
      foreach v_entry in array matching_entries(v_entries, v_section, f, p_topic, p_target_keys, p_limit + 1 - cardinality(tasks)) loop
        if cardinality(tasks) = p_limit then
          next_page := v_last_found;
          exit sections;
        end if;
        tasks := tasks || v_entry.task;
        v_last_found := v_section || ':' || v_entry::text;
      end loop;
      v_examined := v_examined + cardinality(v_entries);
      exit when cardinality(v_entries) < v_step;
      v_after := v_entries[cardinality(v_entries)];
      if v_examined >= c_most_examined then
        next_page := v_section || ':' || v_after::text;
        exit sections;
      end if;
      v_step := least(2 * v_step, c_largest_step);
    end loop;
    v_after := null;
  end loop;
  return next;
end $$;
grant execute on function escapement.find_tasks to escapement_operator, escapement_reader;
