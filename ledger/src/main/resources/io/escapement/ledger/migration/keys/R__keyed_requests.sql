-- The steps of the general path of admission for requests with keys. The caller has locked the budgets,
-- so no other admission appends to a key meanwhile.
--
-- Functions that look up a key's head switch off bitmap scans, which admit_general() allows. An index
-- scan stops at the head. A bitmap scan reads all of the key's dead rows too, and those pile up while a
-- long transaction holds back vacuum.

-- Adds what fit_requests() needs to the verdicts of undecided requests with keys. The first request
-- of each key and replacing kind gets the stored predecessors.
create or replace function escapement.look_up_keys(p_requests escapement.request[],
  p_verdicts escapement.verdict[]) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
as $$
declare
  v verdict;
  f record;
begin
  for f in
    select u.ord, u.kind, k.routing, min(u.ord) over (partition by u.key_hash) as first_of_key,
           case when k.key_mode = 'REPLACE' then min(u.ord) over (partition by u.key_hash, u.kind)
           end as first_of_kind
    from unnest(p_requests, p_verdicts) u join kind k on k.name = u.kind
    where u.decision is null and u.key_hash is not null
  loop
    v := p_verdicts[f.ord];
    v.first_of_key := f.first_of_key;
    v.first_of_kind := f.first_of_kind;
    v.rivals := '{}';
    for i in 1 .. cardinality(v.channels) loop
      v.task_keys[i] := case when f.routing = 'PREFERENCE'
        then hash_key(v.key_hash || v.channels[i]) else v.key_hash end;
      if f.first_of_kind = f.ord then
        v.rivals[i] := find_predecessor(v.task_keys[i], f.kind);
      end if;
    end loop;
    p_verdicts[f.ord] := v;
  end loop;
  return p_verdicts;
end $$;

-- For each accepted request, cancels either the request or its predecessor, whichever has lost. If
-- that task is locked, it inserts a key event instead.
create or replace function escapement.cancel_replaced_tasks(p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_tasks bigint[];
  v_by text[];
begin
  with lost as materialized (
    select v.task_keys[n] as key_hash, v.ordinality as ord, v.survivors[n].intent as winner,
           l.bytes is null as busy,
           coalesce(l.task, (select first_task + n - 1 from intent where id = l.intent)) as task
    from unnest(p_verdicts) with ordinality v, generate_subscripts(v.rivals, 1) n,
      lateral (select (case when v.survivors[n].intent = v.intent then v.rivals[n]
                            else (v.intent, null, null, null, 0)::rival end).*) l
    where v.decision = 'accepted' and v.rivals[n].intent is not null
  ),
  key_events as (
    insert into key_slip (key_hash, replaced, replaced_by)
    select key_hash, task, winner from lost where busy
  )
  select array_agg(task order by ord, task), array_agg(replaced_by(winner) order by ord, task)
    into v_tasks, v_by
  from lost where not busy;
  if v_tasks is not null then
    perform cancel_locked(v_tasks, v_by, 'REPLACED', false);
  end if;
end $$;

-- Appends the tasks of the accepted requests to their keys. The tasks are stored already, without
-- due times. A task that is first in its key becomes the head at once.
create or replace function escapement.append_to_keys(p_requests escapement.request[],
  p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
as $$
declare
  c_now constant bigint := to_micros(now());
  v_keys uuid[];
  v_replaces boolean;
  v_started task[];
begin
  with appended as (
    insert into keyed_task (task_id, key_hash, position, due_at, kind, waits_since)
    select task, key_hash, nextval('key_position'), due_at, kind, waits_since
    from (
      select (select first_task + n - 1 from intent where id = v.intent) as task,
             v.task_keys[n] as key_hash,
             from_micros(due_micros(least(coalesce(r.due, c_now), v.rivals[n].waits_since
               + (select extract(epoch from max_wait) * 1000000 from kind where name = r.kind)::bigint),
               r.issued, r.schedule, c_now)) as due_at,
             case when v.first_of_kind is not null then r.kind end as kind,
             from_micros(v.survivors[n].waits_since) as waits_since
      from unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r,
        generate_subscripts(v.task_keys, 1) n
      where v.decision = 'accepted' order by v.ordinality, n) t
    returning key_hash, kind
  )
  select array_agg(distinct key_hash), count(kind) > 0 into v_keys, v_replaces from appended;
  if v_replaces then
    perform cancel_replaced_tasks(p_verdicts);
  end if;
  v_started := (advance_heads(v_keys)).started;
  -- A head that this call has started can't end before this commit. Any other head may be ending
  -- now, so its key gets an event.
  insert into key_slip (key_hash)
  select unnest(v_keys) except select key_hash from unnest(v_started);
end $$;
