-- Lists what violates an invariant (see docs/internals/architecture.md), at most 100 rows per check. No row
-- means that the ledger is consistent. A single statement sees a single snapshot, so it can run at
-- any time.
--
-- Without arguments, it checks the budgets, the definitions and the outstanding tasks. With a range
-- of ids (p_to is exclusive), it checks everything that is stored of those requests and tasks, so
-- that the whole history can be checked in steps; "escapement audit" does both.
create or replace function escapement.audit(p_from bigint default null, p_to bigint default null)
returns table (invariant text, detail text)
language sql stable security definer set search_path = escapement, pg_temp
  -- The cost must depend on the checked tasks only. "offset 0" keeps a join a look-up by key, even if
  -- its table seems empty.
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
as $$
  with
  checked as materialized (
    select id, intent_id, tenant, kind, channel, state, attempt, bytes, uncertain, due_at, lease_until
    from outstanding where p_from is null
    union all
    select id, intent_id, tenant, kind, channel, state, attempt, bytes, uncertain, due_at, lease_until
    from task where id >= p_from and id < p_to
  ),
  used as (
    select coalesce(tenant, '') as tenant, used_tasks as tasks, used_bytes as bytes from budgets
    where p_from is null
  ),
  expected as (
    select coalesce(tenant, '') as tenant, count(*) as tasks, sum(bytes) as bytes from checked c
    where p_from is null group by rollup (c.tenant)
  ),
  tried as materialized (
    select t.id, t.state, t.attempt, t.channel, a.n, coalesce(a.top, 0) as top
    from checked t cross join lateral (
      select count(*) as n, max(number) as top from attempt where task_id = t.id) a
  )
  (select 'I3', 'tenant ''' || coalesce(u.tenant, e.tenant) || ''': used '
      || coalesce(u.tasks, 0) || ' tasks and ' || coalesce(u.bytes, 0) || ' bytes, outstanding '
      || coalesce(e.tasks, 0) || ' and ' || coalesce(e.bytes, 0)
    from used u full join expected e on e.tenant = u.tenant
    where (coalesce(u.tasks, 0), coalesce(u.bytes, 0))
      is distinct from (coalesce(e.tasks, 0), coalesce(e.bytes, 0))
    limit 100)
  union all
  (select 'I4', 'attempt ' || a.task_id || '/' || a.number || ' claimed '
      || (a.due_at - a.claimed_at) || ' before its task was due'
    from checked t, lateral (select * from attempt where task_id = t.id offset 0) a
    where a.claimed_at < a.due_at limit 100)
  union all
  (select 'I5', 'task ' || id || ' is at attempt ' || attempt || ' but has one numbered ' || top
    from tried where top > attempt or (state = 'CLAIMED' and top = attempt) limit 100)
  union all
  (select 'I6', 'task ' || t.id || ' is ' || t.state || ' with '
      || case when e.task_id is null then 'no effect' else 'an effect' end
    from checked t join channel c on c.name = t.channel
      left join lateral (select * from effect where task_id = t.id offset 0) e on true
    where c.contract = 'TRANSACTIONAL' and (t.state = 'DONE') <> (e.task_id is not null)
      and (t.state, t.attempt) is distinct from ('CLAIMED', e.attempt) -- a mark
    limit 100)
  union all
  (select 'I6', 'the effect of task ' || e.task_id || ' is of attempt ' || e.attempt
      || ', which did not complete'
    from effect e left join lateral (
      select * from attempt where task_id = e.task_id and number = e.attempt offset 0) a on a.outcome = 'COMPLETED'
    where e.task_id >= p_from and e.task_id < p_to and a.task_id is null
      and not exists (select from task t where t.id = e.task_id and t.lease_until is not null offset 0)
    limit 100)
  union all
  (select 'I8', 'task ' || t.id || ' is ' || t.state || ' although attempt ' || a.number
      || ' may have been accepted'
    from checked t join channel c on c.name = t.channel,
      lateral (select * from attempt where task_id = t.id offset 0) a
    where c.contract <> 'TRANSACTIONAL' and t.state in ('FAILED', 'CANCELLED', 'SUPPRESSED')
      and a.action = 'SEND'
      and a.outcome in ('ACCEPTED', 'ACCEPTED_REPLAY', 'TIMEOUT', 'IO_ERROR', 'UNCLEAR',
                        'LEASE_EXPIRED')
      and a.late_outcome is distinct from 'RELEASED'
      and not exists (
        select from attempt l where l.task_id = a.task_id and l.number > a.number
          and l.outcome in ('QUERY_NOT_FOUND', 'MANUAL_DONE', 'MANUAL_FAILED', 'MANUAL_RETRY') offset 0)
    limit 100)
  union all
  (select 'I9', 'task ' || id || ' had ' || (attempt - (state = 'CLAIMED')::int)
      || ' attempts and has ' || n || ' attempt rows'
    from tried where attempt - (state = 'CLAIMED')::int <> n limit 100)
  union all
  (select 'I10', 'task ' || id || ' is ' || state || ' with '
      || case when lease_until is null then 'no' else 'a' end || ' lease and '
      || case when due_at is null then 'no' else 'a' end || ' due time'
    from checked
    where (state = 'CLAIMED') <> (lease_until is not null)
      or (state = 'SCHEDULED' and due_at is null)
        <> (exists (select from deferred d where d.task_id = checked.id) or state = 'SCHEDULED'
          and (select k.due_at from keyed_task k where k.task_id = checked.id) is not null)
      or (state >= 'QUARANTINED' and due_at is not null)
      or (state = 'UNKNOWN' and not uncertain)
    limit 100)
  union all
  (select 'REF', 'task ' || t.id || ' has no intent, kind or channel'
    from checked t left join lateral (select id from intent where id = t.intent_id offset 0) i on true
      left join kind k on k.name = t.kind left join channel c on c.name = t.channel
    where i.id is null or k.name is null or c.name is null limit 100)
  union all
  (select 'REF', 'kind ' || k.name || ' names a channel that is not defined'
    from kind k
    where exists (select from unnest(k.channels) n
                  where not exists (select from channel c where c.name = n)) limit 100)
  union all
  (select 'REF', 'intent ' || i.id || ' should have ' || i.task_count || ' tasks and has ' || n
    from intent i cross join lateral (
      select count(*) as n from task t
      where t.id >= i.first_task and t.id < i.first_task + i.task_count and t.intent_id = i.id) t
    where i.id >= p_from and i.id < p_to and n <> i.task_count limit 100)
  union all
  (select 'REF', 'attempt ' || a.task_id || '/' || a.number || ' has no task'
    from attempt a left join lateral (select id from task where id = a.task_id offset 0) t on true
    where a.task_id >= p_from and a.task_id < p_to and t.id is null limit 100)
  union all
  select * from schedule_violations() where p_from is null
  union all
  select * from limit_violations() where p_from is null
  union all
  select * from key_violations() where p_from is null
  union all
  select * from reservation_violations() where p_from is null;
$$;
grant execute on function escapement.audit to escapement_operator, escapement_reader;
