-- The schedules, without their values: readers may not see payloads.
create or replace view escapement.schedules as
  select s.source, s.name, s.kind, s.tenant, s.subject, (s.recurrence).cron, (s.recurrence).zone,
         (s.recurrence).every, (s.recurrence).anchor, s.overlap, s.missed, s.declared,
         case when s.paused_at is not null or k.retired then 'PAUSED'
              when s.fault is not null then 'BROKEN'
              when s.blocked_since is not null then 'BLOCKED'
              else 'ACTIVE' end as state,
         case when s.paused_at is not null then s.pause_reason
              when k.retired then 'its kind is retired'
              else s.fault end as detail,
         case when not k.retired then s.next_at end as next_at,
         s.last_at, s.last_id, s.skipped, s.missed_at
  from escapement.schedule s left join escapement.kind k on k.name = s.kind;
grant select on escapement.schedules to escapement_operator, escapement_reader;

-- A schedule's row of the view, for applications; no row if there is none. Takes no lock.
create or replace function escapement.find_schedule(p_source text, p_name text)
returns setof escapement.schedules
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
begin
  perform require_source(p_source);
  perform require_kind('read', kind) from schedule where source = p_source and name = p_name;
  return query select * from schedules where source = p_source and name = p_name;
end $$;
grant execute on function escapement.find_schedule to escapement_app, escapement_operator;
