-- Budget deltas also name their tasks, and count failed attempts and lateness. When the deltas are
-- applied, this data moves to task_end and minute_total. So a completion runs no statement for the
-- console, and the console never scans the history.

-- Runs under the lock on the global budget, so no two sessions update a minute at once.
create or replace function escapement.record_activity() returns trigger
language plpgsql security definer set search_path = escapement, pg_temp set jit = off as $$
begin
  insert into task_end (at, state, tenant, kind, task_ids)
  select date_bin('1 second', s.at, timestamptz 'epoch'), s.state, s.tenant, s.kind, array_agg(t.id)
  from applied s cross join lateral unnest(s.task_ids) t(id)
  group by 1, 2, 3, 4;

  insert into minute_total as m
  select coalesce(kind, ''), minute, coalesce(sum(tasks) filter (where state = 'DONE'), 0),
         coalesce(sum(failures), 0), coalesce(sum(claims), 0),
         greatest(1000 * date_part('epoch', sum(lateness)), 0),
         greatest(1000 * date_part('epoch', max(max_lateness)), 0),
         max(at) filter (where failures > 0)
  from (select *, minute_of(at) as minute from applied
        where (claims > 0 or failures > 0 or state = 'DONE') and kind is not null
          and at > now() - interval '25 hours') s
  group by grouping sets ((minute, kind), (minute))
  on conflict (kind, minute) do update
  set done = m.done + excluded.done, failures = m.failures + excluded.failures,
      claims = m.claims + excluded.claims, late_millis = m.late_millis + excluded.late_millis,
      max_late_millis = greatest(m.max_late_millis, excluded.max_late_millis),
      failed_at = greatest(m.failed_at, excluded.failed_at);
  return null;
end $$;

create or replace trigger slips_folded after delete on escapement.release_slip
  referencing old table as applied
  for each statement execute function escapement.record_activity();

-- Stores the number of due tasks of each kind, once a minute, and deletes the minutes that are older
-- than 26 hours. Every process calls it, so that the backlog is known while no dispatcher runs. It
-- counts at most 500,000 tasks, in equal shares for the routes that have due ones.
create or replace function escapement.sample_backlog() returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
as $$
declare
  c_most_tasks constant int := 500000;
  c_minute constant timestamptz := minute_of(now());
  c_before constant timestamptz := c_minute - interval '26 hours';
begin
  if exists (select from backlog_sample where kind = '' and minute = c_minute)
     or not pg_try_advisory_xact_lock(hashtext('escapement backlog'), 1) then
    return;
  end if;
  insert into backlog_sample (kind, minute, due)
  with waiting as materialized (
    select r, c_most_tasks / count(*) over () as share from route r, due_times(r, null, '-infinity', now(), 1)
  )
  select coalesce((r).kind, ''), c_minute, count(*) from waiting, due_times(r, null, '-infinity', now(), share)
  group by rollup ((r).kind)
  on conflict do nothing;

  delete from backlog_sample where kind = any(array(select name from kind) || ''::text) and minute < c_before;
  delete from minute_total where kind = any(array(select name from kind) || ''::text) and minute < c_before;
end $$;
grant execute on function escapement.sample_backlog
  to escapement_ingest, escapement_relay, escapement_dispatcher;

-- Deletes at most p_limit old rows of task_end, and returns how many. Rows of failed tasks are kept
-- from p_before on, as long as the tasks can exist. Other rows are kept for a day.
create or replace function escapement.forget_ends(p_before timestamptz, p_limit int) returns int
language plpgsql set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
as $$
declare
  v_deleted int;
begin
  delete from task_end where ctid = any(array(
    select e.row_id
    from kind k cross join unnest(enum_range('DONE'::task_state, null)) s(state)
      cross join lateral (
        select e.ctid as row_id from task_end e
        where e.kind = k.name and e.state = s.state
          and e.at < case s.state when 'FAILED' then p_before
                       else greatest(p_before, now() - interval '24 hours') end
        order by e.at limit p_limit) e
    limit p_limit));
  get diagnostics v_deleted = row_count;
  return v_deleted;
end $$;

-- The last 24 hours by minute, for one kind or, with null, for all. It returns finished tasks,
-- failed attempts, due tasks, and the milliseconds from due time to claim of the attempts that
-- ended. Minutes without any data are missing. "due" is null if no process has sampled it.
create or replace function escapement.activity(p_kind text default null,
  p_since timestamptz default null)
returns table (minute timestamptz, done bigint, failures bigint, due bigint, claims bigint,
  mean_late_millis double precision, max_late_millis double precision)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  with
  totals as (
    select * from minute_total
    where kind = coalesce(p_kind, '') and minute >= greatest(p_since, now() - interval '24 hours')
  ),
  -- A kind without due tasks has no row.
  samples as (
    select minute, coalesce(sum(due) filter (where kind = coalesce(p_kind, '')), 0)::bigint as due
    from backlog_sample
    where kind in ('', p_kind) and minute >= greatest(p_since, now() - interval '24 hours')
    group by minute
  )
  select minute, coalesce(t.done, 0), coalesce(t.failures, 0), s.due, coalesce(t.claims, 0),
         coalesce(t.late_millis / nullif(t.claims, 0), 0), coalesce(t.max_late_millis, 0)
  from totals t full join samples s using (minute)
  order by minute;
$$;
grant execute on function escapement.activity to escapement_operator, escapement_reader;
