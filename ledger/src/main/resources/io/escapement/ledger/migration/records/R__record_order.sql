-- The records of a key are published in the order of (record_due, id). They are claimed like other
-- tasks, and the claim names the predecessor of each. The dispatcher postpones a record unless it
-- has published that predecessor, or publishes it in the same transaction. See
-- docs/internals/publishing.md.

-- What a dispatcher has to know about a claimed record, separated by spaces; RecordAddress reads it.
--   SEND   its key, its record_due, and its predecessor if it has one; null without a key
--   QUERY  when the attempt in doubt was claimed, and by whom
create or replace function escapement.record_address(p_task bigint, p_action escapement.task_action,
  p_key bigint, p_due timestamptz) returns text
language plpgsql stable set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
as $$
begin
  if p_action = 'QUERY' then
    return (select to_micros(claimed_at) || ' ' || worker from attempt
            where task_id = p_task and action = 'SEND' order by number desc limit 1);
  elsif p_key is null then
    return null;
  end if;
  return concat_ws(' ', p_key, to_micros(p_due), (
    select id from task where record_key = p_key and (record_due, id) < (p_due, p_task) and state <= 'CLAIMED'
      and (state <> 'UNKNOWN' or due_at is not null) -- not parked
    order by record_due desc, id desc limit 1));
end $$;

-- Makes the postponed records of some keys due, in order, at most p_limit for each key. Returns
-- these tasks. Also returns a row without a task for each key that has unpublished due records.
create or replace function escapement.internal_resume_records(p_keys bigint[], p_limit int)
returns table (key bigint, queue text, task_id bigint, tenant text, slot int, due_at timestamptz)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  v_count int;
  t record;
begin
  foreach key in array p_keys loop
    v_count := 0;
    for t in
      select id, kind, state, attempt, due_at from task
      where record_key = key and record_due <= now() and state <= 'CLAIMED'
        and (state <> 'UNKNOWN' or due_at is not null)
      order by record_due, id limit p_limit
    loop
      v_count := v_count + 1;
      if v_count = 1 then
        exit when not may_use_kind('claim', t.kind);
        return next;
      end if;
      exit when t.state <> 'SCHEDULED' or t.due_at is null;
      continue when t.due_at <= now();
      -- Distinct times, so that claims take them in their order.
      return query
        update task set due_at = now() - (p_limit - v_count) * interval '1 microsecond'
        where id = (select id from task where id = t.id and attempt = t.attempt
                      and due_at is not distinct from t.due_at for update skip locked)
          and (select outcome from attempt where task_id = t.id and number = t.attempt) = 'RELEASED'
        returning record_key, queue, id, tenant, slot::int, due_at;
      exit when not found;
    end loop;
  end loop;
end $$;
grant execute on function escapement.internal_resume_records to escapement_dispatcher;
