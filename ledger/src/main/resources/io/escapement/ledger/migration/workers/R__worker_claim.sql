-- How a worker claims. It chooses and claims tasks like a dispatcher, but keeps no cursors between
-- calls. These functions use the planner settings of internal_worker_tasks().

-- Finalizes the marks and ends the expired leases of a queue. So all completions of a worker share
-- one statement.
create or replace function escapement.finalize_claims_of(p_queue text) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_limit constant int := 2000;
  c_ended constant bigint[] := fitting_marks(array(
    select id from task t
    where queue = p_queue and state = 'CLAIMED' and lease_until < unfinalized_lease()
      and (lease_until <= now() or exists (select from effect where task_id = t.id offset 0))
    limit c_limit for update skip locked));
begin
  if c_ended <> '{}' then
    perform transition_each(c_ended, array_fill('LEASE_EXPIRED'::text, array[cardinality(c_ended)]));
  end if;
end $$;

-- Claims up to p_limit tasks from some lanes, and returns the CLAIMED rows.
--
-- A task that has lost its lease may be killing its process. It is isolated after a second lost
-- lease in a row, or on its last try. A worker holds only one isolated task at a time, so that the
-- others don't use up their tries.
create or replace function escapement.claim_from_lanes(p_worker text, p_queue text, p_kinds text[],
  p_channels text[], p_lanes escapement.lane_cursor[], p_limit int)
returns setof escapement.claim_answer
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_rounds constant int := 10; -- further rounds run only while no task is claimed
  c_most_rounds constant int := 100;
  c_most_chosen constant int := 1000;
  c_any_lost constant int := 2147483647;
  c_paused constant text[] := array(select concat(scope, ' ', name) from pause);
  c_limited constant boolean := exists (select from dispatch_limit);
  v_left int := p_limit;
  v_passed text[] := '{}'; -- tasks that were chosen and not claimed
  v_full text[] := '{}'; -- limits, named like pauses
  v_suspects bigint[];
  v_has_isolated boolean; -- null until the first such task
  v_claimed bigint[] := '{}';
  v_chosen record;
  a claim_answer;
begin
  for v_round in 1 .. c_most_rounds loop
    -- The more tasks it has skipped, the more it chooses.
    v_chosen := choose_tasks(p_queue, p_lanes, null, '{}', '{}',
      least(greatest(v_left, cardinality(v_passed)), c_most_chosen), '{}', jsonb_object(v_passed, v_passed),
      c_paused || v_full, c_limited);
    exit when v_chosen.tasks = '{}' and v_chosen.remaining = '{}';
    v_suspects := '{}';
    for a in
      select * from claim_granted(p_worker, p_kinds, v_chosen.tasks, p_channels, 0, p_worker,
        case when cardinality(v_chosen.tasks) > v_left then v_left end, c_paused)
    loop
      if a.answer = 'CLAIMED' then
        return next a;
        v_claimed := v_claimed || a.task_id;
        v_left := v_left - 1;
      elsif a.answer = 'SUSPECT' and a.attempt = 1 and a.tries_left > 0 then
        v_suspects := v_suspects || a.task_id;
      elsif a.answer = 'SUSPECT' and v_has_isolated is null then
        v_has_isolated := exists (
          select from task t where queue = p_queue and state = 'CLAIMED' and lease_owner = p_worker
            and state_of(t) = 'CLAIMED' and lost_leases(id) > least(tries_left, 1));
        if not v_has_isolated then
          v_suspects := v_suspects || a.task_id;
        end if;
      elsif a.answer = 'LIMITED' then
        v_full := v_full || concat(a.limit_scope, ' ',
          case a.limit_scope when 'kind' then a.kind when 'channel' then a.channel else a.tenant end);
      end if;
    end loop;

    if v_suspects <> '{}' and v_left > 0 then
      for a in
        select * from claim_granted(p_worker, p_kinds, v_suspects, p_channels, c_any_lost, p_worker, v_left,
          c_paused) c where c.answer = 'CLAIMED'
      loop
        return next a;
        v_claimed := v_claimed || a.task_id;
        v_left := v_left - 1;
      end loop;
    end if;

    exit when v_left = 0 or v_chosen.remaining = '{}' or v_round >= c_rounds and v_left < p_limit;
    v_passed := v_passed || array(select unnest(v_chosen.tasks) except select unnest(v_claimed))::text[];
    p_lanes := array(
      select (l.tenant, l.kind, l.channel, l.due_at, null)::lane_cursor from unnest(v_chosen.remaining) l);
  end loop;
  if c_limited and v_left < p_limit then
    perform limit_open_claim(v_claimed, exists (
      select from task_limits(array(select t from task t where id = any(v_claimed)))));
  end if;
end $$;
