-- What problems() asks about tasks that are late or fail.

-- For each route, the task whose lease has ended first, if that was before p_before. Paused and marked
-- tasks don't count.
create or replace function escapement.expired_leases(p_before timestamptz)
returns table (queue text, kind text, channel text, lease_until timestamptz, task bigint)
language sql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
  select distinct on (queue, kind, channel) queue, kind, channel, lease_until, id from task t
  where state = 'CLAIMED' and lease_until < p_before and state_of(t) = 'CLAIMED'
    and not is_named((select p from current_pauses() p), queue, tenant, kind, channel)
  order by queue, kind, channel, lease_until;
$$;

-- Whether a transaction that began more than a second ago has locked a task; a claim ends sooner.
-- Without p_task, it examines a waiting task with this route and due time. It takes no lock itself.
create or replace function escapement.is_held_open(p_task bigint, p_queue text, p_kind text, p_channel text,
  p_due timestamptz) returns boolean
language plpgsql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c_age constant int := age(coalesce((select xmax from task where id = p_task), (
    select xmax from task t where waits_in_route(t, p_queue, p_kind, p_channel, p_due, p_due) limit 1)));
  c_known constant xid8 := pg_snapshot_xmax(pg_current_snapshot());
  -- xmax has only the lower 32 bits of the transaction's id.
  c_locker constant bigint := c_known::text::bigint + age(c_known::xid) - c_age;
begin
  if (c_age > 0 and c_locker > 0) is not true then
    return false;
  end if;
  return pg_xact_status(c_locker::text::xid8) = 'in progress' and (
    -- A savepoint has a later id than its transaction. For the time, see old_transactions().
    select coalesce(xact_start < now() - interval '1 second', age(backend_xid) > 1000)
    from pg_stat_activity where datname = current_database() and age(backend_xid) >= c_age
    order by age(backend_xid) limit 1);
end $$;

-- The kinds of which most recent attempts have failed: at least five have ended, and one has failed in
-- the last minute. "Recent" goes back by whole minutes until it has twenty attempts, for ten minutes
-- at most. Ten successes after the last failure end it.
create or replace function escapement.failing_kinds() returns setof text
language sql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
  with
  deltas as materialized (
    select kind, at, case when state = 'DONE' then tasks else 0 end as done, failures, claims
    from release_slip where kind is not null and at > now() - interval '10 minutes'
  ),
  minutes as (
    -- "failures" also counts tasks that have expired without an attempt.
    select kind, minute, sum(done) as done, least(sum(failures), sum(claims - done)) as failed,
           max(failed_at) as failed_at
    from (select kind, minute_of(at) as minute, done, failures, claims, case when failures > 0 then at end as failed_at
          from deltas
          union all
          select m.* from kind k cross join lateral (
            select kind, minute, done, failures, claims, failed_at from minute_total
            where kind = k.name and minute > now() - interval '10 minutes') m) m
    group by kind, minute
  ),
  failing as (
    select kind, max(failed_at) as failed_at
    from (select *, sum(done + failed) over (partition by kind order by minute desc) - done - failed as later
          from minutes) m
    where later < 20 group by kind
    having sum(failed) > sum(done) and sum(failed + done) >= 5 and max(failed_at) > now() - interval '1 minute'
  )
  select kind from failing f
  where 10 > (select coalesce(sum(done), 0) from (
    select done from deltas d where d.kind = f.kind and d.at > f.failed_at
    union all
    (select cardinality(task_ids) from task_end e
     where e.kind = f.kind and e.state = 'DONE' and e.at > f.failed_at order by e.at limit 10)) s);
$$;
