-- Records what workers observed of their attempts, and applies the rules to the tasks. Returns one
-- row per observation, in order:
--   APPLIED          with the task's new state
--   LATE             the lease had expired, or the task was claimed again
--   REPEATED         the attempt has ended before; outcome says how
--   NO_SUCH_ATTEMPT  also if the login may not claim the task's kind
--   BUSY             only without p_wait: another transaction has locked the task; nothing was done
--
-- The fence is the task's id and attempt. For RUN, the lease must not have expired either. An
-- observation of an external call is valid without a lease, as long as nobody else has ended the
-- attempt, because it is a fact about the provider. The same holds for RELEASED, which even
-- schedules a task again that was parked because its lease had expired.
--
-- p_message_ids: the provider's ids of accepted calls. p_retry_after_micros: the least time before
-- the next attempt, from the provider's answer or, with RELEASED, from the worker.
create or replace function escapement.observe(p_tasks bigint[], p_attempts int[], p_seen text[],
  p_details text[] default null, p_effects bytea[] default null,
  p_message_ids text[] default null,
  p_retry_after_micros bigint[] default null, p_wait boolean default true)
returns table (answer text, state escapement.task_state, due_at timestamptz, outcome text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  v_ord bigint[];
  v_live boolean[];
  v_task bigint[];
  v_unfit text[];
  v_state task_state[];
  v_due timestamptz[];
  v_unsent bigint[];
begin
  p_tasks := granted_tasks(p_tasks);
  if p_wait then
    perform from task where id = any(p_tasks) order by id for update;
  end if;
  -- The ordinary case: every worker still holds its lease.
  if (select count(*) from unnest(p_tasks, p_attempts, p_seen) u(task, attempt, seen), lateral (
        select from task t
        where t.id = u.task and t.attempt = u.attempt and t.lease_until is not null
          and fits_action(t.action, u.seen)
          and (t.action <> 'RUN' or u.seen = 'RELEASED' or t.lease_until > clock_timestamp())
        for update skip locked) l) = cardinality(p_tasks) then
    return query select 'APPLIED', s.state, s.due_at, null::text
      from transition(p_tasks, p_seen, p_details, p_effects, p_message_ids, p_retry_after_micros) s;
    return;
  end if;
  -- The outer clock_timestamp() is evaluated after the row is locked. "lease_until is not null"
  -- means claimed, and keeps the planner from scanning the partial index of claimed tasks.
  select array_agg(l.ord order by l.ord), array_agg(l.task order by l.ord),
         array_agg(l.action <> 'RUN' or l.seen = 'RELEASED' or l.lease_until > clock_timestamp()
           order by l.ord),
         array_agg(l.seen order by l.ord) filter (where not fits_action(l.action, l.seen))
    into v_ord, v_task, v_live, v_unfit
  from unnest(p_tasks, p_attempts, p_seen) with ordinality u(task, attempt, seen, ord), lateral (
    select u.ord, u.task, u.seen, t.action, t.lease_until from task t
    where t.id = u.task and t.attempt = u.attempt and t.lease_until is not null
    for update skip locked
  ) l;
  if v_unfit is not null then
    raise exception 'escapement: the observations % do not fit their attempts'' actions', v_unfit
      using errcode = 'ES002';
  end if;

  if v_ord is not null then
    select array_agg(s.state order by s.n), array_agg(s.due_at order by s.n) into v_state, v_due
    from (select array_agg(case when live then p_seen[o] else 'LEASE_EXPIRED' end) as seen,
                 array_agg(case when live then p_details[o] end) as details,
                 array_agg(case when live then p_effects[o] end) as effects,
                 array_agg(case when live then p_message_ids[o] end) as messages,
                 array_agg(case when live then p_retry_after_micros[o] end) as retries,
                 array_agg(case when not live then p_seen[o] end) as late,
                 array_agg(case when not live then p_details[o] end) as late_details
          from (select * from unnest(v_ord, v_live) u(o, live) order by o) u) a,
      transition(v_task, seen, details, effects, messages, retries, late, late_details)
      with ordinality s(task_id, state, due_at, tenant, slot, n);
  end if;

  if coalesce(cardinality(v_ord), 0) < cardinality(p_tasks) then
    -- The first late report of an attempt is added to its row. If it says that the call was
    -- accepted, but the task has not ended as DONE, the outcome 'contradicted' is published.
    with late as (
      update attempt a
      set late_outcome = u.seen, late_detail = cut(u.detail, 8192),
          message_id = coalesce(a.message_id, cut(u.message_id, 1024)), late_at = clock_timestamp()
      from unnest(p_tasks, p_attempts, p_seen, p_details, p_message_ids) with ordinality
        u(task, attempt, seen, detail, message_id, ord)
      where a.task_id = any(p_tasks) -- limits the rows in any order of the join
        and a.task_id = u.task and a.number = u.attempt and a.outcome = 'LEASE_EXPIRED'
        and a.late_outcome is null and (v_ord is null or u.ord <> all(v_ord))
        and fits_action(a.action, u.seen)
      returning a.task_id, a.number, a.late_outcome, a.late_detail
    ),
    told as (
      insert into outbox (events)
      select string_agg(outcome_line('contradicted', t.id, i.namespace, i.event_id, t.tenant,
               t.kind, t.channel, l.number, l.late_outcome, l.late_detail, false, null,
               i.traceparent), chr(10)
               order by t.id)
      from late l, lateral (select * from task where id = l.task_id offset 0) t,
        lateral (select * from intent where id = t.intent_id offset 0) i
      where l.late_outcome in ('ACCEPTED', 'ACCEPTED_REPLAY', 'QUERY_FOUND')
        and t.state not in ('CLAIMED', 'DONE')
      having count(*) > 0
    )
    select array_agg(l.task_id) into v_unsent from late l where l.late_outcome = 'RELEASED';
  end if;

  if v_unsent is not null then
    v_unsent := array(
      select t.id
      from task t join channel c on c.name = t.channel
      where t.id = any(v_unsent) and internal_state(t) = 'PARKED'
        and c.contract <> 'TRANSACTIONAL'
        and (select late_outcome from attempt where task_id = t.id and number = t.attempt) = 'RELEASED'
      order by t.id for update of t);
    perform transition(v_unsent, array_fill('RELEASED'::text, array[cardinality(v_unsent)]));
  end if;

  return query
    select case
             when v_live[m.n] or v_state[m.n] = 'DONE' then 'APPLIED' -- a mark needs no lease
             -- The lease ended after the query above: the report is not stored yet.
             when m.n is null and a.outcome = 'LEASE_EXPIRED' and a.late_outcome is null
               and fits_action(a.action, u.seen) then 'BUSY'
             when m.n is not null or a.outcome = 'LEASE_EXPIRED' then 'LATE'
             when a.outcome is not null then 'REPEATED'
             when t.attempt = u.attempt and t.lease_until is not null then 'BUSY'
             else 'NO_SUCH_ATTEMPT'
           end,
           coalesce(v_state[m.n], t.state),
           case when m.n is not null then v_due[m.n]
                when t.state <= 'UNKNOWN' then t.due_at end,
           a.outcome
    from unnest(p_tasks, p_attempts, p_seen) with ordinality u(task, attempt, seen, ord)
      left join lateral (select array_position(v_ord, u.ord) as n) m on true
      left join lateral (select * from attempt where task_id = u.task and number = u.attempt offset 0) a on m.n is null
      left join lateral (select * from task where id = u.task offset 0) t on m.n is null
    order by u.ord;
end $$;
grant execute on function escapement.observe to escapement_dispatcher;
