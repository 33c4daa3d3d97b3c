-- The lease of a claimed task, with the columns of the type task_lease. It is inlined. During an
-- upgrade, the type can have more columns. "return query" would then fail, so callers use a loop.
-- p_timeout is the channel's, or the kind's if the channel is transactional.
drop function if exists escapement.lease_of;
create or replace function escapement.lease_of(t escapement.task, p_routing text, p_timeout interval)
returns table (task_id bigint, attempt int, tenant text, kind text, channel text, slot int,
  action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text, value bytea,
  accepted_at timestamptz, traceparent text, baggage text)
language sql stable
begin atomic
  select t.id, t.attempt, t.tenant, t.kind, t.channel, t.slot::int, t.action, t.uncertain,
         case when p_routing = 'PREFERENCE'
           then (escapement.preference_of(i.id, t.channel)).address
           when t.record_due is not null
           then escapement.record_address(t.id, t.action, t.record_key, t.record_due) end,
         (date_part('epoch', t.lease_until - t.claimed_at) * 1000000)::bigint,
         (date_part('epoch', p_timeout) * 1000000)::bigint, t.due_at, t.claimed_at, t.tries_left,
         -- Subqueries run once. A join with the ledger's row could be repeated for each task.
         case when i.retry_key is not null then i.retry_key
           when t.id <= (select last_format1_task from escapement.ledger)
           then (select id from escapement.ledger) || '-' || t.id
           else escapement.idempotency_key((select id from escapement.ledger), i.namespace,
             i.event_id, i.issued_at, t.channel)
         end,
         i.namespace, i.event_id, i.subject, i.content_type, i.value, i.accepted_at, i.traceparent,
         i.baggage
  from escapement.intent i where i.id = t.intent_id offset 0; -- a look-up, never a join
end;

-- A worker that hangs before its commit must not keep a limit locked after its leases have ended.
-- So a transaction that has taken a permit may be idle only for its longest lease. A transaction
-- that has claimed an external call is exempt, because a rollback would erase the only record of
-- that call.
create or replace function escapement.limit_open_claim(p_tasks bigint[], p_limited boolean) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_setting constant text := 'idle_in_transaction_session_timeout';
  c_exempt constant interval := '1 year';
  -- The longest lease so far, and the session's own idle timeout, which is saved at the first permit.
  v_kept interval[] := nullif(current_setting('escapement.open_claim', true), '');
begin
  select array[greatest(v_kept[1], max(case when action <> 'RUN' then c_exempt else lease_until - claimed_at end)),
               coalesce(v_kept[2], case when p_limited then current_setting(c_setting)::interval end)]
  into v_kept from task where id = any(p_tasks);
  perform set_config('escapement.open_claim', v_kept::text, true);
  perform set_config(c_setting, coalesce(extract(epoch from idle), 0) || 's', true)
  from least(nullif(v_kept[1], c_exempt), nullif(v_kept[2], '0')) idle where v_kept[2] is not null;
end $$;

-- Leases tasks that the login may claim; no other function does. Each existing task gets a row with
-- either its lease or one of these reasons:
--   NOT_DUE        due_at says when the task is due, or when to ask again if a cancellation or
--                  another command for it is stored and not executed yet
--   PAUSED
--   LIMITED        the limit of its kind, channel or tenant (limit_scope) has no room or is locked;
--                  ask again in retry_micros
--   SETTLED        the claim ended or parked the task itself: it had expired, the recipient has
--                  switched the channel off, or the provider may have forgotten the idempotency key.
--                  Or it deferred a record of a refused topic
--   SUSPECT        it has lost more than p_max_lost leases in a row. It can lose spare_tries more
--                  without being given up or parked
--   NOT_CLAIMABLE  locked, claimed, parked, quarantined, ended, or of another kind or channel
--
-- p_waiter names the caller in all its calls, so that limits can keep a permit for it. Limits serve
-- p_tasks in order. With p_limit, at most that many tasks are leased or settled, and the other tasks
-- may get no row. A p_worker, or a caller without p_waiter, may keep its transaction open.
create or replace function escapement.lease_tasks(p_owner text, p_waiter text, p_tasks bigint[],
  p_kinds text[], p_channels text[], p_pauses escapement.scope_names, p_max_lost int, p_limit int,
  p_worker boolean default false, p_waits escapement.limit_waiter[] default null)
returns table (leased escapement.task_lease, refused escapement.claim_refusal)
language plpgsql set search_path = escapement, pg_temp
  -- its callers have the other settings; see docs/decisions/0010
  set enable_bitmapscan = on set enable_sort = on
as $$
declare
  c_commanded constant bigint[] := commanded(p_tasks);
  v_allowed bigint[];
  v_taken_at timestamptz;
  v_limited claim_refusal[];
  v_leased int := 0;
  v_ending bigint[];
  v_seen text[];
  v_records bigint[];
begin
  if p_owner is null or octet_length(p_owner) not between 1 and 512 then
    raise exception 'escapement: a lease owner has 1 to 512 bytes' using errcode = 'ES002';
  end if;
  if c_commanded <> '{}' then
    p_tasks := array(select u.id from unnest(p_tasks) u(id) where u.id <> all(c_commanded));
  end if;

  perform announce('claim'); -- see with_earlier_claims()
  if current_setting('transaction_isolation') <> 'read committed' then
    perform require_current_limits();
  end if;
  v_allowed := p_tasks;
  if p_limit is not null or exists (select from dispatch_limit) then
    select * into p_tasks, v_allowed, v_taken_at, v_limited
    from acquire_permits(p_tasks, p_kinds, p_channels, p_pauses, p_max_lost, cut(p_waiter, 512), p_limit,
      p_worker or p_waiter is null, p_waits);
    foreach refused in array coalesce(v_limited, '{}') loop
      return next;
    end loop;
    if p_tasks = '{}' and c_commanded = '{}' then
      return;
    end if;
  end if;

  refused := null;
  for leased in
    with due as (
      select t.ctid as row_id, coalesce(v_taken_at, clock_timestamp()) as at, k.lease, k.routing,
             coalesce(c.timeout, k.timeout) as timeout,
             case when t.uncertain then t.first_sent_at + c.key_retention end as key_until,
             case when c.contract = 'TRANSACTIONAL' then 'RUN'::task_action
                  when c.contract = 'QUERYABLE' and t.uncertain then 'QUERY'
                  else 'SEND' end as action
      from task t join channel c on c.name = t.channel, lateral (select * from kind where name = t.kind offset 0) k,
        task_obstacle(t, k, c, p_kinds, p_channels, p_pauses, p_max_lost, now()) o
      where t.id = any(v_allowed) and o.obstacle is null
      order by t.id for update of t skip locked
    ),
    moved as (
      update task t
      set state = 'CLAIMED', attempt = t.attempt + 1, tries_left = t.tries_left - 1,
          action = d.action, claimed_at = d.at, lease_owner = p_owner,
          first_sent_at = case when d.action <> 'RUN' then coalesce(t.first_sent_at, d.at) end,
          -- A worker starts only calls that end within its lease. So no call starts after the
          -- idempotency key has expired.
          lease_until = least(d.at + d.lease, d.key_until)
      -- A task that has changed since this statement began is skipped, like a locked one.
      from due d where t.ctid = d.row_id
      returning t, d.routing, d.timeout
    )
    -- The sort makes all updates finish before the first look-up. That is faster than alternating
    -- them.
    select l.*
    from (select * from moved order by (t).due_at, (t).id) m,
      lease_of(m.t, m.routing, m.timeout) l
  loop
    return next;
    v_leased := v_leased + 1;
  end loop;
  if v_leased = cardinality(p_tasks) + cardinality(c_commanded) then
    return;
  end if;

  leased := null;
  for refused in
    select t.id, case when t.id = any(c_commanded) and t.state <= 'UNKNOWN' and t.due_at is not null then 'NOT_DUE'
                      else coalesce(o.obstacle, 'NOT_CLAIMABLE') end, t.state, t.tenant, t.kind, t.channel, t.slot,
           greatest(t.due_at, case when t.id = any(c_commanded) then now() + interval '250 milliseconds' end),
           case when o.obstacle = 'SUSPECT' then lost_leases(t.id) end,
           -- A lost OPAQUE call is parked. A lost QUERYABLE one needs a try for its query too.
           case when o.obstacle = 'SUSPECT' then case c.contract
             when 'OPAQUE' then 0 when 'QUERYABLE' then (t.tries_left - 1) / 2 else t.tries_left - 1 end end
    from task t left join lateral (select * from kind where name = t.kind offset 0) k on true
      left join channel c on c.name = t.channel,
      lateral (select * from task_obstacle(t, k, c, p_kinds, p_channels, p_pauses, p_max_lost, now()) offset 0) o
    where t.id = any(p_tasks || c_commanded) and t.lease_owner is distinct from p_owner
    order by t.id
  loop
    if refused.reason = 'RECORD_WAITS' then
      v_records := v_records || refused.task_id;
      continue;
    elsif is_final_obstacle(refused.reason) then
      -- The obstacle holds for the task as long as its state and due time are the same.
      perform from task where id = refused.task_id and state = refused.state and due_at = refused.due_at
      for update skip locked;
      if found then
        v_ending := v_ending || refused.task_id;
        v_seen := v_seen || refused.reason;
        continue;
      end if;
      refused.reason := 'NOT_CLAIMABLE';
    end if;
    return next;
  end loop;
  if v_records is not null then
    for refused in select * from put_off_records(v_records) loop
      return next;
    end loop;
  end if;
  if v_ending is not null then
    for refused in
      select s.task_id, 'SETTLED', s.state, s.tenant, t.kind, t.channel, s.slot, s.due_at
      from transition(v_ending, v_seen) s, lateral (select * from task where id = s.task_id offset 0) t
    loop
      return next;
    end loop;
  end if;
end $$;

-- Claims tasks by id, as lease_tasks() does. A dispatcher claims its suspects in this way. A task that
-- the login may not claim gets no row.
create or replace function escapement.internal_claim_tasks(p_owner text, p_waiter text, p_tasks bigint[],
  p_kinds text[], p_channels text[], p_max_lost int, p_limit int default null)
returns table (leased escapement.task_lease, refused escapement.claim_refusal)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
begin
  return query select l.* from current_pauses() p,
    lease_tasks(p_owner, p_waiter, granted_tasks(p_tasks), p_kinds, p_channels, p, p_max_lost, p_limit) l;
end $$;
grant execute on function escapement.internal_claim_tasks to escapement_dispatcher;
