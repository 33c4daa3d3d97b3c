-- Applies the rule for each observation: updates the task and writes the attempt, the effect, the
-- budget delta and the outbox row. Apart from claims, no other function changes a task's state. A
-- marked task is finalized as COMPLETED.
--
-- The caller has locked the tasks and checked its fence. For a task that is not claimed, an attempt
-- with the action NONE is written. Arrays after the second may be null.
--
-- With p_action, the rule is that of CANCEL, QUARANTINE or REDRIVE, and no task may be marked. p_seen
-- is then only the outcome of the attempt; if it is null, no attempt is written. A task that waits
-- afterwards gets p_due. If p_release is false, the deltas free no budget.
drop function if exists escapement.transition(bigint[], text[], text[], bytea[], text[], bigint[], text[], text[]);
create or replace function escapement.transition(p_tasks bigint[], p_seen text[],
  p_details text[] default null, p_effects bytea[] default null,
  p_message_ids text[] default null, p_retry_after_micros bigint[] default null,
  p_late text[] default null, p_late_details text[] default null,
  p_action text default null, p_due timestamptz default null, p_release boolean default true)
returns table (task_id bigint, state escapement.task_state, due_at timestamptz, tenant text,
  slot smallint)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set jit = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_observes constant boolean := p_action is null;
  c_cancels constant boolean := p_action is not distinct from 'CANCEL';
  -- CANCEL and QUARANTINE read no definition, so they also work if one is faulty.
  c_defined constant boolean := c_observes or p_action = 'REDRIVE';
  v_changed int;
begin
  if c_observes and current_setting('transaction_isolation') <> 'read committed' then
    perform require_visible_marks(p_tasks);
  end if;
  return query
  with seen as (
    select u.task, coalesce(e.bytes, u.effect) as effect, u.message_id, u.retry_after, u.ord,
           e.created_at as marked_at,
           case when e.task_id is null then u.seen else 'COMPLETED' end as seen,
           case when e.task_id is null then u.detail end as detail,
           case when e.task_id is null then u.late end as late,
           case when e.task_id is null then u.late_detail end as late_detail
    from unnest(p_tasks, p_seen, p_details, p_effects, p_message_ids,
        p_retry_after_micros, p_late, p_late_details)
      with ordinality u(task, seen, detail, effect, message_id, retry_after, late, late_detail, ord)
      left join lateral (select * from effect where task_id = case when c_observes then u.task end offset 0) e on true
  ),
  ruled as (
    select t.row_id, t.id, t.intent_id, t.tenant, t.kind, t.channel, t.queue, t.slot, t.bytes,
           -- The time for which claims have put a record off counts as lateness.
           case when t.attempt = 1 and t.record_waits_since >= t.record_due then t.record_waits_since else t.due_at end as due_at,
           t.cancel_requested, t.lease_owner, t.claimed_at, t.action, t.attempt,
           case when t.state = 'CLAIMED' or s.seen is null then t.attempt else t.attempt + 1 end as number,
           s.seen, s.effect, cut(s.message_id, 1024) as message_id,
           case when s.seen = 'LEASE_EXPIRED' and c_observes and t.timed_out_attempt = t.attempt
             then kind_timeout_note(t.kind) else cut(s.detail, 8192) end as detail,
           s.late, cut(s.late_detail, 8192) as late_detail, s.ord, s.marked_at,
           r.next_state, r.next_uncertain, r.returns_try, r.writes_effect,
           k.publish_result and r.writes_effect and s.effect <> '' as publishes,
           case when r.fresh_tries then coalesce(t.max_attempts, k.max_attempts) end as fresh_tries,
           case
             when r.next_due = 'NEVER' then null
             when not c_observes then p_due
             -- a worker that releases a task may say when to retry it
             when r.next_due = 'NOW' then clock_timestamp() + interval '1 microsecond'
               * least(greatest(coalesce(s.retry_after, 0), 0), 604800000000)
             else greatest(
               -- Computed in seconds, because an interval would overflow before the cap is applied.
               -- The exponent counts used tries and not attempts: a released attempt does not
               -- count.
               clock_timestamp() + interval '1 second'
                 * least(extract(epoch from k.backoff_base)::double precision
                           * power(2, least(greatest(
                               coalesce(t.max_attempts, k.max_attempts) - t.tries_left - 1, 0), 60)),
                         extract(epoch from k.backoff_cap)::double precision)
                 * (1 + random() * k.backoff_jitter),
               clock_timestamp() + interval '1 microsecond'
                 * least(greatest(s.retry_after, 0), 604800000000),
               -- A query before the end of the settle time could miss an accepted call. If the
               -- worker was lost, its call ends at most one timeout after the lease.
               case when r.next_due = 'SETTLE' and t.action = 'SEND' then
                 case when s.seen = 'LEASE_EXPIRED' then t.lease_until + c.timeout
                      else clock_timestamp() end + c.settle
               end)
           end as next_due_at
    from seen s
      join lateral (select ctid as row_id, * from task where id = s.task offset 0) t on t.state < 'DONE'
      left join lateral (
        select max_attempts, backoff_base, backoff_cap, backoff_jitter, exhaustion, publish_result
        from kind where name = case when c_defined then t.kind end offset 0) k on true
      left join channel c on c.name = case when c_defined then t.channel end
      join rule r on r.key = rule_key(case when c_defined then c.contract else 'OPAQUE' end,
        coalesce(p_action, s.seen),
        -- If an action ends a call, the call may have been accepted.
        t.uncertain or not c_observes and t.action is not distinct from 'SEND',
        t.tries_left > 0, t.cancel_requested, case when c_defined then k.exhaustion else 'FAILED' end)
  ),
  moved as (
    update task t
    set state = r.next_state,
        due_at = r.next_due_at,
        attempt = r.number,
        tries_left = coalesce(r.fresh_tries, t.tries_left + r.returns_try::int),
        uncertain = r.next_uncertain,
        cancel_requested = t.cancel_requested or c_cancels,
        first_sent_at = case when r.next_uncertain then t.first_sent_at end,
        action = null, claimed_at = null, lease_owner = null, lease_until = null
    from ruled r
    where t.ctid = r.row_id
  ),
  attempts as (
    insert into attempt (task_id, number, worker, action, due_at, claimed_at, finished_at, outcome,
      detail, message_id, late_outcome, late_detail, late_at)
    select r.id, r.number, r.lease_owner, coalesce(r.action, 'NONE'), case when not c_cancels then r.due_at end,
           r.claimed_at, coalesce(r.marked_at, clock_timestamp()), r.seen, r.detail, r.message_id, r.late,
           r.late_detail, case when r.late is not null then clock_timestamp() end
    from ruled r where r.seen is not null or r.claimed_at is not null
  ),
  effects as (
    insert into effect (task_id, attempt, bytes)
    select r.id, r.number, coalesce(r.effect, '') from ruled r where r.writes_effect and r.marked_at is null
  ),
  deltas as (
    -- If a task is retried after a failed attempt, its delta frees no budget but counts the failure.
    insert into release_slip (tenant, state, tasks, bytes, kind, task_ids, failures, claims, lateness,
      max_lateness)
    select r.tenant, r.next_state, count(*) filter (where r.next_state >= 'DONE' and p_release),
           coalesce(sum(r.bytes) filter (where r.next_state >= 'DONE' and p_release), 0), r.kind,
           array_agg(r.id) filter (where r.next_state >= 'DONE'),
           count(*) filter (where is_failure(r.seen) or r.next_state = 'FAILED'),
           count(r.claimed_at), sum(r.claimed_at - r.due_at), max(r.claimed_at - r.due_at)
    from ruled r
    where r.next_state >= 'DONE' or is_failure(r.seen) and c_observes group by r.tenant, r.kind, r.next_state
  ),
  told as (
    insert into outbox (events)
    select string_agg(concat_ws(chr(10),
      case when p_action = 'REDRIVE' then
        outcome_line('redriven', r.id, i.namespace, i.event_id, r.tenant, r.kind, r.channel, r.number,
          r.seen, r.detail, false, null, i.traceparent) end,
      case
        when r.next_due_at is not null then hint_line(r.queue, r.id, r.tenant, r.slot, to_micros(r.next_due_at))
        when r.next_state <> 'SCHEDULED' then -- not a follower
          outcome_line(case when r.next_state = 'UNKNOWN' then 'parked'
                            else lower(r.next_state::text) end,
            r.id, i.namespace, i.event_id, r.tenant, r.kind, r.channel,
            case when p_action = 'QUARANTINE' then r.attempt else r.number end,
            case when not c_cancels then r.seen end, r.detail, r.cancel_requested and r.next_state = 'DONE',
            case when c_observes then (extract(epoch from r.claimed_at - r.due_at) * 1000)::bigint end,
            i.traceparent)
          || case when r.publishes then result_field(r.effect, i.traceparent) else '' end
      end), chr(10) order by r.ord)
    from ruled r, lateral (select namespace, event_id, traceparent from intent where id = r.intent_id offset 0) i
    -- Each result gets a row of its own, so that rows stay small.
    group by case when r.publishes then r.ord end
  )
  select r.id, r.next_state, r.next_due_at, r.tenant, r.slot
  from ruled r
  order by r.ord;

  get diagnostics v_changed = row_count;
  if v_changed <> cardinality(p_tasks) and not c_cancels then
    raise exception 'escapement: no rule for some of the observations % of the tasks %',
      coalesce(p_action, p_seen::text), p_tasks using errcode = 'ES001';
  end if;
  if p_seen && '{REJECTED, REFUSED, QUERY_NOT_FOUND, TTL_EXPIRED}' then
    perform note_failed_records(p_tasks);
  end if;
  if ends_are_awaited() then
    perform wake_waiters(p_tasks);
  end if;
  if exists (select from dispatch_limit where scope = 'tenant') then
    perform wake_lanes(array(select distinct t.tenant from task t where t.id = any(p_tasks)), true);
  end if;
end $$;
