-- The tasks of a key run one at a time, in the order of their acceptance. The first task that has
-- not ended is the key's head. The others are followers: they have no due time, so no dispatcher
-- sees them.
--
-- A transaction that appends a follower and one that ends the head may not see each other, and must
-- not wait for each other. So both insert a key event. advance_keys() takes the events before it
-- reads their keys. When it takes the event of the later commit, it therefore sees both changes.
--
-- A follower's row in keyed_task is changed only under the lock on its task. For a head, the row
-- itself is locked, because its task may be running.
--
-- The SQL functions here have no settings of their own, so that they are inlined.

-- The row of a key's latest head, whose task may have ended.
create or replace function escapement.head_of(p_key uuid) returns setof escapement.keyed_task
language sql stable
begin atomic
  select * from escapement.keyed_task k where k.key_hash = p_key and k.head_since is not null
  order by k.position desc limit 1;
end;

-- The first follower of a key. p_head is the position of its head, or null.
create or replace function escapement.first_follower(p_key uuid, p_head bigint)
returns setof escapement.keyed_task
language sql stable
begin atomic
  select * from escapement.keyed_task k
  where k.key_hash = p_key and k.head_since is null and k.position > coalesce(p_head, 0)
  order by k.position limit 1;
end;

-- The intended due time of a scheduled task that has none, because it is deferred, a follower, or
-- both.
create or replace function escapement.withheld_due(p_task bigint) returns timestamptz
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  return coalesce((select due_at from deferred where task_id = p_task),
    (select due_at from keyed_task where task_id = p_task));
end $$;

-- Changes the intended due time of a follower, which keeps its position in the key. Returns false
-- for any other task. The caller has locked the task.
create or replace function escapement.reschedule_follower(p_task bigint, p_due timestamptz)
returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
begin
  with moved as (
    update keyed_task set due_at = p_due where task_id = p_task and due_at is not null
    returning key_hash
  )
  insert into key_slip (key_hash) select key_hash from moved;
  return found;
end $$;

-- Whether a task has a key and is scheduled without a due time. Such tasks are counted as timers of
-- the minute 'infinity'; see R__timer_counts.sql.
create or replace function escapement.is_withheld(key_hash uuid, state escapement.task_state,
  due_at timestamptz) returns boolean
language sql immutable parallel safe
return key_hash is not null and state = 'SCHEDULED' and due_at is null;

create or replace function escapement.track_keyed_task() returns trigger
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_withheld constant int := is_withheld(new.key_hash, new.state, new.due_at)::int
    - is_withheld(old.key_hash, old.state, old.due_at)::int;
begin
  if c_withheld <> 0 then
    insert into timer_slip
    values (new.queue, new.kind, new.channel, 'SCHEDULED', 'infinity', c_withheld);
  end if;
  if new.state >= 'QUARANTINED' then
    if new.state >= 'DONE' and old.due_at is null then
      -- Keep the row of a record's cancellation, so that stored_after() can reject an older dead letter.
      -- With a negative position and a head_since, it is neither a follower nor the latest head.
      if old.record_due is not null and old.bytes = 0 then
        update keyed_task set position = -position, head_since = now(), due_at = null, kind = null, waits_since = null
        where task_id = new.id and due_at is not null;
      end if;
      delete from keyed_task where task_id = new.id and due_at is not null;
    end if;
    insert into key_slip (key_hash) values (new.key_hash);
  end if;
  return null;
end $$;

-- Every statement that ends a task sets due_at. A claim does not, so the trigger costs it nothing.
create or replace trigger keyed_task_changed after update of due_at on escapement.task
  for each row when (new.key_hash is not null) execute function escapement.track_keyed_task();
