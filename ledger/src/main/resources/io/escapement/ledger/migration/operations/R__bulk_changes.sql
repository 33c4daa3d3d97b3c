-- Locks the tasks of an operator's change, so that none starts before the commit. Returns them in
-- the order in which to change them: the order of each key, or the reverse with p_backwards. A task
-- is busy if another transaction keeps it locked for a second. The tasks after it in its key are
-- then busy too.
create or replace function escapement.internal_lock_tasks(p_tasks bigint[], p_backwards boolean)
returns table (task_id bigint, busy boolean)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_busy bigint[] := p_tasks;
begin
  perform limit_idle();
  -- It polls instead of blocking, because a deadlock could abort an application's transaction.
  for i in 1 .. 20 loop
    v_busy := array(
      select t.id from task t where t.id = any(v_busy)
        and not exists (select from task l where l.id = t.id for update skip locked));
    exit when v_busy = '{}';
    perform pg_sleep(0.05);
  end loop;
  return query
    select o.id, bool_or(o.id = any(v_busy)) over (partition by o.key order by o.ordinal)
    from (select t.id, coalesce(t.record_key::text, t.key_hash::text, t.id::text) as key,
                 -- The tasks of a key end in their order.
                 row_number() over (order by t.record_due, a.finished_at, case when t.record_due is null then k.position end, t.id)
                   * case when p_backwards then -1 else 1 end as ordinal
          from task t left join keyed_task k on k.task_id = t.id
            left join attempt a on a.task_id = t.id and a.number = t.attempt and t.state = 'FAILED'
          where t.id = any(p_tasks)) o
    order by o.ordinal;
end $$;
grant execute on function escapement.internal_lock_tasks to escapement_operator;

-- The number of undecided requests that match; null matches anything. With a reason, it cancels the
-- latest 10,000 of them, and returns how many.
drop function if exists escapement.internal_cancel_undecided(text, text, text, text, text, text);
create or replace function escapement.internal_cancel_undecided(p_kind text, p_tenant text, p_source text,
  p_id_prefix text, p_key text, p_reason text, p_topic text default null, p_subject text default null)
returns bigint
language sql security definer set search_path = escapement, pg_temp as $$
  with matching as materialized (
    select id from enqueued e
    where not cancelled and (kind = p_kind and tenant = p_tenant and source = p_source
        and starts_with(event_id, p_id_prefix)) is not false
      and (p_subject is null or subject = p_subject and is_delayed(content_type) is not true)
      and case when p_topic is null then p_key is null or subject = p_key and key_hash is not null
               when kind in (select name from kind where topics is not null) then (
                 select covers_kind(p_topic, target[1]) and (p_key is null or target[2] = p_key)
                 from internal_record_target(content_type, value) target) end
      and (retry_of is not null or not exists (
        select from intent where namespace = namespace_of(e) and event_id = e.event_id offset 0))
    order by id desc limit case when p_reason is not null then 10000 end
  ),
  changed as (
    update enqueued -- as in cancel_for()
    set cancelled = true, cancel_reason = cut(p_reason, 8192), xact = default, waiting = false,
        failure = null, retry_at = null
    where p_reason is not null and id in (table matching) and not cancelled
    returning record_action('cancel', source || '|' || event_id, p_reason, 'CANCELLED_UNSTARTED')
  )
  select case when p_reason is null then (select count(*) from matching) else count(*) end from changed;
$$;
grant execute on function escapement.internal_cancel_undecided to escapement_operator;
