-- How dispatchers and workers claim; see docs/internals/dispatch.md.

-- The cursor with which a claim begins. A search starts over if older tasks may have become
-- claimable: after a change of the pauses, a failover, a restore or a restart of the server.
create or replace function escapement.current_cursor(c escapement.claim_cursor,
  p_pauses escapement.scope_names, p_search boolean) returns escapement.claim_cursor
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_pauses constant bigint := hashtextextended(p_pauses::text, 0);
  c_server constant text := case when not p_search then c.server else extract(epoch from pg_postmaster_start_time())
    || '/' || (select oid from pg_database where datname = current_database()) end;
begin
  if c.pauses is distinct from c_pauses or c.server is distinct from c_server then
    return (coalesce(c.lanes, '{}'), c.stored is true, '-infinity', '-infinity', true, null, null, null, null, null,
      c_pauses, c_server)::claim_cursor;
  end if;
  return c;
end $$;

-- Of the suspects that a worker's claim has met, those that it may lease now. A task is isolated
-- after a second lost lease in a row, or on its last try. A worker holds only one isolated task at a
-- time, so that the others don't use up their tries. "isolates" is null until it has one.
create or replace function escapement.suspects_to_lease(p_worker text, p_queue text,
  p_suspects escapement.claim_refusal[], inout isolates boolean, out tasks bigint[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  s claim_refusal;
begin
  foreach s in array p_suspects loop
    if s.lost_leases = 1 and s.spare_tries > 0 then
      tasks := tasks || s.task_id;
    elsif isolates is null then
      isolates := true;
      perform from task t where queue = p_queue and state = 'CLAIMED' and lease_owner = p_worker
        and state_of(t) = 'CLAIMED' and lost_leases(id) > least(tries_left, 1) limit 1;
      tasks := case when found then tasks else tasks || s.task_id end;
    end if;
  end loop;
end $$;

-- Whether a claim can lease just these tasks, without reading their lanes: all are due for the first
-- time, the caller can run them and has room, and the ledger has no pause and no limit.
create or replace function escapement.need_no_lanes(f escapement.claim_filter, p_room escapement.claim_room,
  p_tasks bigint[]) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_left int := cardinality(p_tasks);
  v_kind text;
  r record;
begin
  for r in
    select tenant, kind, channel from task
    where id = any(p_tasks) and attempt = 0 and due_at <= now() and (queue = f.queue) is true
      and not exists (select from pause) and not exists (select from dispatch_limit)
  loop
    exit when room_for(p_room, r.tenant, r.kind, r.channel, f.external) < cardinality(p_tasks)
      or not is_open_lane(f, r.tenant, r.kind, r.channel)
      or r.kind is distinct from v_kind and not may_use_kind('claim', r.kind);
    v_kind := r.kind;
    v_left := v_left - 1;
  end loop;
  return v_left = 0;
end $$;

-- Writes the hints of those tasks that wait for a claim.
create or replace function escapement.hint_waiting(p_tasks bigint[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  insert into outbox (events)
  select string_agg(task_hint(t), chr(10)) from task t
  where id = any(p_tasks) and lease_until is null and due_at is not null having count(*) > 0;
end $$;

-- Chooses due tasks of a queue and leases them, as far as p_room, pauses, limits and the login's rights
-- allow. Tenants share the claim by their weights, and a tenant's lanes get equal shares. Each lane is
-- read in the order of due times. In each row, one column is not null:
--   leased    a task to run
--   refused   as in lease_tasks(), or NOT_VISIBLE if a task of p_hinted does not exist yet
--   backlog   where more tasks may be due
--   progress  the last row, with the p_cursor of the next call
--
-- It reads the lanes of p_cursor, of the tasks p_hinted, and of the tenants p_tenants from p_since on,
-- which is in microseconds since 1970. With p_search, it also searches for lanes. p_ended are tenants
-- with marks that may not be finalized yet. p_external are the channels of p_channels that are not
-- transactional. A task that has lost its last lease is refused as SUSPECT. For a p_worker,
-- suspects_to_lease() then decides about it. With p_requests, it first calls admit_requests(). The tasks
-- that this transaction has admitted count as hinted; see write_outbox().
create or replace function escapement.internal_claim(p_owner text, p_waiter text, p_queue text,
  p_kinds text[], p_channels text[], p_external text[], p_room escapement.claim_room,
  p_cursor escapement.claim_cursor, p_search boolean, p_hinted bigint[] default '{}',
  p_tenants text[] default '{}', p_since bigint[] default '{}', p_ended text[] default '{}',
  p_worker boolean default false, p_requests bigint default null)
returns table (leased escapement.task_lease, refused escapement.claim_refusal,
  backlog escapement.lane_backlog, progress escapement.claim_progress)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set enable_bitmapscan = off
  set enable_sort = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_lanes constant int := 32; -- in a cursor, and in a claim's first round
  c_large constant int := 128; -- tasks of a claim that reads whole routes, and lanes of a later round
  c_rounds constant int := 10;
  c_most_rounds constant int := 100; -- while tasks are refused and none is leased
  c_most_refused constant int := 2000;
  c_wanted constant int := p_room.tasks;
  c_waiters constant int := 4 * c_wanted; -- about what the caller takes while permits are kept
  f claim_filter := (p_queue, p_kinds, p_channels, p_external, null);
  c claim_cursor;
  v_admitted bigint[];
  v_unleased int;
  v_read bigint;
  v_limited boolean;
  v_lanes due_lane[];
  v_blocked due_lane[] := '{}'; -- by limits
  v_waiting due_lane[]; -- found by the search, and stored already
  v_routes due_lane[] := '{}'; -- with stored lanes
  v_waits limit_waiter[]; -- of stored lanes, by tenant
  v_full claim_refusal[]; -- by limits
  v_suspects claim_refusal[];
  v_refused bigint[];
  v_tasks bigint[];
  v_max_lost int;
  v_isolates boolean;
  v_has_turns boolean;
  v_width int := 1; -- grows with each round that leases nothing
  v_room int;
  v_more boolean := false;
  v_last boolean := false;
  v_search interval;
  v_nothing text;
  r record;
  l due_lane;
begin
  if p_requests is not null then
    v_nothing := admit_requests(p_requests); -- unlike "perform", an assignment needs no plan
  end if;
  if current_setting('escapement.admitted', true) <> '' then
    v_admitted := current_setting('escapement.admitted') || set_config('escapement.admitted', '', true);
    p_hinted := p_hinted || v_admitted;
    -- A frozen caller must not keep the budgets locked, be it idle or in the middle of a large result.
    v_nothing := limit_idle();
    if version() like '%-linux%' then
      v_nothing := set_config('tcp_user_timeout', '5s', true);
    end if;
  end if;
  -- Without a backlog, there is often nothing to choose. If a limit is added meanwhile, it asks for a search.
  if not p_search and p_tenants = '{}' and p_cursor.lanes = '{}' and not p_cursor.stored
     and need_no_lanes(f, p_room, p_hinted) then
    v_unleased := cardinality(p_hinted);
    if v_unleased > 0 then
      for r in select * from lease_tasks(p_owner, p_waiter, p_hinted, p_kinds, p_channels, null, 0, null, p_worker) loop
        leased := r.leased;
        refused := r.refused;
        v_unleased := v_unleased - (leased.task_id is not null)::int;
        v_limited := v_limited or refused.reason = 'LIMITED';
        return next;
      end loop;
    end if;
    if v_unleased > 0 and v_admitted <> '{}' then
      perform hint_waiting(v_admitted);
    end if;
    leased := null;
    refused := null;
    progress := (p_cursor, now(), case when v_limited or p_cursor.rewound_at is null then 0 end);
    return next;
    return;
  end if;

  -- 1. Collect lanes. Hinted tasks are read first, so that the lanes contain all that are visible.
  v_read := entries_read();
  select p as pauses, exists (select from dispatch_limit) as limited, h.* into r
  from current_pauses() p, (
    select coalesce(array_agg(t.id), '{}') as visible,
           coalesce(array_agg(new_lane(t.tenant, t.kind, t.channel, t.due_at, p_task => t.id)) filter (
             where t.state <= 'UNKNOWN' and t.due_at <= now() and t.queue = p_queue), '{}') as lanes
    from task t where t.id = any(p_hinted)) h;
  f.pauses := r.pauses;
  v_limited := r.limited;
  v_lanes := r.lanes;
  refused.reason := 'NOT_VISIBLE';
  foreach refused.task_id in array p_hinted loop
    continue when refused.task_id = any(r.visible);
    return next;
  end loop;
  c := current_cursor(p_cursor, f.pauses, p_search);
  if p_tenants <> '{}' then
    v_lanes := v_lanes || lanes_of_tenants(f, p_tenants, p_since);
  end if;
  if p_search then
    v_search := clock_timestamp() - now();
    r := search_lanes(f, c_wanted, p_worker, c);
    c := r.c;
    v_lanes := v_lanes || r.lanes;
  end if;
  if v_lanes <> '{}' and (p_search or c.stored) then
    r := match_stored_lanes(p_queue, v_lanes, c.first_turn);
    v_waiting := r.waiting;
    v_lanes := case when cardinality(r.new_lanes) > c_lanes
      then keep_lanes(p_queue, r.new_lanes, c_lanes, '{}', v_limited, c.first_turn, null, c_waiters)
      else coalesce(r.new_lanes, '{}') end;
  end if;
  v_search := clock_timestamp() - now() - v_search;
  v_lanes := v_lanes || c.lanes;
  if v_limited and p_ended <> '{}' then
    perform wake_lanes(p_ended, true);
  end if;
  if p_search or c.stored then
    v_routes := stored_routes(f, c.first_turn);
  end if;

  -- 2. Choose and lease. This takes several rounds if lanes run out or tasks are refused.
  v_has_turns := v_routes <> '{}';
  for v_round in 1 .. c_most_rounds loop
    if v_has_turns and not v_more then
      r := next_turns(f, v_routes, v_lanes, v_waiting, p_room, v_limited, v_full, v_width,
        case when v_round = 1 then c_lanes else c_large end, c.first_turn);
      v_has_turns := r.lanes is not null;
      v_lanes := v_lanes || r.lanes;
      v_waits := v_waits || r.waits;
      v_waiting := null;
    end if;
    exit when v_lanes = '{}' or v_round > 1 and not v_has_turns and not v_more;

    v_room := p_room.tasks;
    r := share_claim(f, v_limited, v_has_turns and c_wanted >= c_large, v_width > 1 and v_routes <> '{}', v_refused,
      case when v_last then 0 when v_isolates then 1 end, v_lanes, p_room);
    v_lanes := r.lanes;
    v_blocked := v_blocked || r.blocked;
    p_room := r.room;
    v_more := r.more;
    v_tasks := r.tasks;
    v_max_lost := 0;
    while v_tasks <> '{}' loop
      v_suspects := null;
      for r in
        select * from lease_tasks(p_owner, p_waiter, v_tasks, p_kinds, p_channels, f.pauses, v_max_lost, null, p_worker, v_waits)
      loop
        leased := r.leased;
        refused := r.refused;
        return next;
        if v_waits is not null and leased.task_id is not null then
          v_waits := (select array_agg(w) from unnest(v_waits) w where w.name <> leased.tenant);
        end if;
        continue when refused.task_id is null;
        p_room := room_after(p_room, -1, refused.tenant, refused.kind, refused.channel, p_external);
        v_more := v_more or v_limited; -- the task has not used its permits
        if refused.reason = 'LIMITED' then
          v_full := v_full || refused;
          v_lanes := v_lanes || new_lane(refused.tenant, refused.kind, refused.channel, refused.due_at);
        elsif refused.reason <> 'SETTLED' then
          v_refused := v_refused || refused.task_id;
        end if;
        if refused.reason = 'SUSPECT' and p_worker then
          v_suspects := v_suspects || refused;
        end if;
      end loop;
      exit when v_suspects is null;
      select * into v_isolates, v_tasks from suspects_to_lease(p_owner, p_queue, v_suspects, v_isolates);
      p_room.tasks := p_room.tasks - coalesce(cardinality(v_tasks), 0);
      v_max_lost := 2147483647;
      -- A suspect that is left to others may have taken a limit's room from the tasks behind it.
      v_full := case when cardinality(v_tasks) = cardinality(v_suspects) then v_full end;
    end loop;
    if v_full is not null then
      r := block_lanes(v_lanes, v_full);
      v_lanes := r.open;
      v_blocked := v_blocked || r.blocked;
    end if;
    v_more := v_more and v_lanes <> '{}';
    v_width := case when p_room.tasks = v_room then least(4 * v_width, c_large) else 1 end;
    exit when p_room.tasks <= 0 or v_last or v_round >= c_rounds and (p_room.tasks < c_wanted or not v_more);
    v_last := v_round = c_most_rounds - 1 or (cardinality(v_refused) > c_most_refused) is true;
  end loop;

  if v_admitted <> '{}' then
    perform hint_waiting(v_admitted);
  end if;
  -- After an ANALYZE, planning a lease takes about as long as a whole claim. So an idle search does it.
  if p_search and v_room is null and not v_limited and current_setting('transaction_isolation') = 'read committed' then
    perform lease_tasks(p_owner, p_waiter, '{}', p_kinds, p_channels, f.pauses, 0, null, p_worker);
  end if;

  -- 3. Keep the lanes that have more tasks, and say where they are.
  leased := null;
  refused := null;
  c.lanes := v_lanes || v_blocked;
  if v_routes <> '{}' then
    v_routes := stored_routes(f, c.first_turn);
  end if;
  if c.lanes <> '{}' and (p_search or c.stored or cardinality(c.lanes) > c_lanes) then
    c.lanes := keep_lanes(p_queue, c.lanes, c_lanes, v_routes, v_limited, c.first_turn, v_waits, c_waiters);
    v_routes := stored_routes(f, c.first_turn);
  end if;
  if p_search or c.stored or v_routes <> '{}' then
    c.first_turn := clock_timestamp() - interval '1 second';
  end if;
  c.stored := v_routes <> '{}';
  foreach l in array c.lanes loop
    continue when l.tenant = '';
    backlog := (l.tenant, l.kind, l.channel, l.limit_scope, micros_until(l.retry_at));
    return next;
  end loop;
  foreach l in array v_routes loop
    c.first_turn := least(c.first_turn, l.turn);
    -- After a claim without a task, the caller pauses, because another transaction may have locked the lanes.
    select null, l.kind, l.channel, coalesce(max(x.limit_scope), case when l.turn > clock_timestamp() then 'tenant' end),
           greatest(micros_until(l.turn), coalesce(max(x.retry_micros), case when p_room.tasks = c_wanted then 50000 end))
      into backlog from unnest(v_full) x where blocks(x, l);
    return next;
  end loop;
  backlog := null;
  c.rewind_at := postponed_rewind(c, entries_read() - v_read, c_wanted - p_room.tasks);
  progress := (c, now(),
    case when c.rewound_at is null then 0
         when p_search and (c.behind or c.walked_to is not null)
         then micros_until(greatest(clock_timestamp() + 40 * v_search, case when not c.behind then c.rewind_at end)) end);
  return next;
end $$;
grant execute on function escapement.internal_claim to escapement_dispatcher;
