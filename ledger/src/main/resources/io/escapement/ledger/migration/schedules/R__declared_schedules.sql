-- Schedules that an application's code declares. Dispatchers report the schedules that they
-- declare, and pause the other declared schedules of their sources. So nothing is paused while a
-- whole application is down.

-- Whether a running dispatcher declares a schedule. Null if that is unknown, because a dispatcher
-- has the handler but reports no schedules, as in 0.3.0.
create or replace function escapement.is_declared(s escapement.schedule) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return true = any(
    select (p.schedules ->> (s.source || '|' || s.name))::boolean
    from process p join processes v using (id)
    where v.state <> 'SILENT' and (p.schedules ? (s.source || '|' || s.name) or s.kind = any(p.kinds)));
end $$;

-- Stores the schedule of a kind as an application's code declares it at each start. The schedule
-- has the kind's name and the value '{}'. Without p_cron and p_every, it stops a schedule that was
-- declared before, unless a running dispatcher declares it. That schedule is paused, or deleted if
-- no dispatcher has reported it or its kind.
--
-- Returns CREATED, CHANGED, DELETED, UNCHANGED or REFUSED. REFUSED means that the kind is retired,
-- or that define_schedule() has created or changed the schedule. It locks and writes only if
-- something changes.
create or replace function escapement.declare_schedule(p_source text, p_kind text,
  p_tenant text default null, p_cron text default null, p_zone text default null,
  p_every interval default null, p_overlap text default null, p_missed text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  v_result text;
  s schedule;
begin
  if p_cron is null and p_every is null then
    -- Missing rights are no error here, because applications make this call for every kind that
    -- they only run.
    select * into s from schedule d
    where source = p_source and name = p_kind and declared and may_use_source(p_source)
      and may_use_kind('enqueue', p_kind)
      and (paused_at is null or declared_until is null) and is_declared(d) is not true for update;
    v_result := case when not found then 'UNCHANGED'
                     when s.declared_until is null and not exists (
                       select from processes where p_kind = any(kinds)) then 'DELETED'
                     when s.paused_at is null then 'CHANGED' else 'UNCHANGED' end;
    delete from schedule where source = p_source and name = p_kind and v_result = 'DELETED';
    perform set_undeclared(s, true) where v_result = 'CHANGED';
  else
    s := schedule_of(p_source, p_kind, p_kind, null, p_tenant, null,
      recurrence_of(p_cron, p_zone, p_every, null), p_overlap, p_missed);
    s.declared := true;
    v_result := case when (select retired from kind where name = p_kind) then 'REFUSED'
                     else store_schedule(s) end;
  end if;
  if v_result not in ('UNCHANGED', 'REFUSED') then
    perform record_action('declare_schedule', p_source || '|' || p_kind, null, v_result);
  end if;
  return v_result;
end $$;
grant execute on function escapement.declare_schedule to escapement_app, escapement_dispatcher;

-- Stores which schedules a dispatcher declares, and pauses or resumes those of its sources.
create or replace function escapement.internal_report_schedules(p_process uuid, p_sources text[],
  p_kinds text[], p_recurring boolean[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  -- Time for the other instances to start, or to report again after an outage of the database.
  c_long_ago constant timestamptz := now() - interval '1 minute';
  c_sources constant text[] := array(
    select source from (select distinct unnest(p_sources) as source) d where may_use_source(source));
  v_started timestamptz;
  r record;
begin
  update process set schedules = (
    select jsonb_object_agg(source || '|' || kind, recurring)
    from unnest(p_sources, p_kinds, p_recurring) d(source, kind, recurring) where source = any(c_sources))
  where id = p_process and login = session_user returning started_at into v_started;
  for r in
    select s, change from schedule s cross join is_declared(s) wanted cross join lateral (select case
        when s.undeclared then case when wanted then 'RESUMED' end
        when wanted is not false then case when s.declared_until is distinct from 'infinity' then 'FOUND' end
        when s.declared_until = 'infinity' then 'LOST'
        when s.declared_until < c_long_ago and v_started < c_long_ago and s.paused_at is null then 'PAUSED'
      end as change) c
    where s.source = any(c_sources) and s.name = any(array(select name from kind)) and s.declared
      and case when change is not null then may_use_kind('enqueue', s.name) end
    for update of s skip locked
  loop
    if r.change in ('PAUSED', 'RESUMED') then
      perform set_undeclared(r.s, r.change = 'PAUSED');
      perform record_action('declare_schedule', (r.s).source || '|' || (r.s).name, null, r.change);
    end if;
    update schedule set declared_until = case r.change when 'LOST' then now() else 'infinity' end
    where source = (r.s).source and name = (r.s).name and r.change <> 'PAUSED';
  end loop;
end $$;
grant execute on function escapement.internal_report_schedules to escapement_dispatcher;
