-- The free, reserved, and reserved but unused tasks and bytes of the global budget. Unlike the
-- global row, it includes the budget deltas that are not applied yet.
create or replace function escapement.global_room()
returns table (unit text, most bigint, free bigint, reserved bigint, unused bigint)
language sql stable set search_path = escapement, pg_temp as $$
  select u.*
  from (select * from budget where tenant = '' order by era desc limit 1) g
    cross join (
      select coalesce(sum(s.tasks), 0)::bigint as tasks, coalesce(sum(s.bytes), 0)::bigint as bytes,
             coalesce(sum(within_reservation(b.reserved_tasks, b.used_tasks, -s.tasks)), 0)::bigint
               as own_tasks,
             coalesce(sum(within_reservation(b.reserved_bytes, b.used_bytes, -s.bytes)), 0)::bigint
               as own_bytes
      from (select tenant, sum(tasks)::bigint as tasks, sum(bytes)::bigint as bytes
            from release_slip where tenant is not null group by tenant) s
        cross join lateral (select * from budget where tenant = s.tenant
                            order by era desc limit 1) b) s
    cross join lateral (values
      ('tasks', g.max_tasks, g.max_tasks - g.used_tasks + s.tasks, g.reserved_tasks,
        g.unused_tasks - s.own_tasks),
      ('bytes', g.max_bytes, g.max_bytes - g.used_bytes + s.bytes, g.reserved_bytes,
        g.unused_bytes - s.own_bytes)) u;
$$;

-- The rows of problems() about reservations. Like a budget, the shared room counts as full from 95 %.
create or replace function escapement.reservation_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp as $$
  select case when free < unused then 'RESERVATION_SHORT' else 'SHARED_ROOM_FULL' end, unit,
         null::timestamptz,
         format('%s %s are reserved and unused, and %s are free: %s', unused, unit,
           greatest(free, 0),
           case when free < unused then 'the reservations get their room as tasks end'
             else 'requests beyond their tenant''s reservation are refused or wait' end),
         format('lower a reservation with set_tenant(), or raise the limit:'
           ' select escapement.set_limits(p_max_%s => %s);', unit, 2 * most::numeric)
  from global_room()
  where unused > 0 and (free < unused or free - unused <= 0.05 * (most - reserved) and most > reserved);
$$;

-- The rows of audit() about reservations.
create or replace function escapement.reservation_violations()
returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  with part as materialized (
    select b.tenant, u.*
    from budget b cross join lateral (values
      ('tasks', b.max_tasks, b.used_tasks, b.reserved_tasks, b.unused_tasks),
      ('bytes', b.max_bytes, b.used_bytes, b.reserved_bytes, b.unused_bytes))
      u(unit, most, used, reserved, unused)
    where b.tenant = '' or u.reserved <> 0
  )
  select 'I16', format('%s %s are reserved and %s of them unused, but the global budget says %s and %s',
           t.reserved, g.unit, t.unused, g.reserved, g.unused)
  from part g cross join lateral (
    select coalesce(sum(reserved), 0) as reserved, coalesce(sum(unused(reserved, used)), 0) as unused
    from part where tenant <> '' and unit = g.unit) t
  where g.tenant = '' and (g.reserved, g.unused) <> (t.reserved, t.unused)
  union all
  (select 'I16', format('tenant %L has reserved %s %s of %s', tenant, reserved, unit, most)
   from part where reserved not between 0 and most limit 100);
$$;

-- Why an enqueued request waits for room, for history().
create or replace function escapement.room_wait(e escapement.enqueued) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select 'waits for room in a budget' || case when exists (
      select from global_room() g
        left join lateral (select * from budget where tenant = e.tenant
                           order by era desc limit 1) b on true
        cross join lateral (
          select e.tasks::bigint, unused(b.reserved_tasks, b.used_tasks) where g.unit = 'tasks'
          union all
          select e.tasks * octet_length(e.value)::bigint, unused(b.reserved_bytes, b.used_bytes)
          where g.unit = 'bytes') own(needed, unused)
      where own.needed <= g.free and own.needed > available(g.free, g.unused, own.unused))
    then '; the free room is reserved for other tenants' else '' end;
$$;
