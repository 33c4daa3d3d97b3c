-- For each of some distinct keys whose head has ended, makes the first follower the head. That gets
-- its due time and a hint, unless it is quarantined or deferred. Also keeps next_due_at up to date.
-- Answers with the tasks that got a due time, and with the keys that it has skipped because of a lock.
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

  -- New statements, which see what was committed before the locks. If a successor was cancelled
  -- meanwhile, that has left a slip.
  if v_successors is not null then
    delete from keyed_task where task_id = any(v_ended);
    with due as (
      update task t
      -- Not in the past, which horizon() may have left behind.
      set due_at = greatest((select k.due_at from keyed_task k where k.task_id = t.id), now())
      where t.id = any(v_successors) and t.state <= 'SCHEDULED' and t.due_at is null
        and not exists (select from deferred d where d.task_id = t.id offset 0)
      returning t as task, hint_line(t.queue, t.id, t.tenant, t.slot, to_micros(t.due_at)) as hint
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
revoke all on function escapement.advance_heads from public;

-- Finishes the replacements in some slips, unless their tasks were claimed meanwhile. Puts back the
-- slips of those that are still locked, and answers how many.
create or replace function escapement.finish_replacements(p_slips escapement.key_slip[]) returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_tasks bigint[];
  v_by bigint[];
  v_put_back int;
begin
  with tried as materialized (
    select s.*, lock_rival(s.replaced) as locked
    from (select distinct on (replaced) * from unnest(p_slips) where replaced is not null
          order by replaced, at) s
  ),
  put_back as (
    insert into key_slip (key_hash, replaced, replaced_by)
    select key_hash, replaced, replaced_by from tried where not locked
  )
  select array_agg(replaced) filter (where locked), array_agg(replaced_by) filter (where locked),
         count(*) filter (where not locked)
    into v_tasks, v_by, v_put_back
  from tried;
  if v_tasks is not null then
    perform cancel_replaced(v_tasks, v_by, true);
  end if;
  return v_put_back;
end $$;
revoke all on function escapement.finish_replacements from public;

-- Takes the oldest slips, at most p_limit, and lets the next tasks of their keys start. Waits for no
-- lock: the slip of a locked task is put back, behind all others.
--
-- The first row has no task. Its "more" says whether to call again at once, and its due_at is set if a
-- slip was put back. The others are the tasks that got a due time, if the login may claim them.
--
-- p_within: only slips that are at most so old. This saves frequent callers the way past the index
-- entries of deleted slips. Somebody must call without it too.
create or replace function escapement.advance_keys(p_limit int, p_within interval default null)
returns table (task_id bigint, queue text, tenant text, slot int, due_at timestamptz, more boolean)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off
  set enable_mergejoin = off set jit = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_from constant timestamptz := coalesce(clock_timestamp() - p_within, '-infinity');
  v_places tid[];
  v_slips key_slip[];
  v_keys uuid[];
  v_replaces boolean;
  v_put_back int := 0;
  v_advanced record;
  v_granted text[];
begin
  if (p_limit between 1 and 10000) is not true then
    raise exception 'advance_keys: the limit is from 1 to 10000, not %', p_limit
      using errcode = '22023';
  end if;
  v_places := array(
    select ctid from key_slip where at >= c_from order by at limit p_limit for update skip locked);
  if cardinality(v_places) = 0 then
    more := false;
    return next;
    return;
  end if;
  with taken as (delete from key_slip s where ctid = any(v_places) returning s, key_hash, replaced)
  select array_agg(s), array_agg(distinct key_hash), count(replaced) > 0
    into v_slips, v_keys, v_replaces
  from taken;
  if v_replaces then
    v_put_back := finish_replacements(v_slips);
  end if;
  v_advanced := advance_heads(v_keys);
  if v_advanced.busy is not null then
    insert into key_slip (key_hash) select unnest(v_advanced.busy);
    v_put_back := v_put_back + cardinality(v_advanced.busy);
  end if;

  more := cardinality(v_slips) = p_limit and v_put_back < p_limit;
  due_at := case when v_put_back > 0 then now() end;
  return next;
  if v_advanced.started is not null then
    v_granted := kinds_with_right('claim');
    return query
      select t.id, t.queue, t.tenant, t.slot::int, t.due_at, null::boolean
      from unnest(v_advanced.started) t where v_granted is null or t.kind = any(v_granted);
  end if;
end $$;
revoke all on function escapement.advance_keys from public;
grant execute on function escapement.advance_keys to escapement_ingest, escapement_dispatcher;
