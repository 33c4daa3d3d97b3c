-- Renews leases, at most until their kind's timeout. Returns one row per lease, in order. The row
-- has the remaining time, because the kind's lease may have changed since the claim. The answers:
--   RENEWED
--   CANCEL_REQUESTED  renewed, but the worker should stop: a completion will not count
--   BUSY              another transaction has locked the task; the lease is still valid
--   LOST
--
-- Workers renew after a third of the remaining time, so a live one does so just before the timeout.
-- That tells a timeout from a dead process, whose lease may end at the same time.
create or replace function escapement.renew(p_tasks bigint[], p_attempts int[])
returns table (answer text, left_micros bigint)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
begin
  p_tasks := granted_tasks(p_tasks);
  perform announce('renew ' || queue) from task where id = any(p_tasks); -- see still_leased()
  return query
  with held as (
    select t.id from unnest(p_tasks, p_attempts) u(task, attempt), lateral (
      select id from task where id = u.task and attempt = u.attempt and lease_until > clock_timestamp()
        and not exists (select from effect where task_id = u.task) -- marked
      for update skip locked) t
  ),
  renewed as (
    update task t
    set (lease_until, timed_out_attempt) = (
          select greatest(t.lease_until, least(clock_timestamp() + k.lease, t.claimed_at + k.timeout,
                   -- as in lease_tasks(): the end of the idempotency key
                   case when t.uncertain then t.first_sent_at + c.key_retention end)),
                 case when t.action = 'RUN'
                   and clock_timestamp() >= t.claimed_at + k.timeout - least(k.timeout / 3, '1 second')
                   then t.attempt end
          -- A faulty definition leaves the lease as it is.
          from (select) one left join kind k on k.name = t.kind left join channel c on c.name = t.channel)
    where t.id = any(array(select id from held)) and t.lease_until > clock_timestamp()
    returning t.id, t.attempt, t.cancel_requested, t.lease_until
  )
  select case
           when exists (select from effect where task_id = u.task offset 0) then 'LOST' -- marked
           when r.id is not null and r.cancel_requested then 'CANCEL_REQUESTED'
           when r.id is not null then 'RENEWED'
           when t.lease_until > clock_timestamp() then 'BUSY'
           else 'LOST'
         end,
         (extract(epoch from coalesce(r.lease_until, t.lease_until) - clock_timestamp())
           * 1000000)::bigint
  from unnest(p_tasks, p_attempts) with ordinality u(task, attempt, ord)
    left join renewed r on r.id = u.task and r.attempt = u.attempt
    left join lateral (
      select lease_until from task where r.id is null and id = u.task and attempt = u.attempt offset 0) t on true
  order by u.ord;
end $$;
grant execute on function escapement.renew to escapement_dispatcher;
