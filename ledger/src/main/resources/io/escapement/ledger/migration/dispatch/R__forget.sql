-- Deletes the routes that no kind uses any more and in which no task waits. They would make scans
-- read lane by lane. It skips the kinds that are being defined; see lock_kind(). It also deletes
-- the cursors of workers that have stopped.
create or replace function escapement.forget_routes() returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_kinds constant text[] := array(
    select kind from (select distinct kind from unused_route) u -- with "distinct", only these are locked
    where pg_try_advisory_xact_lock(hashtextextended('escapement kind ' || kind, 0)));
begin
  delete from route r using unused_route u
  where r.queue = u.queue and r.kind = u.kind and r.channel = u.channel and u.kind = any(c_kinds)
    and not exists (select from outstanding t
                    where t.queue = r.queue and t.kind = r.kind and t.channel = r.channel);
  if found then
    delete from stored_lane where ctid = any(array(
      select ctid from stored_lane s where kind = any(c_kinds)
        and not exists (select from route r where (r.queue, r.kind, r.channel) = (s.queue, s.kind, s.channel))
      for update skip locked));
  end if;
  delete from worker_cursor where ctid = any(array(
    select ctid from worker_cursor where stored_at < now() - interval '1 hour' for update skip locked));
end $$;

-- Whether a request's tasks have all ended before p_before, and no repetition or retry is undecided.
-- A task ends with its last attempt, or with a cancellation in the audit log. A failed record stays
-- until somebody acts.
create or replace function escapement.ended_before(i escapement.intent, p_before timestamptz)
returns table (ended boolean)
language sql stable
begin atomic
  select not exists (
    select from (select i.namespace union all
                 select source from escapement.intent_source
                 where intent_id = i.id and starts_with(i.namespace, 'escapement:')) s(source)
      left join lateral (select * from escapement.task
                         where id >= i.first_task and id < i.first_task + i.task_count) t on true
    where t.state < 'DONE'
      or t.state = 'FAILED' and exists (select from escapement.failed_record where task_id = t.id offset 0)
      or (select finished_at from escapement.attempt where task_id = t.id and number = t.attempt) > p_before
      or exists (select from escapement.enqueued where source = s.source and event_id = i.event_id offset 0)
      or t.state = 'CANCELLED' and exists (
        select from unnest(array['', '#' || t.id]) suffix, lateral (
          select from escapement.operator_action
          where target = s.source || '|' || i.event_id || suffix and at > p_before
            and starts_with(result, 'CANCELLED')) o));
end;

-- Deletes the intents whose tasks have all ended before the replay window, with all their rows. An
-- intent's acceptance and latest issued_at must be another hour older, so that a record that is
-- sent again is too old to be accepted.
--
-- Each call examines p_limit intents and continues where the last call stopped. So it stays short
-- even if many old tasks are outstanding. It skips locked rows. It also deletes at most p_limit old
-- rows each from the audit log, task_end and reused_id. If the database has no replication slot for
-- a relay, it does the same for the outbox. Returns the numbers of deleted intents and tasks, and
-- whether nothing is left to examine.
--
-- After the last old intent, it starts again with the first. With p_recent, it uses a separate
-- position and never starts again, so it examines each intent once, when that has become old.
drop function if exists escapement.forget(int);
create or replace function escapement.forget(p_limit int, p_recent boolean default false)
returns table (intents bigint, tasks bigint, at_end boolean)
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
#variable_conflict use_column
declare
  v_from bigint;
  v_before timestamptz;
  v_seen bigint[];
  v_old bigint[];
  v_ids bigint[];
  v_tasks bigint[];
  v_others int;
  v_restart boolean;
begin
  perform raise_fault('forget', 'the limit is from 1 to 100000') where p_limit not between 1 and 100000;
  select case when p_recent then frontier else next_intent end into v_from
  from retention for update skip locked;
  if not found then
    return query select 0::bigint, 0::bigint, true; -- another call is running
    return;
  end if;
  select now() - interval '1 second' * (extract(epoch from replay_window) + 3600) into v_before
    from ledger;

  select array_agg(i.id order by i.id),
         array_agg(i.id order by i.id) filter (where i.accepted_at < v_before)
    into v_seen, v_old
  from (select id, accepted_at from intent where id >= v_from order by id limit p_limit) i;

  v_ids := array(
    select i.id from intent i, ended_before(i, v_before + interval '1 hour') e
    where i.id = any(v_old) and i.last_issued_at < v_before and e.ended for update of i skip locked);
  -- For an empty array, the planner may read any partial index whole.
  v_ids := array(
    select i.id from intent i
    where i.id = any(v_ids) and v_ids <> '{}' and not exists (
      select from (select unnest(i.retried) union all
                   select generate_series(i.first_task, i.first_task + i.task_count - 1)) t(id)
      where not exists (select from task where id = t.id for update skip locked)
        or exists (select from keyed_task where task_id = t.id offset 0)
          and not exists (select from keyed_task where task_id = t.id for update skip locked)));
  -- A retry may have been committed before the locks.
  v_ids := array(
    select i.id from intent i where i.id = any(v_ids) and v_ids <> '{}' and not exists (
      select from enqueued where source = i.namespace and event_id = i.event_id offset 0));
  v_tasks := array(
    select unnest(retried || array(select generate_series(first_task, first_task + task_count - 1)))
    from intent where id = any(v_ids) and v_ids <> '{}');
  delete from attempt where task_id = any(v_tasks);
  delete from effect where task_id = any(v_tasks) and v_tasks <> '{}';
  delete from keyed_task where task_id = any(v_tasks);
  with gone as (delete from task where id = any(v_tasks) and v_tasks <> '{}' returning state)
  insert into release_slip (state, tasks, bytes)
  select state, -count(*), 0 from gone group by state;
  delete from intent where id = any(v_ids) and v_ids <> '{}';
  delete from intent_source where intent_id = any(v_ids);

  with actions as (
    delete from operator_action
    where id = any(array(
      select o.id from (select id, at from operator_action order by id limit p_limit) o
        cross join ledger l
      where o.at < now() - l.action_retention))
    returning id
  ),
  events as (
    delete from outbox
    where id = any(array(
      select o.id from (select id, created_at from outbox order by id limit p_limit) o
      where o.created_at < v_before and not exists (
        select from pg_replication_slots
        where plugin = 'pgoutput' and database = current_database())
        -- After Kafka was added, they wait for the first relay.
        and not exists (select from kafka_mode l, relayed r where l.kafka_added_at is not null and r.id is null)))
    returning id
  )
  select greatest((select count(*) from actions), (select count(*) from events),
    forget_ends(v_before, p_limit), forget_reused_ids(v_before, p_limit)) into v_others;
  delete from key_cursor where id < (select max(id) from key_cursor);

  if cardinality(v_ids) = 0 then
    perform forget_routes();
  end if;
  v_restart := v_old is null or cardinality(v_seen) < p_limit
    or p_recent and v_old[cardinality(v_old)] < v_seen[p_limit];
  if v_restart then
    delete from refusal
    where ctid = any(array(select ctid from refusal where at < v_before for update skip locked));
    -- These commands are from deleted topics, whose positions never pass them.
    delete from stored_command
    where run_at is null and stored_at < now() - (select action_retention from ledger);
  end if;
  if not p_recent then
    update retention
      set next_intent = case when v_restart then 0 else v_seen[cardinality(v_seen)] + 1 end;
  elsif v_old is not null then
    update retention set frontier = v_old[cardinality(v_old)] + 1;
  end if;
  at_end := v_restart and v_others < p_limit;
  return query select cardinality(v_ids)::bigint, cardinality(v_tasks)::bigint, at_end;
end $$;
grant execute on function escapement.forget to escapement_dispatcher;

-- forget() for operators; records the action.
create or replace function escapement.retire(p_limit int, p_reason text default null)
returns table (intents bigint, tasks bigint, at_end boolean)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  select f.* into intents, tasks, at_end from forget(p_limit) f;
  perform record_action('retire', p_limit::text, p_reason,
    intents || ' intents, ' || tasks || ' tasks');
  return next;
end $$;
grant execute on function escapement.retire to escapement_operator;
