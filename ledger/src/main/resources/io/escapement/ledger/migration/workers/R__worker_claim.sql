-- What worker_fetch() does around internal_claim(). It touches only the worker's own kinds, because its
-- transaction may stay open.

-- Finalizes the marks that workers of a queue have made in open_xacts, or from next_xact on. Without
-- these, it examines all claimed tasks. Returns them for the next call, and whether it has found a mark.
-- It uses the planner settings of its caller.
create or replace function escapement.finalize_worker_marks(p_queue text, p_kinds text[],
  inout open_xacts bigint[], inout next_xact bigint, out busy boolean)
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_limit constant int := 2000;
  c_now constant pg_snapshot := pg_current_snapshot();
  c_next constant bigint := pg_snapshot_xmax(c_now)::text;
  c_own constant bigint := pg_current_xact_id_if_assigned()::text;
  v_marked bigint[];
  v_granted bigint[];
  v_locked bigint[];
begin
  if next_xact is null then
    v_marked := array(
      select id from task t where queue = p_queue and state = 'CLAIMED' and lease_until < unfinalized_lease()
        and (kind = any(p_kinds)) is not false and exists (select from effect where task_id = t.id offset 0)
      limit c_limit);
  else
    v_marked := array(
      select e.task_id
      from (select x, x from unnest(open_xacts) x union all select next_xact, greatest(c_next, c_own)) r(first, last),
        lateral (select task_id from effect where queue = p_queue and xact between r.first and r.last offset 0) e
      where (select lease_until < unfinalized_lease() and (kind = any(p_kinds)) is not false
             from task where id = e.task_id)
      limit c_limit);
  end if;
  busy := v_marked <> '{}';
  if busy then
    v_granted := array_remove(granted_tasks(v_marked), null);
    v_locked := fitting_marks(array(
      select id from task where id = any(v_granted) and lease_until is not null for update skip locked));
    perform transition_each(v_locked, null);
  end if;
  if not busy or cardinality(v_marked) < c_limit and cardinality(v_locked) = cardinality(v_granted) then
    next_xact := c_next;
    open_xacts := array(select pg_snapshot_xip(c_now)::text::bigint union select c_own where c_own < c_next);
  end if;
end $$;

-- The first time from p_from on at which a lease or a waiting task of some kinds has expired. It uses the
-- planner settings of its caller.
create or replace function escapement.first_expiry(p_queue text, p_kinds text[], p_from timestamptz)
returns timestamptz
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return least(
    (select lease_until from task
     where queue = p_queue and state = 'CLAIMED' and lease_until between p_from and now()
       and (kind = any(p_kinds)) is not false order by lease_until limit 1),
    (select expires_at from task
     where queue = p_queue and state in ('SCHEDULED', 'UNKNOWN') and due_at is not null and expires_at >= p_from
       and has_expired(expires_at, uncertain, record_due, now()) and (kind = any(p_kinds)) is not false
     order by expires_at limit 1));
end $$;

-- The part of worker_fetch() that finalizes marks, ends what has expired, advances keys, and claims.
-- Workers with the same login, queue and kinds share a cursor, so their names don't matter.
--
-- If tasks wait for a limit, the setting escapement.limit_wait has the milliseconds until it may have room.
--
-- With p_requests, the claim admits requests first, and so locks the budgets. Then it only claims from
-- their tasks and the cursor's lanes, and leaves the rest to the next fetch.
drop function if exists escapement.internal_worker_tasks(text, text, int, text[]);
create or replace function escapement.internal_worker_tasks(p_worker text, p_queue text, p_limit int,
  p_kinds text[], p_requests bigint default null) returns setof escapement.worker_task
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set enable_bitmapscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_most_expired constant int := 1000;
  c_least_wait constant int := 10;
  c_workers constant uuid := worker_id(p_kinds::text, p_queue);
  c_channels constant text[] := local_channels();
  c_last constant worker_cursor := (
    select w from (select * from worker_cursor where workers = c_workers order by id desc limit 1) w
    -- A restore changes transaction ids.
    where server_start = pg_postmaster_start_time());
  v_rewinds boolean;
  v_kinds text[] := p_kinds;
  v_read bigint;
  v_cursor claim_cursor;
  v_marks record;
  v_expired timestamptz;
  v_started bigint[] := '{}';
  v_leased bigint[] := '{}';
  v_wait bigint;
  v_nothing text;
  r record;
begin
  if (p_limit between 0 and 1000) is not true then
    perform raise_fault(null, 'worker_fetch: the limit is from 0 to 1000');
  end if;
  -- Sending a large result to a frozen worker would block before the commit, and keep its tasks
  -- locked.
  if current_setting('tcp_user_timeout') = '0' and version() like '%-linux%' then
    v_nothing := set_config('tcp_user_timeout', '30s', true);
  end if;

  if p_requests is null then
    v_read := entries_read();
    v_rewinds := may_rewind(c_last.cursor, clock_timestamp());
    v_marks := finalize_worker_marks(p_queue, p_kinds, c_last.open_xacts, c_last.next_xact);
    -- The next fetch reads from the same time on, because this one may skip locked tasks.
    v_expired := first_expiry(p_queue, p_kinds, case when v_rewinds then '-infinity' else c_last.expired_until end);
    if v_expired is not null and is_restricted('claim') then
      v_kinds := kinds_with_right('claim', coalesce(p_kinds, array(select distinct kind from route where queue = p_queue)));
      v_expired := first_expiry(p_queue, v_kinds, v_expired);
    end if;
    if v_expired is not null then
      perform internal_reclaim(p_queue, null, v_kinds, c_most_expired, v_expired, v_expired);
    end if;
    v_started := array(
      select id from unnest((take_key_events(greatest(p_limit, 100), p_queue, p_kinds, c_channels)).started));
    v_read := entries_read() - v_read;
  end if;

  for r in
    select (concat_ws(':', 'escapement', l.task_id, l.attempt, to_micros(l.claimed_at)), l.kind,
            l.namespace, l.event_id, l.tenant, l.subject,
            case when is_json_event(l.content_type) then event_data(l.content_type, l.value) else l.value end,
            l.attempt, l.tries_left, l.due_at, l.idempotency_key, l.traceparent, l.baggage,
            l.lease_micros / 1e6::double precision,
            (select date_part('epoch', k.timeout) from kind k where k.name = l.kind))::worker_task as task,
           l.task_id, (c.progress).cursor, (c.backlog).wait_micros
    from internal_claim(p_worker, p_worker, p_queue, p_kinds, c_channels, '{}',
        (p_limit, null, null, null, null, null, null, null)::claim_room, c_last.cursor, p_requests is null,
        v_started, p_worker => true, p_requests => p_requests) c,
      lateral (select (c.leased).*) l
    where l.task_id is not null or (c.progress).read_until is not null or (c.backlog).limit_scope is not null
  loop
    if r.wait_micros is not null then
      v_wait := least(v_wait, greatest(r.wait_micros / 1000 + 1, c_least_wait));
      v_nothing := set_config('escapement.limit_wait', v_wait::text, true);
    elsif r.task_id is null then
      v_cursor := r.cursor;
    else
      return next r.task;
      v_leased := v_leased || r.task_id;
    end if;
  end loop;
  if v_leased <> '{}' and exists (select from dispatch_limit) then
    perform limit_open_claim(v_leased, exists (
      select from task_limits(array(select t from task t where id = any(v_leased)))));
  end if;

  if p_requests is not null then
    return;
  end if;
  v_cursor.rewind_at := postponed_rewind(v_cursor, v_read, 0);
  -- While nothing happens, fetches write only now and then.
  if v_rewinds and may_rewind(v_cursor, clock_timestamp())
     and v_leased = '{}' and not v_marks.busy and not v_cursor.stored
     and v_cursor.lanes = '{}' and (c_last.cursor).lanes = '{}' and v_cursor.walked_to is null
     and not v_cursor.behind and c_last.stored_at > clock_timestamp() - interval '2 seconds' then
    return;
  end if;
  insert into worker_cursor (workers, cursor, open_xacts, next_xact, expired_until)
  values (c_workers, v_cursor, v_marks.open_xacts, v_marks.next_xact, coalesce(v_expired, now()));
  delete from worker_cursor where ctid = any(array(
    select ctid from worker_cursor
    where workers = c_workers and id between case when v_rewinds then 0 else c_last.id end and c_last.id
      and current_setting('transaction_isolation') = 'read committed' -- otherwise the lock can fail
    for update skip locked));
end $$;
grant execute on function escapement.internal_worker_tasks to escapement_dispatcher;
