-- For each of some distinct keys whose head has ended, makes the first follower the head. The new
-- head gets its due time and a hint, unless it is quarantined or deferred. Also updates
-- next_due_at. Returns the tasks that got a due time, and the keys that were skipped because of a
-- lock.
--
-- Runs with the planner settings of its caller.
create or replace function escapement.advance_heads(p_keys uuid[], out started escapement.task[],
  out busy uuid[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_heads bigint[];
  v_ended bigint[];
  v_successors bigint[];
begin
  with current as materialized (
    select k.hash, h.task_id as head, h.next_due_at is distinct from f.due_at as outdated,
           case when f.task_id is not null and not exists (
             select from task t where t.id = h.task_id and t.state < 'DONE' offset 0)
           then f.task_id end as successor
    from unnest(p_keys) k(hash)
      left join lateral head_of(k.hash) h on true
      left join lateral first_follower(k.hash, h.position) f on true
  ),
  changing as materialized (
    select *,
           (head is null
             or exists (select from keyed_task where task_id = head for update skip locked))
           and (successor is null
             or exists (select from task where id = successor for update skip locked)) as locked
    from current where successor is not null or outdated
  )
  select array_agg(hash) filter (where not locked),
         array_agg(coalesce(successor, head)) filter (where locked),
         array_agg(head) filter (where locked and successor is not null),
         array_agg(successor) filter (where locked and successor is not null)
    into busy, v_heads, v_ended, v_successors
  from changing;

  -- These are new statements, so they see what was committed before the locks. If a successor was
  -- cancelled meanwhile, the cancellation has inserted a key event.
  if v_successors is not null then
    -- A head that can be a predecessor keeps its row, with a negative position, until retention
    -- deletes its task.
    with kept as (
      update keyed_task k set position = -abs(position), next_due_at = null
      where task_id = any(v_ended) and waits_since is not null
        and (select t.state from task t where t.id = k.task_id) <> 'CANCELLED'
      returning task_id
    )
    delete from keyed_task where task_id = any(v_ended) and task_id not in (select * from kept);
    with due as (
      update task t
      -- Never in the past, because horizon() may not read that far back. due_micros() explains the
      -- exception.
      set due_at = greatest((select k.due_at from keyed_task k where k.task_id = t.id),
        case when t.schedule is null or (select accepted_at from intent where id = t.intent_id) < now()
          then now() end)
      where t.id = any(v_successors) and t.state <= 'SCHEDULED' and t.due_at is null
        and not exists (select from deferred d where d.task_id = t.id offset 0)
      returning t as task, task_hint(t) as hint
    ),
    key_events as ( -- a quarantined head may have a replacement
      insert into key_slip (key_hash)
      select key_hash from task where id = any(v_successors) and state > 'CLAIMED'
    ),
    told as (
      insert into outbox (events) select string_agg(hint, chr(10)) from due having count(*) > 0
    )
    select array_agg(task) into started from due;
  end if;
  if v_heads is not null then
    update keyed_task k
    set due_at = null, head_since = coalesce(k.head_since, now()),
        next_due_at = (select f.due_at from first_follower(k.key_hash, k.position) f)
    where k.task_id = any(v_heads);
  end if;
end $$;

-- Finishes the replacements that some key events name. Also replaces the quarantined head of each
-- of their keys if a newer task exists. Inserts a new event for each task that is locked, and
-- returns their number.
drop function if exists escapement.finish_replacements;
create or replace function escapement.finish_replacements(p_events escapement.key_slip[]) returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_tasks bigint[];
  v_by text[];
  v_put_back int;
begin
  with tried as materialized (
    select s.*, lock_predecessor(s.replaced) as locked
    from (select distinct on (replaced) * from (
            select key_hash, replaced, replaced_by from unnest(p_events) where replaced is not null
            union all
            select h.key_hash, h.task_id, (r.t).intent_id
            from unnest(p_events) s, head_of(s.key_hash) h,
              lateral (select t from key_predecessors(h.key_hash, h.kind) limit 1) r
            where h.kind is not null and (select state from task where id = h.task_id) = 'QUARANTINED'
              and (r.t).id <> h.task_id and (r.t).state < 'DONE') u) s
  ),
  put_back as (
    insert into key_slip (key_hash, replaced, replaced_by)
    select key_hash, replaced, replaced_by from tried where not locked
  )
  select array_agg(replaced) filter (where locked),
         array_agg(replaced_by(replaced_by)) filter (where locked), count(*) filter (where not locked)
    into v_tasks, v_by, v_put_back
  from tried;
  if v_tasks is not null then
    perform cancel_locked(v_tasks, v_by, 'REPLACED');
    update task set cancel_requested = true where id = any(v_tasks) and state = 'FAILED';
    delete from failed_record where task_id = any(v_tasks);
  end if;
  return v_put_back;
end $$;

-- The latest cursor. Cursors from before the server's start are ignored, because a restore changes
-- transaction ids.
create or replace view escapement.latest_key_cursor as
  select * from (select * from escapement.key_cursor order by id desc limit 1) c
  where server_start = pg_postmaster_start_time();

-- The key events of the transactions up to p_until, in their order. It searches only the ranges
-- that the cursor names, because an old snapshot keeps the index entries of deleted events.
create or replace function escapement.pending_key_events(p_until bigint default 9223372036854775807)
returns table (row_id tid, xact bigint, key_hash uuid, at timestamptz)
language sql stable
begin atomic
  select s.*
  from (select x, x from escapement.latest_key_cursor, unnest(open) x where x <= p_until
        union all
        select coalesce((select first_xact from escapement.latest_key_cursor), 0), p_until
       ) r(first, last)
    cross join lateral (select ctid, xact, key_hash, at from escapement.key_slip
                        where xact between r.first and r.last order by xact) s;
end;

-- Takes the oldest key events, at most p_limit, and lets the next tasks of their keys start. It
-- waits for no lock: the event of a locked task is inserted again, behind all others.
--
-- With p_queue, it takes only the events of keys whose next task this worker can claim, because a
-- worker may keep its transaction open.
create or replace function escapement.take_key_events(p_limit int, p_queue text default null,
  p_kinds text[] default null, p_channels text[] default null, out taken int, out put_back int,
  out started escapement.task[])
language plpgsql set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  v_row_ids tid[];
  v_events key_slip[];
  v_last bigint;
  v_advanced record;
begin
  v_row_ids := array(
    select l.ctid from pending_key_events() s cross join lateral (
      select ctid from key_slip
      where ctid = s.row_id and (p_queue is null or (
        select t.queue = p_queue and may_use_kind('claim', t.kind)
               and serves(t.kind, t.channel, p_kinds, p_channels, t.channel = any(local_channels()))
        from task t where t.id = coalesce((
          select task_id from first_follower(s.key_hash, (select position from head_of(s.key_hash)))),
          (select task_id from head_of(s.key_hash)))) is not false)
      for update skip locked) l
    limit p_limit);
  taken := cardinality(v_row_ids);
  put_back := 0;
  if taken > 0 then
    with gone as (delete from key_slip s where ctid = any(v_row_ids) returning s)
    select array_agg(s), max((s).xact) filter (where taken = p_limit) into v_events, v_last from gone;
    put_back := finish_replacements(v_events);
    v_advanced := advance_heads(array(select distinct key_hash from unnest(v_events)));
    started := v_advanced.started;
    if v_advanced.busy is not null then
      insert into key_slip (key_hash) select unnest(v_advanced.busy);
      put_back := put_back + cardinality(v_advanced.busy);
    end if;
  elsif (select idle from latest_key_cursor) is not false then
    return;
  end if;
  -- One snapshot must say both which events are left and which transactions can still add some.
  insert into key_cursor (first_xact, open, idle)
  select first, array(
           select x from (select pg_snapshot_xip(pg_current_snapshot())::text::bigint
                          union select pg_current_xact_id()::text::bigint
                          union select xact from pending_key_events(first - 1)) o(x)
           where x < first order by x), taken = 0
  from least(v_last, pg_snapshot_xmax(pg_current_snapshot())::text::bigint) first;
end $$;

-- take_key_events() for all keys. p_within is deprecated and has no effect.
--
-- The first row has no task. Its "more" says whether to call again at once, and its due_at is set
-- if an event was put back. The other rows are the tasks that got a due time, if the login may
-- claim them.
create or replace function escapement.advance_keys(p_limit int, p_within interval default null)
returns table (task_id bigint, queue text, tenant text, slot int, due_at timestamptz, more boolean)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_events record;
begin
  perform raise_fault('advance_keys', concat('the limit is from 1 to 10000, not ', p_limit))
  where (p_limit between 1 and 10000) is not true;
  v_events := take_key_events(p_limit);
  more := v_events.taken = p_limit and v_events.put_back < p_limit;
  due_at := case when v_events.put_back > 0 then now() end;
  return next;
  if v_events.started is not null then
    return query
      select t.id, t.queue, t.tenant, t.slot::int, t.due_at, null::boolean from unnest(v_events.started) t
      where t.kind = any((select kinds_with_right('claim', array_agg(distinct kind))
                          from unnest(v_events.started))::text[]);
  end if;
end $$;
grant execute on function escapement.advance_keys to escapement_ingest, escapement_dispatcher;
