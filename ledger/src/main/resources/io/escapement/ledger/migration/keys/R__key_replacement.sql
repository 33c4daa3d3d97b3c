-- A request with the key mode REPLACE is compared with its predecessor. That is the latest task of
-- its key and kind that was accepted in this mode and is not cancelled. If the request is older
-- than its predecessor, the request is cancelled. Otherwise the predecessor is cancelled, if it can
-- still be replaced. The type "rival" describes a predecessor.
--
-- A record for Kafka replaces its predecessor whatever its time, which is only a producer's timestamp;
-- cancel_overtaken() has the exceptions. The predecessor can be replaced until it is published. While
-- it is being sent or is in doubt, it counts as locked. If it fails, it remembers the replacement as a
-- cancellation.

-- Locks a task in order to replace it. Returns false if another transaction is changing it, and null
-- if it can't be replaced.
create or replace function escapement.lock_predecessor(p_task bigint) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return (
    -- The lock may find a later version of the row. A claim would have changed its attempt.
    select (t.record_due is null or is_replaceable(t) or t.state = 'FAILED') and exists (
      select from task l where l.id = t.id and l.attempt = t.attempt and (l.state < 'DONE' or l.state = t.state)
      for update skip locked)
    from task t where t.id = p_task
      and (is_replaceable(t) or t.record_due is not null and (t.state < 'DONE' or t.state = 'FAILED')));
end $$;

-- Whether a failed task was cancelled, or a record was replaced.
create or replace function escapement.is_withdrawn(p_task bigint) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (select cancel_requested or record_due is not null and exists (select from key_slip where replaced = p_task)
          from task where id = p_task);
end $$;

-- The latest tasks of a key and kind that are not cancelled. The first row is the predecessor of a
-- new request.
create or replace function escapement.key_predecessors(p_key uuid, p_kind text)
returns table (t escapement.task, waits_since timestamptz)
language sql stable
begin atomic
  select x.t, k.waits_since
  from ((select task_id, waits_since from escapement.keyed_task
         where key_hash = p_key and kind = p_kind
           and position >= greatest((select h.position from escapement.head_of(p_key) h), 0)
         order by position desc)
        union all
        -- A former head; see advance_heads().
        (select task_id, waits_since from escapement.keyed_task
         where key_hash = p_key and kind = p_kind and position < 0 order by position limit 1)) k
    cross join lateral (select t from escapement.task t where t.id = k.task_id offset 0) x
  where (x.t).state <> 'CANCELLED' and not escapement.is_replaced(x.t);
end;

-- The stored predecessor of a request, locked if possible; null if there is none. Its waits_since
-- is null if it must not be replaced. That also holds for the first waiting task once it is due and
-- past its longest wait. Each replacement goes to the end of the key and the queue, so otherwise a
-- busy key would never run.
create or replace function escapement.find_predecessor(p_key uuid, p_kind text) returns escapement.rival
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return (
    select (i.id, (r.t).id, to_micros(i.issued_at),
            case when l.locked is not null then to_micros(r.waits_since) end,
            case when l.locked and (r.t).state <> 'FAILED' then (r.t).bytes end)::rival
    from (select * from key_predecessors(p_key, p_kind) limit 1) r
      cross join lateral (select id, issued_at from intent where id = (r.t).intent_id offset 0) i
      cross join lateral (
        select case when r.waits_since + (select max_wait from kind where name = p_kind) <= now()
                     and (r.t).state = 'SCHEDULED'
                     and coalesce((r.t).due_at, withheld_due((r.t).id)) <= now()
                     and (select is_replaceable(e.t) from key_predecessors(p_key, p_kind) e
                          offset 1 limit 1) is not true
                    then null else lock_predecessor((r.t).id) end) l(locked)); -- volatile, so tried once
end $$;

-- Compares the request r with its predecessors. Returns the verdict v with the survivors, and with
-- the net charge to the budget. A predecessor that another transaction has locked frees no budget,
-- because that transaction may be claiming it.
create or replace function escapement.compare_with_predecessors(r escapement.request,
  v escapement.verdict) returns escapement.verdict
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_bytes constant int := case when r.cancelled is not true then octet_length(r.value) end;
  v_predecessor rival;
  v_loses boolean;
  v_freed int;
begin
  for n in 1 .. cardinality(v.rivals) loop
    v_predecessor := v.rivals[n];
    if v_predecessor.intent = v.intent then -- a retry does not replace its own failed task
      v_predecessor.waits_since := null;
    end if;
    v_loses := v_predecessor.intent <> v.intent
      and (v_predecessor.issued > r.issued and (v.record_due is null or v.yields is true and v_predecessor.task is null)
           or r.retry_of is not null and v_predecessor.issued is not null);
    if v_loses and r.committed and r.retry_of is null and v_predecessor.waits_since is null then
      -- The predecessor may have started before this commit. A request with the same data can't be
      -- stale.
      v_loses := (select not same_data(content_type, value, r.content_type, r.value)
                  from intent where id = v_predecessor.intent);
    end if;
    v_freed := case when v_loses then c_bytes else v_predecessor.bytes end;
    v.survivors[n] := case
      when v_loses or r.cancelled and v_predecessor.waits_since is null then v_predecessor
      when r.cancelled then (v.intent, null, null, null, null)::rival
      else (v.intent, null, r.issued, coalesce(v_predecessor.waits_since, r.issued), c_bytes)::rival end;
    v.rivals[n] := case when v_loses or v_predecessor.waits_since is not null then v_predecessor end;
    if v_freed is not null then
      v.added_tasks := v.added_tasks - 1;
      v.added_bytes := v.added_bytes - v_freed;
    end if;
  end loop;
  return v;
end $$;

-- The detail of the outcome of a task that a request has replaced.
create or replace function escapement.replaced_by(p_intent bigint) returns text
language sql stable
return 'replaced by '
  || coalesce((select namespace || '|' || event_id from escapement.intent where id = p_intent), 'a later request');
